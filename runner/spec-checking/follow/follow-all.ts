/** Has TLC follow many instances of one spec, in as few starts as possible. */
import type { Model } from '../../../src/core/tla.js';
import { ModelCheckError } from '../model-checkers/model-check-error.js';
import type { Outcome } from './follow.js';
import { followModule, STATES_MAX } from './follow-module.js';
import { runModule, type Tlc } from './run-module.js';
import type { Follower } from './shapes.js';

/** Hidden steps in a row. Most instances need few, and each further one may multiply the states. */
const HIDDEN_BOUNDS = [2, 8, 64] as const;
/** With more steps, printing the progress of all costs more than a second start for the rejected ones. */
const PROGRESS_CHARACTERS_MAX = 500_000;
/** An error of evaluation ends TLC, and the other instances need another start. */
const ERRORS_MAX = 8;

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
  let open = [...new Set(instances)];
  let showsProgress = open.reduce((sum, lines) => sum + lines.length, 0) <= PROGRESS_CHARACTERS_MAX;
  let round = 0;
  let errors = 0;
  const giveUp = (why: string): void => {
    for (const lines of open) outcomes.set(lines, { kind: 'undecided', why });
  };
  while (open.length > 0) {
    const hiddenMax = HIDDEN_BOUNDS[round] ?? 0;
    const module = followModule(follower, open, names, { hiddenMax, showsProgress });
    const result = await runModule(module, tlc).catch((error: unknown) => {
      if (error instanceof ModelCheckError && error.code.endsWith('-bound')) return giveUp('TLC has reached its bound of time or memory');
      throw error;
    });
    if (result === undefined) break;
    const marks = open.map(() => new Set<string>());
    const furthest = open.map(() => -1);
    for (const { instance, what, rest } of result.printed) {
      marks[instance]?.add(what);
      if (what === 'at') furthest[instance] = Math.max(furthest[instance] ?? -1, Number(rest));
    }
    const { error } = result;
    const isLastRound = round === HIDDEN_BOUNDS.length - 1;
    const outcomeOf = (instance: number): Outcome | undefined => {
      const has = (mark: string): boolean => marks[instance]?.has(mark) === true;
      if (has('end')) return { kind: 'accepted' };
      if (error?.instance === instance) return { kind: 'rejected', at: error.at, reason: { why: `TLC cannot evaluate it: ${error.text}` } };
      if (has('states'))
        return {
          kind: 'undecided',
          why: `TLC has reached its bound of ${STATES_MAX} states; log more of each step, or hide fewer actions`,
        };
      if (error !== undefined) return undefined;
      if (has('hidden'))
        return isLastRound
          ? { kind: 'undecided', why: `TLC found no execution with up to ${hiddenMax} hidden steps in a row; hide fewer actions` }
          : undefined;
      const position = furthest[instance] ?? -1;
      return showsProgress ? { kind: 'rejected', at: position < 0 ? -1 : module.stepsBefore(instance, position) } : undefined;
    };
    open = open.filter((lines, instance) => {
      const outcome = outcomeOf(instance);
      if (outcome !== undefined) outcomes.set(lines, outcome);
      return outcome === undefined;
    });
    if (error === undefined) {
      showsProgress = true;
      round = Math.min(round + 1, HIDDEN_BOUNDS.length - 1);
    } else if (++errors === ERRORS_MAX) {
      giveUp(`TLC could not evaluate steps of ${ERRORS_MAX} other instances, and was not started again; correct those first`);
      break;
    }
  }
  return outcomes;
}

/** The module with which TLC follows these instances, for users to read. */
export const moduleOf = (follower: Follower, instances: readonly string[], names: readonly string[]): Model =>
  followModule(follower, instances, names, { hiddenMax: HIDDEN_MAX, showsProgress: false }).model;

/** The bound under which a rejection was found. */
export const HIDDEN_MAX: number = Math.max(...HIDDEN_BOUNDS);
