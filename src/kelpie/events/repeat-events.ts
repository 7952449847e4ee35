/** The event of an operation that runs again and makes other calls than before, and its words for errors and reports. */

export type CallMismatch = {
  readonly type: 'call.mismatch';
  /** The caller. */
  readonly actor: string;
  readonly request: string;
  readonly target: string;
  readonly operation: string;
  /**
   * `changed`: this call has another operation or argument. `replaced`: the run calls another actor in place of this earlier call. `omitted`: it
   * returns without this earlier call. `skipped`: the same, but the run makes no call at all, or this one had failed after effects of its own.
   */
  readonly how: 'changed' | 'replaced' | 'omitted' | 'skipped';
  /** The caller has `strictCalls`, so its run fails. Never with `skipped`. */
  readonly isRejected: boolean;
};

export const MISMATCH_REMEDY = 'make the same calls in every run, with arguments that the request or the payload of the reminder fixes';

export function mismatchText({ actor, target, operation, how, isRejected }: CallMismatch): string {
  const call = `${operation} of ${target}`;
  const difference = {
    changed: `calls ${call} with another operation or argument than before${isRejected ? '' : ', and gets the result of the earlier call'}`,
    replaced: `calls another actor where it called ${call} before`,
    omitted: `returns without its earlier call of ${call}, which is not undone`,
    skipped: `succeeds without its earlier call of ${call}, which may have taken effect`,
  }[how];
  return `${actor} runs again and ${difference}`;
}
