/**
 * Each instance covers three nodes. A cluster of three has one instance. A larger cluster has several overlapping ones, in which the other
 * nodes are the model's rest.
 *
 * The event of a change follows when its author learns that it is committed. Other changes may come before that, and some changes have no
 * event at all. So each event also says which state preceded it. If that state was not observed yet, the missing changes have happened by
 * then. A late event of a change that was inferred in this way is skipped.
 */
import type { Micros } from '../../src/core/ports.js';
import type { EventBody, KelpieEvent } from '../../src/kelpie/events/kelpie-events.js';
import type { TraceEvent } from '../../src/core/trace.js';
import type { Mapping, Observation, Step, Instances } from '../../src/core/mapping.js';
import { orderOfThree, valueAt, ENDS, isEnd, isOfReplaced, stateIs, step, bodyOf } from '../projection.js';

const EVENT_TYPES = [
  ...ENDS,
  'phase',
  'boot',
  'client.invoke',
  'op.invoke',
  'node.register',
  'member.state',
  'member.deposed',
  'primary.view',
  'primary.elect',
  'primary.takeover',
  'primary.stepdown',
] as const;
type EventType = (typeof EVENT_TYPES)[number];

const PLACES = ['n1', 'n2', 'n3'] as const;
type Place = (typeof PLACES)[number];
type MemberState = 'left' | 'joining' | 'active' | 'leaving' | 'failed';
type StateEvent = Extract<KelpieEvent, { readonly type: 'member.state' }>;
type TakeoverEvent = Extract<KelpieEvent, { readonly type: 'primary.takeover' }>;

/** The shortest path of changes from one member state to another. */
const PATHS: Readonly<Record<MemberState, Readonly<Record<MemberState, readonly MemberState[]>>>> = {
  left: { left: [], joining: ['joining'], active: ['joining', 'active'], leaving: ['joining', 'leaving'], failed: ['joining', 'failed'] },
  joining: { left: ['leaving', 'left'], joining: [], active: ['active'], leaving: ['leaving'], failed: ['failed'] },
  active: { left: ['leaving', 'left'], joining: ['joining'], active: [], leaving: ['leaving'], failed: ['failed'] },
  leaving: { left: ['left'], joining: ['joining'], active: ['joining', 'active'], leaving: [], failed: ['failed'] },
  failed: {
    left: ['joining', 'leaving', 'left'],
    joining: ['joining'],
    active: ['joining', 'active'],
    leaving: ['joining', 'leaving'],
    failed: [],
  },
};

/** States of nodes that are no members. */
const ENDED: ReadonlySet<MemberState> = new Set<MemberState>(['left', 'failed']);

const oneOf = (key: string, steps: readonly Step[]): Observation => ({ key, steps });
const crash = (place: Place): Observation => ({
  key: `Crash ${place}`,
  steps: [{ action: 'Crash', args: [place] }],
  still: (state) => valueAt(state, 'part', place) !== 'Yes',
});
/** A registration that was admitted but did not take part yet has nothing to end. */
const deposed = (place: Place): Observation => ({
  key: `Deposed ${place}`,
  steps: [{ action: 'Deposed', args: [place] }],
  still: (state) => valueAt(state, 'state', place) === 'failed' && valueAt(state, 'part', place) !== 'Yes',
});
const isWide = (wide: boolean): Observation =>
  stateIs(wide ? 'others are members too' : 'a cluster of three', (state) => state['wide'] === wide);
/** It stepped down without learning so, or another node was elected. */
const formerPrimary = (place: Place): Observation => ({
  key: `${place} learns that it is not primary`,
  steps: [{ action: 'StepDown', args: [place] }],
  still: (state) => valueAt(state, 'leads', place) === 'No',
});
const noPrimary = (place: Place): Observation => stateIs(`${place} is not primary`, (state) => valueAt(state, 'leads', place) === 'No');
const minority = (place: Place): Observation => stateIs(`${place} is elected by a minority`, ({ mandate }) => mandate === false);
/**
 * Impossible in the correct model. Without both places, or after a later election, the model cannot show this, so the observation always
 * fails.
 */
