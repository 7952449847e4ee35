/**
 * Selects what explains a failure from its record and trace. The events that contradict each other are known: the one that showed the failure
 * and its witnesses. What led to each of them follows from the causes. The importance of each event decides what stays on the first page.
 */
import type { NodeId } from '../src/core/ports.js';
import type { Run, Violation } from '../src/core/run.js';
import type { TraceEvent, WorldEvent } from '../src/core/trace.js';
import { lastOf } from './causes.js';
import { contextOf } from './context.js';
import type { Explanation } from './explanation.js';
import { headlineOf } from './headline.js';
import { plainWords } from './plain-events.js';
import { hasStory, type Reruns, tell } from './story/tell.js';
import { hasTrait, linksOf, subjectOf } from './meanings.js';

const EVENTS_MIN = 6;
const EVENTS_MAX = 12;
/** With their context. A screen has 40 lines. */
const LINES_MAX = 36;
const RELATED_MAX = 60;
/** Events of less weight are shown only where there are too few others. */
const WEIGHT_ON_PAGE = 40;
/** Events of less weight say nothing of a failure. */
const WEIGHT_MIN = 20;
/** How much weight an event loses for its distance from the contradiction, in causes. */
const DISTANCE_MAX = 12;
/** Causes followed back from an event that takes part in the contradiction. */
const STEPS_BACK_MAX = 60;

/** Packets, which are too many to show. */
const isPacket = ({ body: { type }, observed }: TraceEvent): boolean =>
  (type === 'send' && observed?.messages === undefined) || type === 'deliver';

/** Events at which a story begins: what led to them concerns earlier calls. */
const isBeginning = (event: TraceEvent): boolean =>
  event.body.type === 'boot' || event.body.type === 'phase' || hasTrait(event, 'begins-operation', 'begins-call');

/** What the world does to a node. */
const OF_THE_WORLD: ReadonlySet<string> = new Set(['kill', 'crash', 'boot', 'pause', 'resume', 'stop', 'clock']);

/** How much an event of the simulated world explains, from 0 to 100. A project gives the importance of its own events. */
const WORLD_WEIGHTS: Readonly<Record<string, number>> = {
  kill: 90,
  crash: 90,
  boot: 62,
  pause: 70,
  resume: 60,
  stop: 64,
  exit: 10,
  clock: 24,
  fault: 16,
  phase: 4,
  skip: 42,
  choice: 4,
  send: 0,
  deliver: 0,
  lose: 18,
  connection: 30,
  disk: 14,
  database: 12,
  service: 12,
  sandbox: 42,
  log: 42,
  child: 42,
} satisfies Record<WorldEvent['type'], number>;
/** An event without a description is rare enough to say much. */
const WEIGHT_OF_OTHERS = 55;
const [WEIGHT_OF_ERRORS, ERRORS_MAX] = [90, 2];
/** An event of the contradiction itself. */
const WEIGHT_OF_WITNESSES = 1_000;

/** A conflict of two commits is normal: the database refuses one, and it is tried again. */
const CONFLICT = 1020;

const isUnusual = ({ body }: TraceEvent): boolean =>
  'outcome' in body && !['ok', 'committed'].includes(String(body.outcome)) && !('code' in body && body.code === CONFLICT);

/** A fault that begins at a step says what happens to its host, and where. */
const isAtStep = (event: TraceEvent | undefined): boolean => event?.body.type === 'fault' && 'step' in event.body;
const WEIGHT_AT_STEP = 90;

function weightOf(event: TraceEvent): number {
  const { type } = event.body;
  if (isAtStep(event)) return WEIGHT_AT_STEP;
  if (type === 'boot' && 'reason' in event.body && event.body.reason === 'start') return 6;
  if ((type === 'disk' || type === 'database' || type === 'service') && isUnusual(event)) return 52;
  return event.meaning?.importance ?? (Object.hasOwn(WORLD_WEIGHTS, type) ? WORLD_WEIGHTS[type] : undefined) ?? WEIGHT_OF_OTHERS;
}

const fieldOf = ({ body }: TraceEvent, name: string): unknown => (body as unknown as Readonly<Record<string, unknown>>)[name];

/** The event that says most, the earliest of several. */
export const mostTelling = (events: readonly TraceEvent[]): TraceEvent | undefined =>
  events.reduce<TraceEvent | undefined>(
    (best, event) => (best === undefined || weightOf(event) > weightOf(best) ? event : best),
    undefined,
  );

export function explain(run: Run, trace: readonly TraceEvent[], reruns?: Reruns): Explanation {
  const weighed = new Weighing(run, trace);
  const [headline, related] = [headlineOf(run), weighed.related()];
  const story = hasStory(run, trace) ? tell(run, trace, reruns) : undefined;
  const events = story === undefined ? weighed.page() : story.lines.map(({ index }) => index).filter(Number.isInteger);
  return { headline, events, related: [...new Set([...events, ...related])].sort((a, b) => a - b), ...(story && { story }) };
}

