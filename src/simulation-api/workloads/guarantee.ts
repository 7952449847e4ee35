/** Contract of this directory: a guarantee turns generated operations into calls of the user's system, and says what its nodes must show. */
import type { HistoryModelName } from '../../checkers/histories/history-models.js';
import type { Invocation, Undecided } from '../../checkers/histories/history.js';
import type { Breach, TimedHistory } from '../../checkers/timed/timed-history.js';
import type { Finding } from '../../checkers/weak/weak-checker.js';
import { UsageError } from '../../core/usage-error.js';
import { shownBody } from '../simulation-events.js';
import type { JsonValue } from '../sim.js';
import type { GuaranteeName, WorkloadClient, WorkloadOperations, WorkloadOptions } from './workload-types.js';

/** The generated part of an operation. Shrinking lowers the numbers, so every one from 0 is valid, and unique values come from `next`. */
export interface Choice {
  readonly kind: string;
  /** Chooses the key or the accounts. */
  readonly key: number;
  /** Chooses the amount, or the steps of a transaction. */
  readonly size: number;
}

/** One client at one node. */
export interface Caller {
  readonly node: string;
  /** Runs one of the user's operations, and records it. Resolves to undefined unless it is ok. */
  call<T extends JsonValue>(name: string, input: JsonValue, work: (client: WorkloadClient) => Promise<T>): Promise<T | undefined>;
  /** The same client at the next node. */
  atNextNode(): Caller;
  /** The same client at this node, even if it is absent. */
  at(node: string): Caller;
}

export interface SessionContext {
  readonly options: WorkloadOptions;
  /** How many different nodes the system has. */
  readonly nodeCount: number;
  /** A value that no other operation has. */
  readonly next: () => number;
  /** What has been recorded so far. */
  readonly invocations: () => readonly Invocation[];
  /** The same with nodes and times, for a session that has `judge`. */
  readonly history: () => TimedHistory;
  /** True time in milliseconds. */
  readonly now: () => number;
}

/** Values that the final reads lack. */
export interface Missing {
  /** Undefined if no node has them. */
  readonly node?: string;
  readonly values: readonly number[];
}

/** One run. A `View` is the whole state as one node shows it. */
export interface Session<View> {
  /** Creates the first data. Resolves to false if it must be repeated. */
  open?(caller: Caller): Promise<boolean>;
  /** Why the work cannot begin yet. */
  unready?(views: ReadonlyMap<string, View>): string | undefined;
  perform(choice: Choice, caller: Caller): Promise<unknown>;
  /** Undefined if the node has not responded. */
  read(caller: Caller): Promise<View | undefined>;
  /** Runs before each round of final reads, at each node that takes updates. */
  probe?(caller: Caller): Promise<unknown>;
  /** Runs at a node that is about to be paused while a worker works alone. */
  beforePause?(caller: Caller): Promise<unknown>;
  /** Whether this node has done any work that was requested after that time. Undefined if there was none, or the reads do not show who did it. */
  hasWorkedSince?(node: string, ms: number): boolean | undefined;
  /** What the final reads still lack. They are repeated until it is nothing. */
  pending(views: ReadonlyMap<string, View>, isLast: boolean): string | undefined;
  /** The values that `pending` complains of, for the report. */
  missing?(views: ReadonlyMap<string, View>): Missing | undefined;
  /** After a pass: why a part of the guarantee could not have failed. */
  whyUndecided?(): Undecided | undefined;
  /** Checks the history instead of its model, for a guarantee that needs nodes or times. */
  judge?(): Breach | undefined;
  /** For a weak model: which findings fail the run, and the state that its history starts from. */
  readonly weak?: { forbids(finding: Finding): boolean; readonly initial?: JsonValue };
}

export interface Guarantee<Name extends GuaranteeName, View = unknown> {
  /** What the final reads must show. */
  readonly statement: string;
  /** What a value that is read twice violates. */
  readonly againstRepetition?: string;
  /** The user's operations, each with its name in the model. Those with `null` are not recorded. */
  readonly functions: { readonly [Operation in keyof Required<WorkloadOperations[Name]>]: string | null };
  readonly optional?: readonly string[];
  /** Operations that the workload also calls where they make no sense, so that a correct system may throw without a fault. */
  readonly mayFail?: readonly string[];
  /** The operations to generate, each as often as it is listed. The first is the update of which enough must succeed. */
  readonly kinds: readonly [string, ...string[]];
  /** Undefined if no history is checked. */
  readonly model?: HistoryModelName;
  /** Whether any node may do the work of another, so that only the option `workers` shows a dead one. */
  readonly sharesWork?: boolean;
  readonly options?: readonly (keyof WorkloadOptions)[];
  /** Throws UsageError for a wrong value of its own options. */
  checkOptions?(owner: string, options: WorkloadOptions): void;
  /** How long a correct system may wait for its own leases or windows to end. It is added to `withinMs`. */
  expiryMs?(options: WorkloadOptions): number;
  start(system: WorkloadOperations[Name], context: SessionContext): Session<View>;
}

/** Throws UsageError for a result of the wrong type, which would otherwise look like a lost value. */
export function checked<T>(name: string, result: T, expected: string, fits: (result: T) => boolean): T {
  if (fits(result)) return result;
  throw new UsageError(`the workload's operation '${name}' must resolve to ${expected}, not ${shownBody(result)}`);
}

export const isNumberOrNull = (value: unknown): boolean => value === null || typeof value === 'number';

/** For an update, whose result says nothing. */
export const done = (work: Promise<unknown>): Promise<null> => Promise.resolve(work).then(() => null);

export const pick = <T>(items: readonly [T, ...T[]], number: number): T => items[number % items.length] ?? items[0];

export const acknowledged = (invocations: readonly Invocation[], f: string): readonly Invocation[] =>
  invocations.filter(({ call, answer }) => call.f === f && answer?.type === 'ok');

/** For a guarantee that only compares nodes with each other. */
export const withoutSecondNode = (nodeCount: number): Undecided | undefined =>
  nodeCount > 1 ? undefined : { reason: 'there is only one node', remedy: "Return at least two in 'nodes'." };

/** The first node that lacks some of the values. */
export function firstMissing<View>(views: ReadonlyMap<string, View>, lacks: (view: View) => readonly number[]): Missing | undefined {
  return [...views].map(([node, view]) => ({ node, values: lacks(view) })).find(({ values }) => values.length > 0);
}

/** The first complaint about a node. */
export function aboutNodes<View>(
  views: ReadonlyMap<string, View>,
  complaint: (view: View, node: string) => string | undefined,
): string | undefined {
  for (const [node, view] of views) {
    const text = complaint(view, node);
    if (text !== undefined) return `${node} ${text}`;
  }
  return undefined;
}
