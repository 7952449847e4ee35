/** The contract of generated calls: the user lists the methods of an API, and the seed writes the test. */
import type { AnyArbitrary } from '../values.js';

/** An argument that only the run can make: `calls.id`, `calls.signal`, or one of some `calls.handles()`. */
export interface CallArgument<T> {
  readonly kind: 'id' | 'signal' | 'handle';
  /** Never present. It carries the type of the argument. */
  readonly type?: () => T;
}

/** Things that the test holds, such as connections or locks. A method that has them as an argument takes one of them out. */
export interface Handles<T> extends CallArgument<T> {
  /** Those that are held now, the oldest first. */
  readonly items: readonly T[];
  /** Returns the item. */
  add(item: T): T;
}

/** A function without arguments, or a list of generated arguments that ends with the function that takes them. */
export type CallMethod<Args extends unknown[]> =
  (() => unknown) | readonly [...{ [Nth in keyof Args]: AnyArbitrary<Args[Nth]> | CallArgument<Args[Nth]> }, (...args: Args) => unknown];

/** Options of `calls.callback`. */
export interface CallbackOptions<Args extends unknown[], Result> {
  /** Runs when a call begins. The run fails if it throws. */
  readonly onCall?: (...args: Args) => unknown;
  /** Runs when a call is about to succeed, and gives its result. */
  readonly result?: (...args: Args) => Result | PromiseLike<Result>;
  /** The run fails if more calls than this are under way at once. */
  readonly atMost?: number;
  /** False if every call must succeed. By default, some calls fail in half of the seeds. */
  readonly mayFail?: boolean;
  /** `promise` (default): it always returns one. `mixed`: it may also return or throw at once. `node`: its last argument takes an error or the result. */
  readonly style?: 'promise' | 'mixed' | 'node';
  /** True if it may call the API before it returns, as a listener may. The seed then makes some calls inside it. */
  readonly reentrant?: boolean;
}

/** Options of `calls.run`. */
export interface CallsOptions<Name extends string = string> {
  /** Called last, while other calls may be pending. If it returns a promise, no callback may be under way or begin once that has resolved. */
  readonly close?: () => unknown;
  /** Methods whose calls need not settle. `release` also stands for the handles that are given back at the end. */
  readonly mayHang?: readonly (Name | 'close' | 'release')[];
  /**
   * How long calls may take to settle after the last call, fault and slow callback. By default 30,000, and then as long as the code under test
   * has timers.
   */
  readonly withinMs?: number;
  /** Gaps and callbacks that take longer than 500 ms end within this time of the start, and so does each later wait for timers; 13 hours by default. */
  readonly longestWaitMs?: number;
}

/** Generates calls on an API, for the test or the host that has called `sim.calls()`. All that it chooses is part of the case, and shrinks. */
export interface GeneratedCalls {
  /** Picks one value from each list. A failure shrinks towards the first values. */
  options<const Lists extends Readonly<Record<string, readonly unknown[]>>>(
    lists: Lists,
  ): { -readonly [Name in keyof Lists]: Lists[Name][number] };
  /**
   * An async function for the code under test to call, such as a task or a factory. The seed decides how long each call takes and whether it
   * fails. Callbacks with the same name count as one.
   */
  callback<Args extends unknown[], Result = void>(
    name: string,
    options?: CallbackOptions<Args, Result> & { readonly style?: 'promise' },
  ): (...args: Args) => Promise<Result>;
  /** A callback that may also return or throw at once. */
  callback<Args extends unknown[], Result = void>(
    name: string,
    options: CallbackOptions<Args, Result> & { readonly style: 'mixed' },
  ): (...args: Args) => Result | Promise<Result>;
  /** A callback whose last argument takes an error or the result. */
  callback<Args extends unknown[], Result = void>(
    name: string,
    options: CallbackOptions<Args, Result> & { readonly style: 'node' },
  ): (...args: [...Args, (error: Error | null, result?: Result) => void]) => void;
  /**
   * A synchronous function for the code under test to call, such as an event listener. The seed sometimes makes the next call of a method inside
   * it. The run fails if `body` throws.
   */
  listener<Args extends unknown[], Result = void>(name: string, body?: (...args: Args) => Result): (...args: Args) => Result;
  /** An empty set of handles. @param release gets each one that is still held after the last call, or is added later. */
  handles<T>(release?: (item: T) => unknown): Handles<T>;
  /** An argument: a number that no other call of the run has, counted from 1. */
  readonly id: CallArgument<number>;
  /** An argument: a signal that never aborts, is already aborted, or aborts at a generated moment. */
  readonly signal: CallArgument<AbortSignal>;
  /**
   * Makes up to 20 calls without awaiting them, gives back all handles, calls `close`, and resolves when all is quiet. Each seed uses the first
   * method and some of the others. A call may throw or reject. The run fails if one never settles, or fails with an error that points to a bug
   * and that the simulation's `mayThrow` does not expect. Throws UsageError for a wrong table.
   */
  // Only `any` lets the compiler infer the lists of arguments beside a method that has none.
  run<Table extends Record<string, any>>(
    methods: { readonly [Name in keyof Table]: CallMethod<Table[Name]> },
    options?: CallsOptions<NoInfer<keyof Table & string>>,
  ): Promise<void>;
}
