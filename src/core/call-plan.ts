/** The generated calls of a run, as a part of its case. Methods, options and callbacks go by their names, so a test can gain others. */

/** A number is in milliseconds. `turn` waits as `setImmediate` does. */
export type FixedDelay = 'now' | 'microtask' | '3 microtasks' | 'turn' | number;

export const TIMER_SIDES = ['after', 'at', 'before'] as const;

/** Waits for a timer of the code under test: until it fires, or 1 ms more or less. */
export interface TimerAim {
  /** Counts among the moments at which timers are due, the nearest first, and wraps around. */
  readonly timer: number;
  readonly side: (typeof TIMER_SIDES)[number];
}

/** `timeouts` waits until the timeouts of the caller have fired, including those that it sets meanwhile. */
export type CallDelay = FixedDelay | TimerAim | 'timeouts';

/** Those of less than a millisecond, the shortest first. */
export const SHORT_DELAYS = ['now', 'microtask', '3 microtasks', 'turn'] as const satisfies readonly CallDelay[];
export const DELAYS_MS: readonly number[] = [1, 5, 20, 50, 120, 400];
/** For code that compares clocks. Each is a little above a common limit, from a second to twelve hours. */
export const LONG_DELAYS_MS: readonly number[] = [
  1_100, 3_500, 11_000, 35_000, 65_000, 320_000, 1_900_000, 3_700_000, 15_000_000, 44_000_000,
];

/**
 * The last two wait until the code under test calls the next callback or listener. `callback` continues inside it. `listener` does so in a
 * listener or a reentrant callback, and otherwise a microtask later.
 */
export type CallGap = CallDelay | 'listener' | 'callback';

export const isNested = (gap: CallGap): gap is 'listener' | 'callback' => gap === 'listener' || gap === 'callback';

/** Whether it may well outlast a timeout of the code under test. */
export const isLong = (gap: CallGap): boolean => typeof gap === 'object' || gap === 'timeouts' || (typeof gap === 'number' && gap > 1_000);

/** How an argument of a generated call gets its value. */
export type PlannedArgument =
  | { readonly kind: 'id' }
  | { readonly kind: 'signal'; readonly aborts: 'never' | 'before' | CallGap }
  /** `nth` counts among the handles that are held at that moment, and wraps around. */
  | { readonly kind: 'handle'; readonly nth: number }
  /** A seed and a path of fast-check. */
  | { readonly kind: 'value'; readonly seed: number; readonly path: string };

/** One generated call. It is left out if it needs a handle, and none is held. */
export interface PlannedCall {
  /** After the call before it. */
  readonly gap: CallGap;
  readonly method: string;
  readonly args: readonly PlannedArgument[];
}

/** What one call of a generated callback does. */
export interface CallbackBehaviour {
  readonly takes: CallDelay;
  readonly fails: boolean;
}

/** All that the seed has chosen for one `sim.calls()`, as far as the run got. */
export interface CallPlan {
  /** The position of each option's value in its list. An option that is absent has its first value. */
  readonly options: Readonly<Record<string, number>>;
  readonly calls: readonly PlannedCall[];
  /** Between the last call and `close`. */
  readonly closeGap: CallGap;
  /** By name, for each call of the callback. Later calls succeed, and take as long as the last one. */
  readonly callbacks: Readonly<Record<string, readonly CallbackBehaviour[]>>;
}

/** With the name of a host, the id under which a run says whether `calls.run` has come to its end there. */
export const CALLS_END = 'calls/run/';

/** The check that fails if a plan names a method or a value that the test does not have. */
export const PLAN_FITS = 'calls/fit';
