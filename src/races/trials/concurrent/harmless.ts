/**
 * Races whose outcome no serial order has, and that leave no wrong data and give no wrong answer. They are warnings.
 *
 * Suppose two logouts both find the session, delete it, and respond with 204. In turn, the second gets 404. But each client wanted the session
 * gone, and it is. Two uses of a one-time code look alike, and must stay an error. What sets them apart is that a code is redeemed for something.
 * That is a guess from words, so with `ignoresNames` only a DELETE ends something, and no entry is an audit.
 */
import { factsIn, jobStateOf, sourcesOf } from '../../facts.js';
import { type Change, isAppended } from '../../judge/changes.js';
import { Judge } from '../../judge/judge.js';
import { shapeOfLeaf } from '../../judge/masked.js';
import { type Leaf, leavesIn, unique } from '../../judge/paths.js';
import { failsByProtocol, isAccepted, isSuccess, statusOf } from '../../judge/statuses.js';
import { type Outcome, responseFacts, type Result, withoutSources } from '../../observation.js';
import type { Profile, SentTwice } from '../../profile.js';
import { isKept, isRead } from '../../sources.js';
import { storeKindOf } from '../../stores/lookup.js';
import { isAuditEntry, mayBeWork } from '../../tolerances/attempts.js';
import { DELETION_EVENT, SAYS_IT_REDEEMS, SAYS_IT_REMOVES } from '../../word-lists.js';
import { flagsOf } from '../../judge/forms.js';
import type { Objection } from '../planned-trial.js';
import { RACE_PROBLEMS } from './assess.js';

const WORDS = /^[a-z _.!-]*$/i;

/** A flag, a time, or words such as `approved` that the code has and the request does not. */
function isMark({ value }: Leaf, { request }: SentTwice): boolean {
  if (value === null || typeof value === 'boolean' || shapeOfLeaf(value).includes('<time')) return true;
  return typeof value === 'string' && WORDS.test(value) && !request.content.includes(`"${value}"`);
}

/** Whether its client learns only that it has worked. */
function handsOutNothing(sent: SentTwice, work: readonly Change[]): boolean {
  const { request, result, state } = sent;
  const marks = work.flatMap(({ after }) => after.map(({ value }) => value));
  const stored = [...leavesIn(state), ...work.flatMap(({ before }) => before)].map(({ value }) => value);
  const isEcho = ({ value }: Leaf): boolean =>
    marks.includes(value) || (typeof value !== 'object' && request.path.split('/').includes(String(value)));
  const isPhrase = (leaf: Leaf): boolean => isMark(leaf, sent) && (typeof leaf.value !== 'string' || !stored.includes(leaf.value));
  return result.setsCookie !== true && leavesIn(responseFacts([result])).every((leaf) => isEcho(leaf) || isPhrase(leaf));
}

/**
 * Whether a new entry has a label such as `project.delete`. A real audit log has a viewer or a job that reads it, and its labels are often the
 * names of permissions too. What a GET or a job makes of a second entry is still compared.
 */
function notesDeletion(sent: SentTwice, change: Change): boolean {
  const { path, content } = sent.request;
  const isEvent = ({ value }: Leaf): boolean =>
    typeof value === 'string' && DELETION_EVENT.test(value) && !(path + content).includes(value);
  return change.after.some(isEvent) && !mayBeWork(sent, change);
}

/** The sources in which a request only notes that it has done its other work. */
export function auditsOf(sent: SentTwice, isConsulted: (source: string) => boolean): readonly string[] {
  const kept = sent.first.filter(({ source }) => isKept(source));
  // A job, or an item of a list in Redis, waits for a worker that the description may lack.
  const mayBeQueue = (source: string): boolean =>
    storeKindOf(source)?.isMultiplexed === true || factsIn(sent.state, source).some((fact) => jobStateOf(fact) !== undefined);
  const entries = kept.filter((change) => isAppended(change) && !mayBeQueue(change.source));
  const audits = entries.filter((change) => notesDeletion(sent, change) || (!isConsulted(change.source) && isAuditEntry(sent, change)));
  return audits.length < kept.length ? audits.map(({ source }) => source) : [];
}

