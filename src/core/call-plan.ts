/** The generated calls of a run, as a part of its case. Methods, options and callbacks go by their names, so a test can gain others. */

/** A number is in milliseconds. `turn` waits as `setImmediate` does. */
export type CallDelay = 'now' | 'microtask' | '3 microtasks' | 'turn' | number;

/** Those of less than a millisecond, the shortest first. */
export const SHORT_DELAYS = ['now', 'microtask', '3 microtasks', 'turn'] as const satisfies readonly CallDelay[];
export const DELAYS_MS: readonly number[] = [1, 5, 20, 50, 120, 400];

/** `callback` waits until the code under test calls the next callback, and continues inside it. */
export type CallGap = CallDelay | 'callback';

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

/** The check that fails if a plan names a method or a value that the test does not have. */
export const PLAN_FITS = 'calls/fit';
