/**
 * What a report adds to the few events of a contradiction, so that its cause is on the page too: the faults of a small case, the last steps
 * before the failure, and the writes behind a wrong value.
 */
import type { FaultReport, Violation } from '../src/core/run.js';
import type { TraceEvent, WorldEvent } from '../src/core/trace.js';
import { hasTrait, subjectOf } from './meanings.js';
import { plainWords } from './plain-events.js';
import { writesOf } from './writes.js';

/** With more, the case is not shrunk, and most of its faults have nothing to do with the failure. */
const FAULTS_MAX = 4;
const LAST_STEPS_MAX = 3;
/** Enough for an attempt and its result. */
const OF_OTHER_HOST_MAX = 2;
/** A check may compare several subjects, such as two accounts. */
const CHECKED_SUBJECTS_MAX = 3;

export interface Contradiction {
  /** The event that showed the failure, and then its witnesses. */
  readonly heads: readonly TraceEvent[];
  readonly subjects: ReadonlySet<string>;
  readonly violation: Violation | undefined;
  readonly faults: readonly FaultReport[];
}

/** Events of less importance only fill a page that has few others. */
const IMPORTANCE_MIN = 40;

const isTelling = ({ meaning }: TraceEvent): boolean => (meaning?.importance ?? IMPORTANCE_MIN) >= IMPORTANCE_MIN;

type FaultStart = Extract<WorldEvent, { readonly type: 'fault' }>;

/** Whether the episode of this event did anything in its run. */
export const hasFired = (faults: readonly FaultReport[], { fault, label }: Pick<FaultStart, 'fault' | 'label'>): boolean =>
  faults.some(({ id, fired, idleEpisodes }) => id === fault && fired > 0 && idleEpisodes?.includes(label) !== true);

/** The events at which faults begin. */
export const faultStartsIn = (trace: readonly TraceEvent[]): readonly TraceEvent[] =>
  trace.filter(({ body }) => body.type === 'fault' && 'action' in body && body.action === 'begins');

/** Those that the message of a failed assertion names, or else those that its host has called last. */
function checkedSubjects(before: readonly TraceEvent[], failed: TraceEvent, message: string): readonly string[] {
  const words = new Set(message.split(/[\s,;()'"]+/).map((word) => word.replace(/[.:]$/, '')));
  const named = before.flatMap((event) => subjectOf(event) ?? []).filter((subject) => words.has(subject));
  const calls = before.filter((event) => event.node === failed.node && hasTrait(event, 'begins-call'));
  const latestFirst = (named.length > 0 ? named : calls.flatMap((event) => subjectOf(event) ?? [])).toReversed();
  return [...new Set(latestFirst)].slice(0, CHECKED_SUBJECTS_MAX);
}

/** An invariant about something that has not happened in time names the event since which it has waited. This is what happened instead. */
function afterwards(trace: readonly TraceEvent[], last: TraceEvent, subjects: ReadonlySet<string>): readonly TraceEvent[] {
  const later = trace.filter((event) => event.at > last.at && subjects.has(subjectOf(event) ?? '') && isTelling(event));
  return [...new Map(later.map((event) => [`${event.node} ${plainWords(event)}`, event])).values()]
    .sort((a, b) => a.index - b.index)
    .slice(-LAST_STEPS_MAX);
}

/** If one host contradicts itself, its work on other subjects may take part, as `lock.take` does in `lock.refuse`. */
function sameFamily(before: readonly TraceEvent[], last: TraceEvent): readonly TraceEvent[] {
  const [family, member] = last.body.type.split('.');
  if (member === undefined || hasTrait(last, 'ends-operation', 'part-of-call', 'reads-back')) return [];
  const own = before.filter((event) => event.node === last.node && event.body.type.startsWith(`${family}.`) && isTelling(event));
  return own.slice(-LAST_STEPS_MAX);
}

/** What a host finds after a restart depends on what it last did to its disk, since the event with the index `since`. */
function diskBeforeKill(before: readonly TraceEvent[], last: TraceEvent, since: number): readonly TraceEvent[] {
  const own = before.filter(({ node, index }) => node === last.node && index > since);
  const kill = own.findLastIndex(({ body }) => body.type === 'kill');
  return own.filter(({ body }, at) => at < kill && body.type === 'disk').slice(-LAST_STEPS_MAX);
}

/** Who owns a subject also concerns the other hosts. This is what each did first with it between the events of the contradiction. */
function otherHosts(before: readonly TraceEvent[], heads: readonly TraceEvent[], subjects: ReadonlySet<string>): readonly TraceEvent[] {
  const since = Math.min(...heads.map(({ index }) => index));
  const isOther = (event: TraceEvent): boolean => heads.every(({ node }) => node !== event.node) && !hasTrait(event, 'part-of-call');
  const met = before.filter((event) => event.index > since && subjects.has(subjectOf(event) ?? '') && isOther(event) && isTelling(event));
  return met
    .filter((event) => met.filter(({ node }) => node === event.node).indexOf(event) < OF_OTHER_HOST_MAX)
    .slice(0, LAST_STEPS_MAX + 1);
}

/** Groups of events, the most important first. */
export function contextOf(trace: readonly TraceEvent[], contradiction: Contradiction): readonly (readonly TraceEvent[])[] {
  const { heads, subjects, violation } = contradiction;
  const [last] = heads;
  const before = trace.filter(({ index }) => index < (last?.index ?? Number.POSITIVE_INFINITY));
  const starts = faultStartsIn(before).filter(({ body }) => hasFired(contradiction.faults, body as FaultStart));
  const faults = starts.length <= FAULTS_MAX ? starts : [];
  if (last === undefined) return [faults];

  const isOfOneHost = heads.every(({ node }) => node === last.node);
  const near = [
    faults,
    before.filter(({ body }) => body.type === 'skip').slice(-LAST_STEPS_MAX),
    afterwards(trace, last, subjects),
    isOfOneHost ? sameFamily(before, last) : [],
    subjects.size === 0 ? diskBeforeKill(before, last, Math.max(-1, ...(violation?.witnesses ?? []))) : [],
  ];
  const isAboutOwners = heads.some((head) => hasTrait(head, 'gains-subject', 'loses-subject', 'moves-subject', 'about-host'));
  if (isAboutOwners) return [...near, otherHosts(before, heads, subjects)];
  const isStep = (event: TraceEvent): boolean =>
    subjects.has(subjectOf(event) ?? '') && hasTrait(event, 'begins-work', 'part-of-write', 'retries');
  const isAssertion = violation?.invariant === 'assert';
  const written = isAssertion ? new Set(checkedSubjects(before, last, violation.seen)) : subjects;
  return [...near, ...writesOf(before, written), before.filter(isStep).slice(-LAST_STEPS_MAX)];
}