class Weighing {
  readonly #trace: readonly TraceEvent[];
  readonly #first: number;
  /** The weight of each event that may be shown. */
  readonly #weights = new Map<TraceEvent, number>();
  /** Subjects that the contradiction concerns. */
  readonly #subjects = new Set<string>();
  readonly #violation: Violation | undefined;
  readonly #faults: Run['faults'];
  /** The event that showed the failure, and its witnesses. None if the run did not finish. */
  readonly #heads: readonly TraceEvent[] = [];

  constructor(run: Run, trace: readonly TraceEvent[]) {
    this.#trace = trace;
    this.#first = trace[0]?.index ?? 0;
    const [violation] = run.violations;
    this.#violation = violation;
    this.#faults = run.faults;
    if (violation === undefined && run.pending.length > 0) {
      for (const event of lastOf(trace, run.pending.slice(0, 1), EVENTS_MAX)) this.#add(event, WEIGHT_ON_PAGE + weightOf(event));
      for (const event of lastOf(trace, run.pending, RELATED_MAX)) this.#add(event, weightOf(event) / 2);
      this.#addErrors();
      if (this.#weights.size > 0) return;
    }
    const last = violation === undefined ? endOf(trace) : this.#at(violation.event);
    if (last === undefined) return;
    const witnesses = (violation?.witnesses ?? []).flatMap((index) => this.#at(index) ?? []);
    if (violation !== undefined && witnesses.length === 0) witnesses.push(...this.#otherParty(last));
    const heads = [last, ...witnesses];
    this.#heads = heads;
    for (const event of heads) {
      const subject = subjectOf(event);
      if (subject !== undefined) this.#subjects.add(subject);
      this.#add(event, WEIGHT_OF_WITNESSES);
    }
    const subject = this.#subjects.size > 0 ? undefined : this.#nearestSubject(heads);
    if (subject !== undefined) this.#subjects.add(subject);
    for (const head of heads) if (!readsBack(head)) this.#addCauses(head);
    this.#addTied(heads);
    if (this.#subjects.size > 0) this.#addSubjects(heads);
    else if (!trace.some((event) => linksOf(event).length > 0)) this.#addLatest(last, violation);
    const nodes = new Set([...(violation?.nodes ?? []), ...heads.map(({ node }) => node)]);
    if (this.#subjects.size === 0) this.#addMembers(heads, nodes);
    this.#addWorld(heads, nodes);
  }

  /** The indices of the few events that say most and of their context, in order. */
  page(): readonly number[] {
    const sorted = this.#sorted(this.#withoutEchoes()).filter((event) => (this.#weights.get(event) ?? 0) >= WEIGHT_MIN);
    const telling = sorted.filter((event) => (this.#weights.get(event) ?? 0) >= WEIGHT_ON_PAGE);
    const core = sorted.slice(0, Math.min(EVENTS_MAX, Math.max(EVENTS_MIN, telling.length)));
    const context = contextOf(this.#trace, {
      heads: this.#heads,
      subjects: this.#subjects,
      violation: this.#violation,
      faults: this.#faults,
    }).flat();
    const isEcho = echoTestFor([...core, ...context]);
    // A fault at a step says what its action says.
    const isActionShown = (event: TraceEvent): boolean => isAtStep(event) && core.some(({ cause }) => cause === event.index);
    const added = context.filter((event) => !isEcho(event) && !isActionShown(event));
    return inOrder([...new Set([...core, ...added])].slice(0, LINES_MAX));
  }

  related(): readonly number[] {
    return inOrder(this.#sorted([...this.#weights.keys()]).slice(0, RELATED_MAX));
  }

  #sorted(events: readonly TraceEvent[]): readonly TraceEvent[] {
    return [...events].sort((a, b) => (this.#weights.get(b) ?? 0) - (this.#weights.get(a) ?? 0) || b.index - a.index);
  }

  #at(index: number): TraceEvent | undefined {
    return this.#trace[index - this.#first];
  }

  #add(event: TraceEvent, weight: number): void {
    if (isPacket(event) && weight < WEIGHT_OF_WITNESSES) return;
    this.#weights.set(event, Math.max(weight, this.#weights.get(event) ?? 0));
  }

  #isForeign(event: TraceEvent): boolean {
    const subject = subjectOf(event);
    return subject !== undefined && this.#subjects.size > 0 && !this.#subjects.has(subject);
  }

  /** What led to an event, back to the call or the start that began it. The nearest causes say most. */
  #addCauses(head: TraceEvent): void {
    let event = this.#at(head.cause);
    for (let steps = 0; event !== undefined && steps < STEPS_BACK_MAX; steps++) {
      const begins = isBeginning(event);
      if (!this.#isForeign(event)) this.#add(event, weightOf(event) - (begins ? 0 : Math.min(steps, DISTANCE_MAX)));
      const before = this.#at(event.cause);
      if (begins && (before === undefined || !hasTrait(before, 'begins-operation'))) return;
      event = before;
    }
  }

  /** The latest errors after which a host does not work, each with what the world last did to that host. */
  #addErrors(): void {
    const errors = this.#trace.filter((event) => event.details?.['error'] !== undefined && weightOf(event) >= WEIGHT_OF_ERRORS);
    for (const error of [...new Map(errors.map((event) => [event.node, event])).values()].slice(-ERRORS_MAX)) {
      const before = this.#trace.slice(0, error.index - this.#first);
      const lastOfType = (type: string): TraceEvent[] =>
        before
          .filter((event) => event.body.type === type && (type === 'disk' ? fieldOf(event, 'disk') : event.node) === error.node)
          .slice(-1);
      for (const event of [error, ...['kill', 'disk', 'boot'].flatMap(lastOfType)]) this.#add(event, WEIGHT_OF_WITNESSES - 1);
    }
  }

  /** Other events of the same work. */
  #addTied(heads: readonly TraceEvent[]): void {
    const ties = new Set([...this.#weights.keys()].flatMap(linksOf));
    const [, to] = spanOf(heads);
    for (const event of this.#trace) {
      if (event.index >= to) return;
      if (!this.#isForeign(event) && linksOf(event).some((tie) => ties.has(tie))) this.#add(event, weightOf(event) - 4);
    }
  }

  /** What else happened to the subjects, and who owned them just before. */
  #addSubjects(heads: readonly TraceEvent[]): void {
    const [from, to] = spanOf(heads);
    let owned: TraceEvent | undefined;
    for (const event of this.#trace) {
      if (event.index >= to) break;
      if (this.#isForeign(event) || subjectOf(event) === undefined) continue;
      if (event.index > from) this.#add(event, weightOf(event) - 12);
      else this.#add(event, Math.min(weightOf(event) - 24, WEIGHT_ON_PAGE - 1));
      if (event.index < from && hasTrait(event, 'gains-subject', 'loses-subject', 'moves-subject')) owned = event;
    }
    if (owned !== undefined) this.#add(owned, WEIGHT_ON_PAGE + 2);
  }

  /** The subject for which the contradicting steps were done. What a final check reads says nothing of it. */
  #nearestSubject(heads: readonly TraceEvent[]): string | undefined {
    for (const head of heads) {
      let event = readsBack(head) ? undefined : this.#at(head.cause);
      for (let steps = 0; event !== undefined && steps < STEPS_BACK_MAX; steps++) {
        const subject = subjectOf(event);
        if (subject !== undefined) return subject;
        event = isBeginning(event) ? undefined : this.#at(event.cause);
      }
    }
    return undefined;
  }

  /** What was decided about these nodes. */
  #addMembers(heads: readonly TraceEvent[], nodes: ReadonlySet<NodeId>): void {
    const [, to] = spanOf(heads);
    for (const event of this.#trace) {
      if (event.index >= to) return;
      if (hasTrait(event, 'about-host') && nodes.has(event.meaning?.host ?? event.node)) this.#add(event, weightOf(event) - 6);
    }
  }

  /** In a system without subjects, what its hosts did last. */
  #addLatest(last: TraceEvent, violation: Violation | undefined): void {
    const before = this.#trace.filter((event) => event.index < last.index && !isPacket(event));
    // A crash concerns its own host first.
    const distanceOf = ({ node }: TraceEvent): number => (last.body.type === 'crash' && node !== last.node ? DISTANCE_MAX : 0);
    for (const [age, event] of before.slice(-RELATED_MAX).reverse().entries())
      this.#add(event, weightOf(event) - distanceOf(event) - age / 2);
    const named = violation === undefined ? [] : namedIn(`${violation.expected} ${violation.seen}`);
    const answers = new Set<string>();
    for (const event of before) {
      const text = JSON.stringify(event.body);
      const isNamed = named.some((field) => text.includes(field)) || answers.delete(exchangeOf(event));
      if (!isNamed) continue;
      this.#add(event, weightOf(event) + 12);
      if (event.body.type === 'request') answers.add(exchangeOf(event));
    }
  }

  /** What the world did to these nodes between the two halves of the contradiction, and the last time before. */
  #addWorld(heads: readonly TraceEvent[], nodes: ReadonlySet<NodeId>): void {
    const [from, to] = spanOf(heads);
    const before = new Map<string, TraceEvent>();
    for (const event of this.#trace) {
      if (event.index >= to) break;
      const { type } = event.body;
      if (!(OF_THE_WORLD.has(type) || isAtStep(event)) || !nodes.has(event.node) || weightOf(event) < WEIGHT_ON_PAGE / 2) continue;
      if (event.index > from) this.#add(event, weightOf(event));
      else before.set(`${event.node} ${type}`, event);
    }
    const isAboutTime = heads.some((head) => hasTrait(head, 'depends-on-clocks'));
    for (const event of before.values()) {
      if (event.body.type !== 'clock') this.#add(event, WEIGHT_ON_PAGE - 1);
      else if (isAboutTime) this.#add(event, WEIGHT_ON_PAGE + 8);
    }
  }

  /** Where no witness is known: the same step on the same subject by another node, or what the node did before of the same kind. */
  #otherParty(last: TraceEvent): readonly TraceEvent[] {
    const subject = subjectOf(last);
    const [family, member] = last.body.type.split('.');
    for (let at = last.index - 1; at >= this.#first; at--) {
      const event = this.#at(at);
      if (event === undefined) break;
      const isElsewhere = event.node !== last.node || event.incarnation !== last.incarnation;
      if (subject !== undefined && event.body.type === last.body.type && subjectOf(event) === subject && isElsewhere) return [event];
      const isBefore = event.node === last.node && event.body.type !== last.body.type && event.body.type.startsWith(`${family}.`);
      if (subject === undefined && member !== undefined && isBefore) return [event];
    }
    return [];
  }

  /** Without events that say the same as another one: an operation beside its call, or the same step again. */
  #withoutEchoes(): readonly TraceEvent[] {
    const events = [...this.#weights.keys()].sort((a, b) => a.index - b.index);
    const isEcho = echoTestFor(events);
    const strongest = new Map<string, TraceEvent>();
    for (const event of events) {
      const words = `${event.node} ${plainWords(event)}`;
      const other = strongest.get(words);
      if (other === undefined || (this.#weights.get(other) ?? 0) <= (this.#weights.get(event) ?? 0)) strongest.set(words, event);
    }
    return events.filter((event) => {
      if (this.#weights.get(event) === WEIGHT_OF_WITNESSES) return true;
      const cause = this.#at(event.cause);
      const isAction = event.body.type === 'kill' || event.body.type === 'pause';
      if (isAction && cause !== undefined && isAtStep(cause) && this.#weights.has(cause)) return false;
      if (isEcho(event)) return false;
      return strongest.get(`${event.node} ${plainWords(event)}`) === event;
    });
  }
}

/** An operation and the call below it say the same. The returned function is true for the one that says less. */
function echoTestFor(events: readonly TraceEvent[]): (event: TraceEvent) => boolean {
  const isOperation = (event: TraceEvent): boolean => hasTrait(event, 'begins-operation', 'ends-operation');
  const isCall = (event: TraceEvent): boolean => hasTrait(event, 'part-of-call');
  // Operations say more than the calls below them only where the scenario has sentences of its own for them.
  const speaking = new Set(events.filter((event) => isOperation(event) && event.words !== undefined).map(({ node }) => node));
  const callers = new Set(events.filter(isCall).map(({ node }) => node));
  return (event) => (speaking.has(event.node) ? isCall(event) : isOperation(event)) && callers.has(event.node);
}

/** `order 4` in a sentence, as the field of an event that says the same: `"order":4`. */
const namedIn = (sentence: string): readonly string[] =>
  [...sentence.matchAll(/\b([a-z]\w*) (\d+)\b/gi)].map(([, name = '', value = '']) => `"${name.toLowerCase()}":${value}`);

/** Names the request that an event begins or ends. */
const exchangeOf = (event: TraceEvent): string =>
  `${event.node} ${event.incarnation} ${String(fieldOf(event, 'to') ?? fieldOf(event, 'from'))} ${String(fieldOf(event, 'request'))}`;

const readsBack = (event: TraceEvent): boolean => hasTrait(event, 'reads-back');

const inOrder = (events: readonly TraceEvent[]): readonly number[] => events.map(({ index }) => index).sort((a, b) => a - b);

/** The first and the last index of these events. */
const spanOf = (events: readonly TraceEvent[]): readonly [from: number, to: number] => {
  const indices = events.map(({ index }) => index);
  return [Math.min(...indices), Math.max(...indices)];
};

/** The event that ended a run without a violation: a crash, or simply the last one. */
function endOf(trace: readonly TraceEvent[]): TraceEvent | undefined {
  return trace.findLast(({ body }) => body.type === 'crash') ?? trace.findLast((event) => !isPacket(event));
}