const inOneTerm = (a?: Place, b?: Place): Observation =>
  a === undefined || b === undefined
    ? stateIs('two were elected in one term', () => false)
    : stateIs(
        `${a} and ${b} were elected in one term`,
        (state) => valueAt(state, 'leads', a) === 'Newest' && valueAt(state, 'leads', b) === 'Newest',
      );
/** A change without an event. `until` is the state in which the member was found: a node that takes the cluster over is never joining. */
const inferredChange = (place: Place, from: MemberState, to: MemberState, until: MemberState): Observation => {
  const key = `${place} has changed from ${from} to ${to}`;
  switch (to) {
    case 'joining':
      if (from !== 'left' && from !== 'failed') return oneOf(key, [{ action: 'Resume', args: [place] }]);
      return oneOf(until === 'joining' ? key : `${key} and further`, [
        ...PLACES.map((by) => ({ action: 'Accept', args: [by, place] })),
        { action: 'AcceptedByRest', args: [place] },
        { action: 'Found', args: [place] },
        ...(until === 'joining' ? [] : [{ action: 'TakeOver', args: [place] }]),
      ]);
    case 'active':
      // The founder of a cluster is active at once, and so is a node that takes it over.
      return { key, steps: [{ action: 'Activate', args: [place] }], still: (state) => valueAt(state, 'state', place) === 'active' };
    case 'leaving':
      return oneOf(key, [{ action: 'BeginLeave', args: [place] }]);
    case 'left':
      return oneOf(key, [{ action: 'EndLeave', args: [place] }]);
    case 'failed':
      return {
        key,
        steps: [...PLACES.map((by) => ({ action: 'FailMember', args: [by, place] })), { action: 'FailedByRest', args: [place] }],
        // An inferred takeover has marked all members failed.
        still: (state) => valueAt(state, 'state', place) === 'failed',
      };
  }
};
const inferredElection: Observation = oneOf('some node was elected', [
  ...PLACES.map((place) => ({ action: 'Elect', args: [place] })),
  { action: 'ElectRest' },
]);

/** Three nodes, and what is known of their cluster. */
class Trio {
  readonly #see: (observation: Observation) => void;
  readonly #leave: (why: string) => void;
  readonly #places: ReadonlyMap<string, Place>;
  /** The cluster has other nodes, which may have caused any change. */
  readonly #isWide: boolean;
  readonly #states = new Map<string, MemberState>();
  /** Number of changes so far. */
  #changes = 0;
  /** Number of the last change of each member. */
  readonly #changedAt = new Map<string, number>();
  /** Number of the change with which each member ceased to be active. */
  readonly #activeUntil = new Map<string, number>();
  /** Database version of the last change of each member. */
  readonly #versions = new Map<string, number>();
  /** First halves of steps with two changes: a node replaces an earlier registration, or founds the cluster. */
  readonly #halves = new Map<string, { readonly step: 'Resume' | 'Found'; readonly from: MemberState }>();
  /** Registration number in the last event about each member. */
  readonly #registrations = new Map<string, number>();
  /** Registration with which each node took the cluster over. Its own changes belong to that step. */
  readonly #takers = new Map<string, number>();
  /** Changes that a view or the member itself has shown before their own event. */
  readonly #shown = new Map<string, { readonly nodeLife: number; readonly to: MemberState }>();
  /** The elected node of each term, as far as known. */
  readonly #elections = new Map<number, string>();
  #term = 0;
  /** Database version of the election of that term. Infinite until its event. */
  #termVersion = Number.POSITIVE_INFINITY;
  #primary = '';

  constructor(places: ReadonlyMap<string, Place>, wide: boolean, see: (observation: Observation) => void, leave: (why: string) => void) {
    this.#places = places;
    this.#isWide = wide;
    see(isWide(wide));
    this.#see = see;
    this.#leave = leave;
  }

