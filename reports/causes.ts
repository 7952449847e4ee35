/**
 * Selects the events of a trace that led to one of them. Each event names its cause, which gives a chain back from the failure. Most
 * violations need a second chain that touched the same subject, so the events of that subject and their causes are selected too. So are faults
 * on the nodes involved, however old, because a crash may show late. When these are too many, faults come first, then the subject, then the
 * chain.
 */
import type { NodeId } from '../src/core/ports.js';
import type { TraceEvent } from '../src/core/trace.js';
import { hasTrait, linksOf } from './meanings.js';

/** Latest events of the same subject or operation. */
const OF_SUBJECT_MAX = 24;
/** Latest events of the same family on the same node. The subjects of a node can violate an invariant about the node together. */
const SAME_FAMILY_MAX = 8;
/** Causes followed back from an event of the subject. A few reach its request or timer; more would reach the history of the whole run. */
const STEPS_BACK_MAX = 6;
/** Causes followed back from the failure. */
const CHAIN_MAX = 60;
const CLOCKS_MAX = 3;
/** Faults on nodes take at most one third of the selection. */
const WORLD_SHARE_DIVISOR = 3;

/** Packets that arrive are normal, and too many to show. Lost ones are shown. */
const isNoise = ({ body, observed }: TraceEvent): boolean =>
  (body.type === 'send' && observed?.messages === undefined) || body.type === 'deliver';

/** Types of events in which the world acts on a node. */
const OF_THE_WORLD: ReadonlySet<string> = new Set(['kill', 'crash', 'boot', 'stop', 'exit', 'pause', 'resume', 'clock']);

/** Types of events about requests to disks, databases and services, which happen all the time. */
const OF_SERVICES: ReadonlySet<string> = new Set(['database', 'disk', 'service', 'lose']);

/** Every node boots once, and clients end when they are done. */
const isRoutine = ({ body }: TraceEvent): boolean =>
  body.type === 'exit' || (body.type === 'boot' && 'reason' in body && body.reason === 'start');

/** Reads and repetitions: a long-lived subject has hundreds. */
const isRepetitive = (event: TraceEvent): boolean => hasTrait(event, 'routine');

/** At most `count` events that led to the event with the index `upTo`, in order. That event is the last one. Packets are left out. */
export function leadingTo(trace: readonly TraceEvent[], upTo: number, count: number): readonly TraceEvent[] {
  const at = (index: number): TraceEvent | undefined => trace[index - (trace[0]?.index ?? 0)];
  const last = at(upTo);
  if (last === undefined) return [];
  /** The event, its cause, the cause of that, and so on. */
  const back = (from: TraceEvent, steps: number): TraceEvent[] => {
    const chain: TraceEvent[] = [];
    let event: TraceEvent | undefined = from;
    for (let step = 0; event !== undefined && step <= steps; step++) {
      if (event === last || !isNoise(event)) chain.push(event);
      event = event.cause < 0 ? undefined : at(event.cause);
    }
    return chain;
  };
  const chain = back(last, CHAIN_MAX);
  const subject = subjectOf(last) ?? nearestSubject(chain);
  const own = subject === undefined ? [] : ofSubject(trace, upTo, subject);
  const causes = own.flatMap((event) => back(event, STEPS_BACK_MAX).slice(1));
  const nodes = new Set<NodeId>([last, ...own, ...causes, ...chain].map(({ node }) => node));
  const faults = withFewClocks(
    trace.filter((event) => event.index < upTo && OF_THE_WORLD.has(event.body.type) && nodes.has(event.node) && !isRoutine(event)),
  );
  const chosen = new Map([[last.index, last]]);
  const take = (events: readonly TraceEvent[], most: number): void => {
    for (const event of events) if (chosen.size < most) chosen.set(event.index, event);
  };
  // Each with its cause, which may be the fault.
  take(
    newestFirst(faults).flatMap((event) => back(event, 1)),
    Math.max(1, Math.floor(count / WORLD_SHARE_DIVISOR)),
  );
  take(newestFirst(own), count);
  take(newestFirst(sameFamily(trace, last)), count);
  take(newestFirst([...chain, ...causes]), count);
  return [...chosen.values()].sort((a, b) => a.index - b.index);
}

/**
 * The latest events of unfinished work. `pending` describes that work in sentences, which name its subjects and nodes. When they name none of
 * the trace, the latest operation without an answer is taken instead; empty when there is none.
 */
