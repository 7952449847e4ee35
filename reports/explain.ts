/**
 * Selects what explains a failure from its record and trace. The events that contradict each other are known: the one that showed the failure
 * and its witnesses. What led to each of them follows from the causes. A weight for each type of event decides what stays on the first page.
 */
import type { NodeId } from '../src/core/ports.js';
import type { Run, Violation } from '../src/core/run.js';
import type { TraceEvent } from '../src/core/trace.js';
import { SENTENCES } from '../src/kelpie/events/kelpie-events.js';
import { lastOf } from './causes.js';
import type { Explanation } from './explanation.js';
import { headlineOf } from './headline.js';
import { plainWords } from './plain-events.js';

const EVENTS_MIN = 6;
const EVENTS_MAX = 12;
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
const isPacket = ({ body: { type } }: TraceEvent): boolean => type === 'send' || type === 'deliver';

/** Events at which a story begins: what led to them concerns earlier calls. */
const BEGINNINGS: ReadonlySet<string> = new Set(['op.invoke', 'client.invoke', 'boot', 'phase']);

/** What the world does to a node. */
const OF_THE_WORLD: ReadonlySet<string> = new Set(['kill', 'crash', 'boot', 'pause', 'resume', 'stop', 'clock']);

/** After these events an actor may have another owner. */
const CHANGES_OWNER: ReadonlySet<string> = new Set([
  'claim.commit',
  'claim.release',
  'failover.actor',
  'migrate.move',
  'lease.expire-local',
]);

/** Names that tie the events of one call, claim or commit together. */
const TIES = ['request', 'claim', 'op', 'migration', 'commit'] as const;

/**
 * How much an event of a type explains, from 0 to 100. Types of a user's system have no entry and say much. Some say the same as another
 * event beside them.
 */
const WEIGHTS: Readonly<Record<string, number>> = {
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
  choice: 4,
  send: 0,
  deliver: 0,
  lose: 18,
  connection: 30,
  disk: 14,
  database: 12,
  service: 12,
  goal: 4,
  drawn: 20,
  'op.invoke': 50,
  'op.ok': 46,
  'op.fail': 46,
  'op.info': 46,
  'client.invoke': 52,
  'client.attempt': 8,
  'client.answer': 47,
  'request.accept': 22,
  'request.refuse': 48,
  'request.duplicate': 40,
  'request.answer': 20,
  'invoke.start': 44,
  'invoke.end': 26,
  'activate.start': 42,
  'activate.load': 38,
  'activate.done': 18,
  'activate.drop': 50,
  'claim.read': 43,
  'claim.commit': 64,
  'claim.release': 56,
  'lease.renew': 12,
  'lease.lost': 52,
  'lease.judge-expired': 56,
  'agent.key': 26,
  'node.register': 47,
  'node.settings': 4,
  'node.sizes': 4,
  'node.list': 10,
  'node.avoid': 14,
  'node.trust': 14,
  'node.stop': 58,
  'failover.actor': 56,
  'migrate.move': 58,
  'migrate.stop': 50,
  'commit.fenced': 50,
  'commit.unknown': 52,
  'commit.conflict': 41,
  rollback: 41,
  'primary.elect': 56,
  'member.state': 54,
  'lease.expire-local': 54,
  'kv.read': 14,
  'kv.list': 14,
  request: 50,
  handle: 30,
  answer: 51,
  'check.failed': 60,
  'kv.write': 36,
  'commit.start': 45,
  'commit.done': 48,
  'wal.recover': 30,
  'audit.node': 20,
  'audit.actor': 20,
  'audit.end': 4,
  'heartbeat.trust': 14,
  'primary.view': 10,
};
/** Events of Kelpie that are not listed. */
const WEIGHT_OF_STEPS = 42;
const WEIGHT_OF_OTHERS = 55;
/** An event of the contradiction itself. */
const WEIGHT_OF_WITNESSES = 1_000;

/** A conflict of two commits is normal: the database refuses one, and it is tried again. */
const CONFLICT = 1020;

const isUnusual = ({ body }: TraceEvent): boolean =>
  'outcome' in body && !['ok', 'committed'].includes(String(body.outcome)) && !('code' in body && body.code === CONFLICT);

function weightOf(event: TraceEvent): number {
  const { type } = event.body;
  if (type === 'boot' && 'reason' in event.body && event.body.reason === 'start') return 6;
  if ((type === 'disk' || type === 'database' || type === 'service') && isUnusual(event)) return 52;
  return WEIGHTS[type] ?? (Object.hasOwn(SENTENCES, type) ? WEIGHT_OF_STEPS : WEIGHT_OF_OTHERS);
}