/** Whether the request only removes items, or only marks those of one source, as `archived = true` does. */
export function onlyEnds(sent: SentTwice, audits: readonly string[]): boolean {
  const { path, content } = sent.request;
  if (SAYS_IT_REMOVES.test(path)) return true;
  const work = sent.first.filter(({ source }) => !isRead(source) && !audits.includes(source));
  if (work.length === 0 || SAYS_IT_REDEEMS.test([path, content, ...work.map((change) => change.path)].join(' '))) return false;

  const removes = work.every(({ after }) => after.length === 0);
  const setsMark = (change: Change): boolean => !isAppended(change) && change.after.every((leaf) => isMark(leaf, sent));
  const marks = unique(work.map(({ source }) => source)).length === 1 && work.every(setsMark);
  return (removes || marks) && handsOutNothing(sent, work);
}

/** Whether a serial run with this state differs only in rejecting one of these requests, which have all succeeded here. */
export function isOnlyEndedTwice({ results, state }: Outcome, ending: readonly string[], judge: Judge): boolean {
  const othersIn = (all: Outcome['results']): string =>
    String(all.flatMap((one) => (ending.includes(one.name) ? [] : `${one.name} ${statusOf(one)}`)).sort());
  const hasSameRest = (serial: Outcome): boolean => othersIn(serial.results) === othersIn(results);
  const alike = judge.baselines.map(({ serial, outcomes }) => ({ serial, outcomes: outcomes.filter(hasSameRest) }));
  const haveSucceeded = results.every((one) => !ending.includes(one.name) || isAccepted(one));
  return haveSucceeded && new Judge(judge.comparer, alike).findMatch(results, state) !== undefined;
}

/** The outcome and its serial runs without the audit entries of which it has more than each of them. Undefined if there are none. */
export function withoutFurtherAudits<T extends Outcome>(
  outcome: T,
  audits: readonly string[],
  judge: Judge,
): { readonly outcome: T; readonly judge: Judge } | undefined {
  const serials = judge.outcomesOf(outcome.results);
  const further = sourcesOf(outcome.state).filter(
    (source) =>
      audits.includes(source) && serials.every(({ state }) => factsIn(state, source).length < factsIn(outcome.state, source).length),
  );
  if (further.length === 0) return undefined;
  const without = <One extends Outcome>(one: One): One => withoutSources(one, further);
  const baselines = judge.baselines.map(({ serial, outcomes }) => ({ serial, outcomes: outcomes.map(without) }));
  return { outcome: without(outcome), judge: new Judge(judge.comparer, baselines) };
}

/** Whether this warning is no error only because of the word lists. */
export function passesByName({ problem, outcome, expected }: Objection, profiles: readonly Profile[], wrong: readonly Change[]): boolean {
  const isRejectedByWord = (one: Result): boolean =>
    one.failsInBody === undefined && isSuccess(one) && !isAccepted(one) && !failsByProtocol(one.body);
  if (problem === RACE_PROBLEMS.deletedTwice || problem === RACE_PROBLEMS.furtherEntry) {
    const isEvent = wrong.some(({ after }) => after.some(({ value }) => typeof value === 'string' && DELETION_EVENT.test(value)));
    return isEvent || profiles.some((one) => one.onlyEnds === true && one.method !== 'DELETE');
  }
  if (problem !== RACE_PROBLEMS.body && problem !== RACE_PROBLEMS.bodies) return outcome.results.some(isRejectedByWord);
  // If the flag were called `ok`, the statuses would differ.
  const flagsIn = ({ results }: Outcome): string => String(results.map(flagsOf).sort());
  return expected.every(({ outcomes }) => outcomes.every((serial) => flagsIn(serial) !== flagsIn(outcome)));
}