export function lastOf(trace: readonly TraceEvent[], pending: readonly string[], count: number): readonly TraceEvent[] {
  const namedByPending = new Set(pending.flatMap((sentence) => sentence.split(/[\s,;]+/).map((word) => word.replace(/[.:]$/, ''))));
  const isInTrace = trace.some((event) => namedByPending.has(event.node) || namedByPending.has(subjectOf(event) ?? ''));
  const names = isInTrace ? namedByPending : namesIn(unanswered(trace));
  const isNamed = (event: TraceEvent): boolean => {
    const subject = subjectOf(event);
    return subject !== undefined && names.has(subject);
  };
  const onNamed = trace.filter((event) => names.has(event.node) && !isNoise(event));
  const faults = withFewClocks(onNamed.filter((event) => OF_THE_WORLD.has(event.body.type)));
  const own = trace.filter((event) => isNamed(event) && !isRepetitive(event));
  const ofTheNode = onNamed.filter(
    (event) => subjectOf(event) === undefined && linksOf(event).length === 0 && !OF_SERVICES.has(event.body.type),
  );
  const relevant = [...own, ...(ofTheNode.length > faults.length ? ofTheNode : onNamed)];
  const chosen = new Map<number, TraceEvent>();
  for (const event of newestFirst(faults).slice(0, Math.floor(count / WORLD_SHARE_DIVISOR))) chosen.set(event.index, event);
  for (const event of newestFirst(relevant)) if (chosen.size < count) chosen.set(event.index, event);
  return [...chosen.values()].sort((a, b) => a.index - b.index);
}

/** Keeps only the latest clock changes, because a fault may change a clock again and again. */
function withFewClocks(events: readonly TraceEvent[]): readonly TraceEvent[] {
  const clocks = events.filter(({ body }) => body.type === 'clock').slice(-CLOCKS_MAX);
  return events.filter((event) => event.body.type !== 'clock' || clocks.includes(event));
}

/** The latest operation without an answer. */
function unanswered(trace: readonly TraceEvent[]): TraceEvent | undefined {
  const answered = new Set<unknown>();
  for (const event of newestFirst(trace)) {
    if (hasTrait(event, 'begins-operation') && !answered.has(event.meaning?.operation)) return event;
    if (hasTrait(event, 'ends-operation')) answered.add(event.meaning?.operation);
  }
  return undefined;
}

/** All strings of an event. Some are ids of nodes, subjects or operations. */
function namesIn(event: TraceEvent | undefined): ReadonlySet<string> {
  const names = new Set<string>();
  const collect = (value: unknown): void => {
    if (typeof value === 'string') names.add(value);
    else if (typeof value === 'object' && value !== null) Object.values(value).forEach(collect);
  };
  collect(event?.body);
  return names;
}

const newestFirst = (events: readonly TraceEvent[]): TraceEvent[] => [...events].sort((a, b) => b.index - a.index);

/** The latest events of the same family (such as `lock.take` and `lock.release`) on the same node. */
function sameFamily(trace: readonly TraceEvent[], { index: upTo, node, body }: TraceEvent): readonly TraceEvent[] {
  const [family, member] = body.type.split('.');
  if (member === undefined || node === '') return [];
  const all = trace.filter((event) => event.index < upTo && event.node === node && event.body.type.startsWith(`${family}.`));
  return all.filter((event) => !isRepetitive(event)).slice(-SAME_FAMILY_MAX);
}

/** What an event is about, or else its operation. */
const subjectOf = ({ meaning }: TraceEvent): string | undefined => meaning?.subject ?? meaning?.operation;

/** The subject of the latest event that has one. `events`: the latest first. */
function nearestSubject(events: readonly TraceEvent[]): string | undefined {
  return events.map(subjectOf).find((subject) => subject !== undefined);
}

/** The latest events of one subject. Those of little weight fill the places that are left. */
function ofSubject(trace: readonly TraceEvent[], upTo: number, subject: string): readonly TraceEvent[] {
  const own = trace.filter((event) => event.index <= upTo && subjectOf(event) === subject);
  const important = own.filter((event) => !isRepetitive(event)).slice(-OF_SUBJECT_MAX);
  const light = own.filter(isRepetitive);
  return [...important, ...light.slice(-Math.max(0, OF_SUBJECT_MAX - important.length))];
}