const fieldOf = ({ body }: TraceEvent, name: string): unknown => (body as unknown as Readonly<Record<string, unknown>>)[name];
const actorOf = (event: TraceEvent): string | undefined => {
  const actor = fieldOf(event, 'actor') ?? event.details?.['actor'];
  return typeof actor === 'string' ? actor : undefined;
};
const tiesOf = (event: TraceEvent): readonly string[] =>
  // An entry of a log has the name of its operation as its key.
  (event.body.type.startsWith('wal.') ? [...TIES, 'key'] : TIES).flatMap((name) => {
    const value = fieldOf(event, name);
    if (typeof value !== 'string') return [];
    // Only an actor's own commits have different names.
    return [name === 'commit' ? `${actorOf(event)} ${value}` : value];
  });

/** The event that says most, the earliest of several. */
export const mostTelling = (events: readonly TraceEvent[]): TraceEvent | undefined =>
  events.reduce<TraceEvent | undefined>(
    (best, event) => (best === undefined || weightOf(event) > weightOf(best) ? event : best),
    undefined,
  );

export function explain(run: Run, trace: readonly TraceEvent[]): Explanation {
  const story = new Story(run, trace);
  return { headline: headlineOf(run), events: story.page(), related: story.related() };
}

class Story {
  readonly #trace: readonly TraceEvent[];
  readonly #first: number;
  /** The weight of each event that may be shown. */
  readonly #weights = new Map<TraceEvent, number>();
  /** Actors that the contradiction concerns. */
  readonly #actors = new Set<string>();

