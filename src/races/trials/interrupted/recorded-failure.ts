/**
 * Work that the service has recorded as failed is settled. Suppose a run is `running` at a kill, and `completed` in serial runs. If it is
 * `interrupted` after the restart, the service has noticed it. If it is still `running`, it is stuck. No value is known by its name: a record of a
 * failure is a word that the service wrote after the interruption, where undisturbed work writes other words.
 */
import { type Fact, factsIn, jobStateOf, sourcesOf } from '../../facts.js';
import type { Comparer } from '../../judge/comparer.js';
import type { Judge } from '../../judge/judge.js';
import { type Leaf, leavesIn } from '../../judge/paths.js';
import type { Outcome } from '../../observation.js';
import { isCall, isKept } from '../../sources.js';

/** Amounts, times and ids have digits. */
const WORDS = /^[a-z][a-z _-]*$/i;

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
export interface Before {
  readonly interrupted: readonly Fact[];
  readonly never: Outcome;
  readonly once: Outcome;
}

const wordsIn = (facts: readonly Fact[]): readonly Leaf[] =>
  leavesIn(facts).filter(({ value }) => typeof value === 'string' && WORDS.test(value));

/** Returns the function that finds the record in an item. */
function recordFinder(state: readonly Fact[], { interrupted, never, once }: Before, comparer: Comparer): (item: Fact) => Leaf | undefined {
  const finished = wordsIn(comparer.minus(once.state, state));
  const replaced = [...finished, ...[interrupted, never.state].flatMap((earlier) => wordsIn(comparer.minus(earlier, state)))];
  // A sweep that sets `running` back to `queued` has only moved the work to another step.
  const sent = once.results.flatMap(({ messages, durationMs }) =>
    messages.filter(({ atMs }) => atMs <= durationMs + OWN_WORK_MS).map(({ text }) => text),
  );
  const isOfUsualWork = ({ path, value }: Leaf): boolean =>
    replaced.some((one) => one.path === path && one.value === value) ||
    sent.some((text) => new RegExp(`(?<!\\w)${value as string}(?!\\w)`).test(text));
  return (item) => wordsIn([item]).find((leaf) => finished.some(({ path }) => path === leaf.path) && !isOfUsualWork(leaf));
}

/** Undefined without such a record, or if the work has left existing data changed, as a failed order that keeps its stock does. */
export function recordedFailureIn(state: readonly Fact[], before: Before, judge: Judge): RecordedFailure | undefined {
  const { comparer } = judge;
  // A request count or a `last_seen` moves with each attempt.
  const isWork = (source: string): boolean =>
    isKept(source) && judge.findMatch([], state, { hasAttempts: true, isLeftOut: (other) => other !== source }) === undefined;
  const extra = comparer.minus(state, before.never.state);
  const left = extra.filter(([source]) => isKept(source));
  const written = comparer.minus(state, before.interrupted);
  const recordIn = recordFinder(state, before, comparer);
  // A queue marks a job as failed by itself, and the service may never learn of it.
  const isRecord = (item: Fact): boolean => written.includes(item) && jobStateOf(item) === undefined && recordIn(item) !== undefined;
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
