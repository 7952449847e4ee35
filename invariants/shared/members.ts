/**
 * What the nodes have said about their cluster: its members, its primary, and whom each suspects. A node that dies right after a change says
 * nothing about it, so this can lag behind the database until a primary reads the view.
 */
import type { Micros, NodeId } from '../../src/core/ports.js';
import type { TraceEvent } from '../../src/core/trace.js';
import type { EventBody } from '../../src/kelpie/events/kelpie-events.js';
import { REFRESH_ROUNDS } from '../../src/kelpie/tuning.js';
import { PerProcess } from './processes.js';
import type { Truth } from './truth.js';

/** A node reads the view once in these rounds of heartbeats: the round may just have begun, and it needs another to act on the view. */
export const ROUNDS_TO_LEARN = REFRESH_ROUNDS + 2;

export const MEMBER_TYPES = [
  ...(['node.register', 'member.join', 'member.state', 'member.deposed', 'heartbeat.suspect', 'heartbeat.trust'] as const),
  ...(['primary.elect', 'primary.takeover', 'primary.view', 'primary.stepdown'] as const),
];

type MemberState = Extract<EventBody, { readonly type: 'member.state' }>['to'];

/** One registration of a node in the list of members. */
export interface Member {
  readonly node: NodeId;
  readonly life: number;
  readonly state: MemberState;
  readonly event: TraceEvent;
}

export interface Suspicion {
  readonly life: number;
  readonly event: TraceEvent;
  /** Infinite while it lasts. */
  untilMicros: Micros;
}

interface Participant {
  /** Its registration. */
  life?: number;
  /** The event since which it takes part in the cluster. */
  joined?: TraceEvent | undefined;
  /** The latest of each member. */
  readonly suspicions: Map<NodeId, Suspicion>;
}

/** A registration only moves forward through these, so a late event changes nothing. */
const ORDER: readonly MemberState[] = ['joining', 'active', 'leaving', 'left', 'failed'];

export const isCurrent = ({ state }: Pick<Member, 'state'>): boolean => state !== 'left' && state !== 'failed';
export const isVoter = ({ state }: Pick<Member, 'state'>): boolean => state === 'active' || state === 'leaving';

export class Members {
  /** The newest registration of each node that was ever a member. */
  readonly all = new Map<NodeId, Member>();
  /** The newest term of which a node has said that it is its primary. `node` is undefined once it has stepped down. */
  primary: { readonly term: number; readonly node: NodeId | undefined; readonly life: number } = { term: 0, node: undefined, life: 0 };
  /** The last time at which a member, its state or the primary changed. */
  changedMicros: Micros = Number.NEGATIVE_INFINITY;
  readonly #truth: Truth;
  readonly #processes = new PerProcess((): Participant => ({ suspicions: new Map() }));

  constructor(truth: Truth) {
    this.#truth = truth;
  }

  observe(event: TraceEvent, body: EventBody): void {
    const { node } = event;
    switch (body.type) {
      case 'node.register':
        return void Object.assign(this.#processes.of(event), { life: body.nodeLife, joined: undefined });
      case 'member.join':
        this.#processes.of(event).joined = event;
        return this.#note(event, node, body.nodeLife, 'active');
      case 'member.deposed':
        this.#processes.of(event).joined = undefined;
        return this.#note(event, node, body.nodeLife, 'failed');
      case 'member.state':
        return this.#note(event, body.member, body.nodeLife, body.to);
      case 'heartbeat.suspect':
        this.#processes.of(event).suspicions.set(body.member, { life: body.nodeLife, event, untilMicros: Number.POSITIVE_INFINITY });
        return;
      case 'heartbeat.trust':
        Object.assign(this.#processes.of(event).suspicions.get(body.member) ?? {}, { untilMicros: event.at });
        return;
      case 'primary.view':
        for (const member of body.members) this.#note(event, member.node, member.nodeLife, member.state);
        return this.#leads(event, body.term);
      case 'primary.elect':
      case 'primary.takeover':
        return this.#leads(event, body.term);
      case 'primary.stepdown':
        if (body.term === this.primary.term) this.primary = { ...this.primary, node: undefined };
        return;
      default:
    }
  }

  /** Whether the process of this registration is alive, even if it is paused. */
  lives(node: NodeId, life: number): boolean {
    return this.#truth.stateOf(node) !== 'down' && this.#of(node)?.life === life;
  }

  /** Whether the latest process of the node has registered. */
  isRegistered(node: NodeId): boolean {
    return this.#of(node)?.life !== undefined;
  }

  /** The event since which the node has taken part. Undefined if it does not, or cannot now. */
  takesPartSince(node: NodeId): TraceEvent | undefined {
    return this.#truth.serves(node) ? this.#of(node)?.joined : undefined;
  }

  /** The latest suspicion of the node's current process against this registration. */
  suspicion(by: NodeId, member: NodeId, life: number): Suspicion | undefined {
    const latest = this.#truth.lastChangeOf(by);
    return latest && this.suspicionAt(latest, member, life);
  }

  /** The same for the process of this event. */
  suspicionAt(event: TraceEvent, member: NodeId, life: number): Suspicion | undefined {
    const suspicion = this.#processes.of(event).suspicions.get(member);
    return suspicion?.life === life ? suspicion : undefined;
  }

  /** The process that has the name now. */
  #of(node: NodeId): Participant | undefined {
    const event = this.#truth.lastChangeOf(node);
    return event && this.#processes.of(event);
  }

  #note(event: TraceEvent, node: NodeId, life: number, state: MemberState): void {
    const known = this.all.get(node);
    const isNews = known === undefined || life > known.life || (life === known.life && ORDER.indexOf(state) > ORDER.indexOf(known.state));
    if (!isNews) return;
    this.all.set(node, { node, life, state, event });
    this.changedMicros = event.at;
  }

  #leads(event: TraceEvent, term: number): void {
    if (term <= this.primary.term) return;
    this.primary = { term, node: event.node, life: this.#processes.of(event).life ?? 0 };
    this.changedMicros = event.at;
  }
}