  constructor(run: Run, trace: readonly TraceEvent[]) {
    this.#trace = trace;
    this.#first = trace[0]?.index ?? 0;
    const [violation] = run.violations;
    if (violation === undefined && run.pending.length > 0) {
      for (const event of lastOf(trace, run.pending.slice(0, 1), EVENTS_MAX)) this.#add(event, WEIGHT_ON_PAGE + weightOf(event));
      for (const event of lastOf(trace, run.pending, RELATED_MAX)) this.#add(event, weightOf(event) / 2);
      return;
    }
    const last = violation === undefined ? endOf(trace) : this.#at(violation.event);
    if (last === undefined) return;
    const witnesses = (violation?.witnesses ?? []).flatMap((index) => this.#at(index) ?? []);
    if (violation !== undefined && witnesses.length === 0) witnesses.push(...this.#otherParty(last));
    const heads = [last, ...witnesses];
    for (const event of heads) {
      const actor = actorOf(event);
      if (actor !== undefined) this.#actors.add(actor);
      this.#add(event, WEIGHT_OF_WITNESSES);
    }
    const actor = this.#actors.size > 0 ? undefined : this.#nearestActor(heads);
    if (actor !== undefined) this.#actors.add(actor);
    for (const head of heads) if (!isAudit(head)) this.#addCauses(head);
    this.#addTied(heads);
    if (this.#actors.size > 0) this.#addActors(heads);
    else if (!trace.some((event) => tiesOf(event).length > 0)) this.#addLatest(last, violation);
    const nodes = new Set([...(violation?.nodes ?? []), ...heads.map(({ node }) => node)]);
    if (this.#actors.size === 0) this.#addMembers(heads, nodes);
    this.#addWorld(heads, nodes);
  }

  /** The indices of the few events that say most, in order. */
  page(): readonly number[] {
    const sorted = this.#sorted(this.#withoutEchoes()).filter((event) => (this.#weights.get(event) ?? 0) >= WEIGHT_MIN);
    const telling = sorted.filter((event) => (this.#weights.get(event) ?? 0) >= WEIGHT_ON_PAGE);
    return inOrder(sorted.slice(0, Math.min(EVENTS_MAX, Math.max(EVENTS_MIN, telling.length))));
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
    const actor = actorOf(event);
    return actor !== undefined && this.#actors.size > 0 && !this.#actors.has(actor);
  }

  /** What led to an event, back to the call or the start that began it. The nearest causes say most. */
  #addCauses(head: TraceEvent): void {
    let event = this.#at(head.cause);
    for (let steps = 0; event !== undefined && steps < STEPS_BACK_MAX; steps++) {
      const isBeginning = BEGINNINGS.has(event.body.type);
      if (!this.#isForeign(event)) this.#add(event, weightOf(event) - (isBeginning ? 0 : Math.min(steps, DISTANCE_MAX)));
      const before = this.#at(event.cause);
      if (isBeginning && before?.body.type !== 'op.invoke') return;
      event = before;
    }
  }

  /** Other events of the same calls, claims and commits. */
  #addTied(heads: readonly TraceEvent[]): void {
    const ties = new Set([...this.#weights.keys()].flatMap(tiesOf));
    const [, to] = spanOf(heads);
    for (const event of this.#trace) {
      if (event.index >= to) return;
      if (!this.#isForeign(event) && tiesOf(event).some((tie) => ties.has(tie))) this.#add(event, weightOf(event) - 4);
    }
  }

  /** What else happened to the actors, and who owned them just before. */
  #addActors(heads: readonly TraceEvent[]): void {
    const [from, to] = spanOf(heads);
    let owned: TraceEvent | undefined;
    for (const event of this.#trace) {
      if (event.index >= to) break;
      if (this.#isForeign(event) || actorOf(event) === undefined) continue;
      if (event.index > from) this.#add(event, weightOf(event) - 12);
      else this.#add(event, Math.min(weightOf(event) - 24, WEIGHT_ON_PAGE - 1));
      if (event.index < from && CHANGES_OWNER.has(event.body.type)) owned = event;
    }
    if (owned !== undefined) this.#add(owned, WEIGHT_ON_PAGE + 2);
  }

  /** The actor for which the contradicting steps were done. What an audit reads says nothing of it. */
  #nearestActor(heads: readonly TraceEvent[]): string | undefined {
    for (const head of heads) {
      let event = isAudit(head) ? undefined : this.#at(head.cause);
      for (let steps = 0; event !== undefined && steps < STEPS_BACK_MAX; steps++) {
        const actor = actorOf(event);
        if (actor !== undefined) return actor;
        event = BEGINNINGS.has(event.body.type) ? undefined : this.#at(event.cause);
      }
    }
    return undefined;
  }

  /** What the cluster decided about these nodes. */
  #addMembers(heads: readonly TraceEvent[], nodes: ReadonlySet<NodeId>): void {
    const [, to] = spanOf(heads);
    for (const event of this.#trace) {
      if (event.index >= to) return;
      const member = fieldOf(event, 'member') ?? event.node;
      const isAboutMembers = /^(?:node|member|failover|primary)\./.test(event.body.type);
      if (isAboutMembers && typeof member === 'string' && nodes.has(member)) this.#add(event, weightOf(event) - 6);
    }
  }

  /** In a system without actors, what its hosts did last. */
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
      if (!OF_THE_WORLD.has(type) || !nodes.has(event.node) || weightOf(event) < WEIGHT_ON_PAGE / 2) continue;
      if (event.index > from) this.#add(event, weightOf(event));
      else before.set(`${event.node} ${type}`, event);
    }
    // Leases are measured by clocks.
    const isAboutTime = heads.some(({ body }) => body.type.startsWith('lease.'));
    for (const event of before.values()) {
      if (event.body.type !== 'clock') this.#add(event, WEIGHT_ON_PAGE - 1);
      else if (isAboutTime) this.#add(event, WEIGHT_ON_PAGE + 8);
    }
  }

  /** Where no witness is known: the same step on the same actor by another node, or what the node did before of the same kind. */
  #otherParty(last: TraceEvent): readonly TraceEvent[] {
    const actor = actorOf(last);
    const [family, member] = last.body.type.split('.');
    for (let at = last.index - 1; at >= this.#first; at--) {
      const event = this.#at(at);
      if (event === undefined) break;
      const isElsewhere = event.node !== last.node || event.incarnation !== last.incarnation;
      if (actor !== undefined && event.body.type === last.body.type && actorOf(event) === actor && isElsewhere) return [event];
      const isBefore = event.node === last.node && event.body.type !== last.body.type && event.body.type.startsWith(`${family}.`);
      if (actor === undefined && member !== undefined && isBefore) return [event];
    }
    return [];
  }

  /** Without events that say the same as another one: an operation beside its call, or the same step again. */
  #withoutEchoes(): readonly TraceEvent[] {
    const events = [...this.#weights.keys()].sort((a, b) => a.index - b.index);
    const isOf = (event: TraceEvent, client: 'op.' | 'client.'): boolean => event.body.type.startsWith(client);
    // Operations say more than the calls below them only where the scenario has sentences of its own for them.
    const speaking = new Set(events.filter((event) => isOf(event, 'op.') && event.words !== undefined).map(({ node }) => node));
    const callers = new Set(events.filter((event) => isOf(event, 'client.')).map(({ node }) => node));
    const strongest = new Map<string, TraceEvent>();
    for (const event of events) {
      const words = `${event.node} ${plainWords(event)}`;
      const other = strongest.get(words);
      if (other === undefined || (this.#weights.get(other) ?? 0) <= (this.#weights.get(event) ?? 0)) strongest.set(words, event);
    }
    return events.filter((event) => {
      if (this.#weights.get(event) === WEIGHT_OF_WITNESSES) return true;
      if (isOf(event, speaking.has(event.node) ? 'client.' : 'op.') && callers.has(event.node)) return false;
      return strongest.get(`${event.node} ${plainWords(event)}`) === event;
    });
  }
}

/** `order 4` in a sentence, as the field of an event that says the same: `"order":4`. */
const namedIn = (sentence: string): readonly string[] =>
  [...sentence.matchAll(/\b([a-z]\w*) (\d+)\b/gi)].map(([, name = '', value = '']) => `"${name.toLowerCase()}":${value}`);

/** Names the request that an event begins or ends. */
const exchangeOf = (event: TraceEvent): string =>
  `${event.node} ${event.incarnation} ${String(fieldOf(event, 'to') ?? fieldOf(event, 'from'))} ${String(fieldOf(event, 'request'))}`;

const isAudit = ({ body }: TraceEvent): boolean => body.type.startsWith('audit.');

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