  observe(event: TraceEvent): void {
    const body = bodyOf<EventType>(event);
    const place = this.#places.get(event.node);
    if (isEnd(body)) {
      if (place !== undefined && !isOfReplaced(event)) this.#see(crash(place));
      return;
    }
    switch (body.type) {
      case 'member.state':
        return this.#changed(body);
      case 'member.deposed':
        if (place === undefined) return;
        this.#reach(event.node, 'failed');
        this.#shown.set(event.node, { nodeLife: body.nodeLife, to: 'failed' });
        return this.#see(deposed(place));
      case 'primary.view':
        // If the response to its election was lost, the node learns of it from the view.
        this.#elected(event.node, body.term, true);
        for (const { node, nodeLife, state } of body.members) this.#viewed(node, nodeLife, state);
        return;
      case 'primary.elect':
        this.#elected(event.node, body.term, body.reached * 2 > body.voters);
        if (body.term === this.#term) this.#termVersion = body.version;
        return;
      case 'primary.takeover':
        return this.#takenOver(event.node, body);
      case 'primary.stepdown':
        return this.#steppedDown(event.node, body.term, body.why);
      default:
    }
  }

  #state(node: string): MemberState {
    return this.#states.get(node) ?? 'left';
  }

  #set(node: string, to: MemberState): void {
    const from = this.#state(node);
    if (to === from) return;
    this.#changes++;
    if (from === 'active') this.#activeUntil.set(node, this.#changes);
    this.#changedAt.set(node, this.#changes);
    this.#states.set(node, to);
  }

  /** Infers the changes that the member must have gone through without events. */
  #reach(node: string, to: MemberState): void {
    // The view forgets members that are gone. Then a failed one looks like one that has left, which is the same to all later steps.
    if (to === 'left' && this.#state(node) === 'failed') return;
    const place = this.#places.get(node);
    let from = this.#state(node);
    for (const next of PATHS[from][to]) {
      if (place !== undefined) {
        const why = this.#isWide ? undefined : this.#whyUnexplained(node, next, to);
        if (why !== undefined) this.#leave(why);
        this.#see(inferredChange(place, from, next, to));
      }
      from = next;
    }
    this.#set(node, to);
  }

  /**
   * Why the model cannot explain an inferred change: its author died before its event, or never learned the outcome, and can no longer make
   * this change in the current state of the instance. Undefined if some node still can.
   */
  #whyUnexplained(node: string, to: MemberState, until: MemberState): string | undefined {
    if (to === 'failed')
      return this.#primary === '' && this.#term > 0 ? 'a former primary marked a member failed without an event' : undefined;
    if (to !== 'joining') return undefined;
    const others = [...this.#places.keys()].filter((other) => other !== node);
    // A founder is active at once, so a node that was found joining is none.
    const mayFound = until !== 'joining' && others.every((other) => ENDED.has(this.#state(other)));
    if (mayFound || others.some((other) => this.#state(other) === 'active')) return undefined;
    const since = this.#changedAt.get(node) ?? 0;
    const wasThere = others.some((other) => (this.#activeUntil.get(other) ?? 0) > since);
    return wasThere ? 'a former member admitted a node without an event' : undefined;
  }

  /** Uses a member state from a view. Views may be outdated. Only an activation or a failure of the same registration is certainly new. */
  #viewed(node: string, nodeLife: number, state: MemberState): void {
    if (this.#registrations.get(node) !== nodeLife) return;
    const known = this.#state(node);
    const isNews = state === 'active' ? known === 'joining' : state === 'failed' && !ENDED.has(known);
    if (!isNews) return;
    this.#reach(node, state);
    this.#shown.set(node, { nodeLife, to: state });
  }

  #changed(body: StateEvent): void {
    const { member, from, to, by, version, nodeLife } = body;
    const last = this.#versions.get(member) ?? 0;
    // A later change of the member was observed before, so this one was inferred.
    const registration = this.#registrations.get(member) ?? 0;
    if (version >= 0 ? version < last : nodeLife < registration || (nodeLife === registration && this.#state(member) === to)) return;
    if (version > last) this.#versions.set(member, version);
    this.#registrations.set(member, nodeLife);
    if (by === member && (to === 'joining' || to === 'active') && this.#takers.get(member) === nodeLife) return;
    // A registration becomes active once and fails once, so the change was already inferred. That does not hold for a failure by a former
    // primary, which the store must have rejected.
    const shown = this.#shown.get(member);
    const inTime = body.term >= this.#term || version < this.#termVersion;
    if (shown?.to === to && shown.nodeLife === nodeLife && (to === 'active' || inTime)) return;
    if (by !== member) {
      this.#reach(member, from);
      const elected = this.#elections.get(body.term);
      // The event is late, and another node was elected since. The model takes the step now, by any node that can.
      const isLate = body.term < this.#term && version < this.#termVersion && (elected ?? by) === by;
      if (to === 'failed' && isLate) return this.#reach(member, 'failed');
      this.#set(member, to);
      if (to === 'joining') return this.#accepted(by, member);
      if (elected === undefined) this.#elected(by, body.term, true);
      return this.#failed(by, member);
    }
    const half = this.#halves.get(member);
    this.#halves.delete(member);
    if (to === 'failed') {
      this.#halves.set(member, { step: 'Resume', from });
    } else if (to === 'joining' && half?.step !== 'Resume') {
      this.#halves.set(member, { step: 'Found', from });
    } else if (half === undefined) {
      this.#reach(member, from);
      this.#own(member, to === 'active' ? 'Activate' : to === 'leaving' ? 'BeginLeave' : 'EndLeave', to);
    } else {
      this.#reach(member, half.from);
      if (half.step === 'Found') for (const node of this.#places.keys()) if (node !== member) this.#end(node);
      // If the replaced registration was admitted but never took part, the model does not change.
      if (half.step === 'Found' || half.from !== 'joining') this.#own(member, half.step, to);
    }
  }

  /** When a cluster is founded, no other node is a member. */
  #end(node: string): void {
    const state = this.#state(node);
    if (state === 'leaving') this.#reach(node, 'left');
    else if (state !== 'left') this.#reach(node, 'failed');
  }

  /** The member has changed its own state. */
  #own(member: string, action: string, to: MemberState): void {
    const place = this.#places.get(member);
    this.#set(member, to);
    if (action !== 'Activate' && action !== 'Found' && this.#primary === member) this.#primary = '';
    if (place !== undefined) this.#see(step(action, place));
  }

  #accepted(by: string, member: string): void {
    const place = this.#places.get(member);
    if (place === undefined) return;
    const host = this.#places.get(by);
    if (host !== undefined) this.#reach(by, 'active');
    this.#see(host === undefined ? step('AcceptedByRest', place) : step('Accept', host, place));
  }

  #failed(by: string, member: string): void {
    const place = this.#places.get(member);
    if (this.#primary === member) this.#primary = '';
    if (place === undefined) return;
    const primary = this.#places.get(by);
    if (primary === undefined) return this.#see(step('FailedByRest', place));
    this.#see(step('FailMember', primary, place));
  }

  #elected(node: string, term: number, majority: boolean): void {
    const first = this.#elections.get(term);
    if (first !== undefined && first !== node) return this.#electedToo(node, first, term);
    this.#elections.set(term, node);
    // A later election was observed before, so this one was inferred.
    if (term <= this.#term) return;
    this.#begin(node, term);
    const place = this.#places.get(node);
    if (place === undefined) return this.#see(step('ElectRest'));
    this.#reach(node, 'active');
    this.#see(step('Elect', place));
    if (!majority) this.#see(minority(place));
  }

  #begin(node: string, term: number): void {
    for (let missed = this.#term + 1; missed < term; missed++) this.#see(inferredElection);
    this.#term = term;
    this.#termVersion = Number.POSITIVE_INFINITY;
    this.#primary = node;
  }

  /** The event comes before those of the changes that belong to the same step. */
  #takenOver(node: string, { term, nodeLife, members, version }: TakeoverEvent): void {
    this.#takers.set(node, nodeLife);
    for (const member of members) this.#shown.set(member.node, { nodeLife: member.nodeLife, to: 'failed' });
    const taken = new Set(members.map((member) => member.node));
    if (this.#isWide) {
      this.#reach(node, 'active');
      this.#elected(node, term, true);
      for (const member of taken) this.#reach(member, 'failed');
      return;
    }
    // The node itself is no member either, although an earlier process of it may have left without an event.
    for (const other of this.#places.keys()) {
      if (!taken.has(other)) this.#end(other);
      else if (ENDED.has(this.#state(other))) this.#reach(other, 'joining');
    }
    this.#begin(node, term);
    this.#elections.set(term, node);
    if (version >= 0) this.#termVersion = version;
    for (const member of taken) this.#set(member, 'failed');
    this.#set(node, 'active');
    const place = this.#places.get(node);
    if (place !== undefined) this.#see(step('TakeOver', place));
  }

  /** A second election in the same term, which the store must reject. */
  #electedToo(node: string, first: string, term: number): void {
    const place = this.#places.get(node);
    if (term < this.#term || place === undefined) return this.#see(inOneTerm());
    this.#see(step('Elect', place));
    this.#see(inOneTerm(this.#places.get(first), place));
  }

  #steppedDown(node: string, term: number, why: 'no-majority' | 'leaving' | 'deposed'): void {
    const place = this.#places.get(node);
    if (place === undefined || why === 'leaving') return;
    if (why === 'deposed') return this.#see(formerPrimary(place));
    if (term < this.#term) return this.#see(noPrimary(place));
    this.#see(this.#primary === node ? step('StepDown', place) : noPrimary(place));
    if (this.#primary === node) this.#primary = '';
  }
}

class Clusters {
  readonly #instances: Instances;
  readonly #nodes = new Set<string>();
  /** Events from before the nodes of the cluster were known. */
  readonly #before: TraceEvent[] = [];
  readonly #names: string[] = [];
  #trios: readonly Trio[] | undefined;

  constructor(instances: Instances) {
    this.#instances = instances;
  }

  observe(event: TraceEvent): void {
    const body = bodyOf<EventType>(event);
    const { node } = event;
    if (this.#trios === undefined) {
      if (body.type === 'boot') this.#nodes.add(node);
      // Clients and observers are no members.
      else if (body.type === 'client.invoke' || body.type === 'op.invoke') this.#nodes.delete(node);
    } else if (body.type === 'node.register' && !this.#nodes.has(node)) {
      this.#nodes.add(node);
      for (const name of this.#names) this.#instances.leave(name, 'a node joined after the start');
    }
    if (this.#trios !== undefined) {
      for (const trio of this.#trios) trio.observe(event);
    } else if (body.type === 'phase' && body.phase !== 'setup') this.#begin(event.at);
    else if (isEnd(body) || body.type.startsWith('member.') || body.type.startsWith('primary.')) this.#before.push(event);
  }

  #begin(atMicros: Micros): void {
    const nodes = [...this.#nodes].sort();
    this.#trios = triosOf(nodes).map((trio) => {
      const name = trio.join(' ');
      this.#names.push(name);
      // The same nodes found most clusters. So the places depend on the run, and over many runs each node has each place.
      const order = orderOfThree(PLACES, `${name} ${atMicros}`);
      const places = new Map(trio.map((node, i) => [node, order[i] ?? 'n1']));
      const made = new Trio(
        places,
        nodes.length > PLACES.length,
        (observation) => this.#instances.see(name, observation),
        (why) => this.#instances.leave(name, why),
      );
      for (const event of this.#before) made.observe(event);
      return made;
    });
    this.#before.length = 0;
  }
}

/** The groups of three nodes: all nodes of a cluster of three, otherwise each node with the next two. */
const triosOf = (nodes: readonly string[]): readonly (readonly string[])[] =>
  nodes.length <= PLACES.length
    ? [nodes]
    : nodes.map((_, first) => PLACES.map((_place, i) => nodes[(first + i) % nodes.length] ?? '').sort());

export const mapping: Mapping<EventBody['type']> = {
  module: 'KelpieClusterMembership',
  hidden: ['Stand', 'Withdraw', 'Resign', 'Refresh', 'Fade', 'RestVacates', 'Cut', 'Heal'],
  eventTypes: EVENT_TYPES,
  start: (instances) => new Clusters(instances),
};
