/** Has TLC follow many instances of one spec, in as few starts as possible. */
import type { Model } from '../../../src/core/tla.js';
import { ModelCheckError } from '../model-checkers/model-check-error.js';
import { HIDDEN_BOUNDS, type Outcome, STATES_MAX, stepAt, stepTextAt } from './follow.js';
import { followModule } from './follow-module.js';
import { hasLargeInteger } from './logged-values.js';
import { runModule, type Tlc } from './run-module.js';
import type { Follower } from './shapes.js';

/** With more steps, printing the progress of all costs more than a second start for the rejected ones. */
const PROGRESS_CHARACTERS_MAX = 500_000;
/** An error ends TLC, and the other instances need another start. */
const RESTARTS_MAX = 24;

/** Instances for one start of TLC. `round` is an index of `HIDDEN_BOUNDS`. */
interface Batch {
  readonly open: readonly string[];
  readonly round: number;
  readonly showsProgress: boolean;
}

const undecided = (why: string): Outcome => ({ kind: 'undecided', why });

/** The lines of an instance up to this step. */
export const linesUpTo = (lines: string, at: number): string => lines.split('\n', Math.max(at, 0) + 1).join('\n');

/**
 * The outcome of each instance, by its `lines`. Equal instances are followed once. Rejects with ModelCheckError if TLC cannot start, or cannot
 * read the spec.
 */
export async function followAll(
  follower: Follower,
  instances: Iterable<string>,
  names: readonly string[],
  tlc: Tlc,
): Promise<Map<string, Outcome>> {
  const outcomes = new Map<string, Outcome>();
  const all = [...new Set(instances)];
  const batches: Batch[] = [
    { open: all, round: 0, showsProgress: all.reduce((sum, lines) => sum + lines.length, 0) <= PROGRESS_CHARACTERS_MAX },
  ];
  let restarts = 0;
  for (const batch of batches) {
    if (batch.open.length === 0) continue;
    const error = await followOnce(follower, batch, names, tlc, outcomes);
    const open = batch.open.filter((lines) => !outcomes.has(lines));
    if (error === undefined) batches.push({ open, round: Math.min(batch.round + 1, HIDDEN_BOUNDS.length - 1), showsProgress: true });
    else if (error.step === undefined && (open.length === 1 || restarts >= RESTARTS_MAX))
      for (const lines of open) outcomes.set(lines, undecided(error.text));
    else if (restarts++ >= RESTARTS_MAX)
      for (const lines of open) outcomes.set(lines, undecided('TLC could not evaluate the steps of many other runs; correct those first'));
    else {
      // Halves find the instance that has stopped TLC, if it names none.
      const half = error.step === undefined ? open.length >> 1 : 0;
      batches.push(...[open.slice(0, half), open.slice(half)].map((some) => ({ ...batch, open: some, showsProgress: true })));
    }
  }
  return outcomes;
}

/** Adds the outcomes that one start of TLC gives, and returns the error that has ended it. */
async function followOnce(follower: Follower, batch: Batch, names: readonly string[], tlc: Tlc, outcomes: Map<string, Outcome>) {
  const { open, round, showsProgress } = batch;
  const hiddenMax = HIDDEN_BOUNDS[round] ?? 0;
  const module = followModule(follower, open, names, { hiddenMax, showsProgress });
  const result = await runModule(module, tlc).catch((error: unknown) => {
    if (error instanceof ModelCheckError && error.code === 'time-bound') return undefined;
    throw error;
  });
  const marks = open.map(() => new Set<string>());
  const furthest = open.map(() => -1);
  for (const { instance, what, rest } of result?.printed ?? []) {
    marks[instance]?.add(what);
    if (what === 'at') furthest[instance] = Math.max(furthest[instance] ?? -1, Number(rest));
  }
  const error = result?.error;
  const { instance: failed = -1, at: failedAt = 0 } = error?.step ?? {};
  const failing = linesUpTo(open[failed] ?? '', failedAt);
  const outcomeOf = (lines: string, instance: number): Outcome | undefined => {
    const has = (mark: string): boolean => marks[instance]?.has(mark) === true;
    if (result === undefined) return undecided('TLC has reached its bound of time');
    if (has('end')) return { kind: 'accepted' };
    if (has('states')) return undecided(`TLC has reached its bound of ${STATES_MAX} states; log more of each step, or hide fewer actions`);
    if (failed >= 0 && linesUpTo(lines, failedAt) === failing)
      return undecided(`TLC cannot evaluate step ${failedAt + 1}, ${stepTextAt(lines, failedAt)}: ${error?.text}`);
    if (error !== undefined) return undefined;
    if (has('hidden'))
      return hiddenMax === HIDDEN_MAX
        ? undecided(`TLC found no execution with up to ${hiddenMax} hidden steps in a row; hide fewer actions`)
        : undefined;
    if (!showsProgress) return undefined;
    const position = furthest[instance] ?? -1;
    const at = position < 0 ? -1 : module.stepsBefore(instance, position);
    if (at < 0 || !hasLargeInteger(stepAt(lines, at))) return { kind: 'rejected', at };
    return undecided(
      `step ${at + 1}, ${stepTextAt(lines, at)}, overflows TLC's integers of 32 bits; number such values, or log them as strings`,
    );
  };
  for (const [instance, lines] of open.entries()) {
    const outcome = outcomeOf(lines, instance);
    if (outcome !== undefined) outcomes.set(lines, outcome);
  }
  return error;
}

/** The module with which TLC follows these instances, for users to read. */
export const moduleOf = (follower: Follower, instances: readonly string[], names: readonly string[]): Model =>
  followModule(follower, instances, names, { hiddenMax: HIDDEN_MAX, showsProgress: false }).model;

/** The bound under which a rejection was found. */
export const HIDDEN_MAX: number = Math.max(...HIDDEN_BOUNDS);
