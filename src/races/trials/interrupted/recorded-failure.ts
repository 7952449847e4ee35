/**
 * Work that the service has recorded as failed is settled. Suppose a run is `running` at a kill, and `completed` in serial runs. If it is
 * `interrupted` after the restart, the service has noticed it. If it is still `running`, it is stuck. No value is known by its name: a record of a
 * failure is a word that the service wrote after the interruption, where undisturbed work writes other words.
 */
import { type Fact, factsIn, jobStateOf, sourcesOf } from '../../facts.js';
import type { Comparer } from '../../judge/comparer.js';
import type { Judge } from '../../judge/judge.js';
import { type Leaf, leavesIn } from '../../judge/paths.js';
import type { Message, Observation, Outcome } from '../../observation.js';
import { isCall, isKept } from '../../sources.js';

/** Amounts, times and ids have digits. */
const WORDS = /^\p{L}[\p{L}\p{M} _-]*$/u;

/** What the app sends later after its response may be the sweep itself. */
const OWN_WORK_MS = 1_000;

export interface RecordedFailure {
  /** The cell with the record. */
  readonly path: string;
  /** The items that the failed work has added or changed, and its retry may leave alone. */
  readonly left: readonly Fact[];
  /** The sources in which the service has not visibly undone the work, such as the rows of half an import, or a call. */
  readonly remaining: readonly string[];
}

/** The state when the request was interrupted, and that of the serial runs without it and with it. */
interface Before {
  readonly interrupted: readonly Fact[];
  readonly never: Outcome;
  readonly once: Outcome;
}

const wordsIn = (facts: readonly Fact[]): readonly Leaf[] =>
  leavesIn(facts).filter(({ value }) => typeof value === 'string' && WORDS.test(value));

const statedBy = ({ text, words = [] }: Message): readonly string[] => [text, ...words];

const isStatedIn = (texts: readonly string[], word: unknown): boolean =>
  texts.some((text) => new RegExp(String.raw`(?<![\p{L}\w])${word as string}(?![\p{L}\w])`, 'u').test(text));

/** Returns the function that finds the record in an item. */
function recordFinder(state: readonly Fact[], { interrupted, never, once }: Before, comparer: Comparer): (item: Fact) => Leaf | undefined {
  const finished = wordsIn(comparer.minus(once.state, state));
  const replaced = [...finished, ...[interrupted, never.state].flatMap((earlier) => wordsIn(comparer.minus(earlier, state)))];
  // A sweep that sets `running` back to `queued` has only moved the work to another step.
  const sent = once.results.flatMap(({ messages, durationMs }) =>
    messages.filter(({ atMs }) => atMs <= durationMs + OWN_WORK_MS).flatMap(statedBy),
  );
  const isOfUsualWork = ({ path, value }: Leaf): boolean =>
    replaced.some((one) => one.path === path && one.value === value) || isStatedIn(sent, value);
  return (item) => wordsIn([item]).find((leaf) => finished.some(({ path }) => path === leaf.path) && !isOfUsualWork(leaf));
}

/** Undefined without such a record, or if the work has left existing data changed, as a failed order that keeps its stock does. */
function recordedFailureIn({ state, results }: Outcome, before: Before, judge: Judge): RecordedFailure | undefined {
  const { comparer } = judge;
  // A request count or a `last_seen` moves with each attempt.
  const isWork = (source: string): boolean =>
    isKept(source) && judge.findMatch([], state, { hasAttempts: true, isLeftOut: (other) => other !== source }) === undefined;
  const extra = comparer.minus(state, before.never.state);
  const left = extra.filter(([source]) => isKept(source));
  const written = comparer.minus(state, before.interrupted);
  const recordIn = recordFinder(state, before, comparer);
  // Work that goes on after its interruption may add a row that has the default of its column, such as `pending`.
  const updated = sourcesOf(comparer.minus(before.interrupted, state));
  const sent = results.flatMap(({ messages }) => messages.flatMap(statedBy));
  const isDeliberate = (item: Fact, record: Leaf | undefined): boolean =>
    record !== undefined && (updated.includes(item[0]) || isStatedIn(sent, record.value));
  // A queue marks a job as failed by itself, and the service may never learn of it.
  const isRecord = (item: Fact): boolean => written.includes(item) && jobStateOf(item) === undefined && isDeliberate(item, recordIn(item));
  const records = left.filter(isRecord);
  const path = records[0] && recordIn(records[0])?.path;
  if (path === undefined) return undefined;

  const missing = comparer.minus(before.never.state, state);
  const changed = sourcesOf(missing).filter(
    (source) => isWork(source) && factsIn(missing, source).length > factsIn(records, source).length,
  );
  const compensated = sourcesOf(comparer.minus(written, records).filter(([source]) => isKept(source) || isCall(source)));
  if (changed.some((source) => !compensated.includes(source))) return undefined;

  const added = sourcesOf(left.filter((item) => !records.includes(item))).filter(
    (source) => isWork(source) && !compensated.includes(source),
  );
  const calls = sourcesOf(extra).filter(isCall);
  // The app may have made the interrupted call after that state was read, so only another route counts as a refund.
  const isRefunded = calls.some((source) => factsIn(before.once.state, source).length === 0);
  return { path, left, remaining: [...changed, ...added, ...(isRefunded ? [] : calls)] };
}

/** Undefined also if the trial has not read the state at its interruption. */
export function recordedFailureOf(observation: Observation, judge: Judge): RecordedFailure | undefined {
  const { results, interrupted } = observation;
  const [never] = judge.outcomesOf([]);
  const [once] = judge.outcomesOf(results);
  return interrupted && never && once && recordedFailureIn(observation, { interrupted, never, once }, judge);
}
