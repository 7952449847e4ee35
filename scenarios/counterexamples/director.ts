/**
 * Controls the order of steps in a simulated run, through the same seams as faults. Each node has a gate, which holds requests to the
 * database and to the disk until they are released. So it can make any step of a model happen next, such as a commit whose answer has not
 * arrived yet.
 */
import type { Clock, Micros, NodeId } from '../../src/core/ports.js';
import type { RunnableFault } from '../../src/core/fault.js';
import type { DatabaseVerdict, DiskVerdict, Held, PacketVerdict, SeamEvent, World } from '../../src/core/seams.js';
import type { KelpieEvent } from '../../src/kelpie/events/kelpie-events.js';
import type { TraceEvent, WorldEvent } from '../../src/core/trace.js';
import { SECOND } from '../../src/core/time.js';
import type { TlaValue } from '../../src/core/tla.js';

/** Which requests of a node pass its gate; the others are held. */
export type Gate = 'open' | 'all but commits' | 'writes' | 'reads' | 'closed';

/** Body of an event of the Kelpie runtime or of the simulated world. */
export type EventBody = KelpieEvent | WorldEvent;

/** The argument of an action as a name. The modules that can be played have only names as arguments. */
export const named = (argument: TlaValue | undefined): string => (typeof argument === 'string' ? argument : '');

/** Whether an event is of one of these types. */
export const emits =
  (...types: readonly EventBody['type'][]) =>
  (body: EventBody): boolean =>
    types.includes(body.type);

/** Whether the database accepted a commit. */
export const commits = (body: EventBody): boolean =>
  body.type === 'database' && body.operation === 'commit' && body.outcome === 'committed';

/** Describes a commit that the database rejected; undefined for other events. */
export const refusal = (body: EventBody): string | undefined =>
  body.type === 'database' && body.operation === 'commit' && body.outcome === 'failed'
    ? `the database rejects the commit (${JSON.stringify(body['code'])})`
    : undefined;

/** The runtime did something else than the next step of the counterexample. */
export class Departure extends Error {
  override readonly name = 'Departure';
}

export interface Wanted {
  readonly node: NodeId;
  /** Whether this event shows that the step happened. */
  readonly sees: (body: EventBody) => boolean;
  /** Describes what happened instead, if this event shows it. */
  readonly departs?: (body: EventBody) => string | undefined;
  readonly withinMicros?: Micros;
  /** Message of the `Departure` when no such event comes. */
  readonly otherwise?: string;
}

interface Waiting {
  readonly node: NodeId;
  readonly operation: string;
  readonly held: Held;
}

interface Reaction {
  readonly node: NodeId;
  readonly sees: (body: EventBody) => boolean;
  readonly act: () => void;
}

const POLL_MICROS: Micros = 100;
/** Simulated time after which a step counts as missing. */
const STEP_MICROS_MAX: Micros = 8 * SECOND;

/** Operations that pass a gate for reads. */
const READS: ReadonlySet<string> = new Set(['read-version', 'read', 'watch', 'open', 'list']);

export class Director {
  /** All events so far, without packets. */
  readonly eventLog: TraceEvent[] = [];
  readonly #gates = new Map<NodeId, Gate>();
  readonly #failingReads = new Map<NodeId, number>();
  readonly #nextCommit = new Map<NodeId, DatabaseVerdict>();
  #waiting: Waiting[] = [];
  #reactions: Reaction[] = [];
  /** Index after the event of the last step. */
  #cursor = 0;
  readonly #isolated = new Set<NodeId>();
  #partitioned = false;
  #ended = false;
  #asked: { readonly node: NodeId; readonly operation: string } | undefined;
  #world: World | undefined;
  #clock: Clock | undefined;

  /** The faults through which this director acts on the run. */
  readonly faults: readonly RunnableFault[] = [
    { id: 'director/world', strike: (world) => void (this.#world = world) },
    { id: 'director/packet', seam: 'packet', judge: (event) => this.#judgePacket(event) },
    ...(['database', 'disk'] as const).map(
      (seam): RunnableFault => ({
        id: `director/${seam}`,
        seam,
        judge: (event) => this.#judge(event),
        held: (held) => {
          if (this.#asked !== undefined) this.#waiting.push({ ...this.#asked, held });
        },
      }),
    ),
  ];

  /** The simulated world. It exists from the begin of the chaos phase on. */
  get world(): World {
    if (this.#world === undefined) throw new Error('the director has no world before the chaos phase begins');
    return this.#world;
  }

  /** Begins the counterexample: earlier events belong to no step. The director waits by this clock. */
  begin(clock: Clock): void {
    this.#clock = clock;
    this.#cursor = this.eventLog.length;
  }

  /** Ends the counterexample: later events are ignored. */
  end(): void {
    this.releaseAll();
    this.#ended = true;
  }

  observe(event: TraceEvent): void {
    if (this.#ended) return;
    this.eventLog.push(event);
    const body = event.body as EventBody;
    const reactions = this.#reactions.filter(({ node, sees }) => node === event.node && sees(body));
    this.#reactions = this.#reactions.filter((reaction) => !reactions.includes(reaction));
    for (const { act } of reactions) act();
  }

  /** Sets the gate of a node, and releases held requests that pass it now. */
  gate(node: NodeId, gate: Gate): void {
    this.#gates.set(node, gate);
    const passing = this.#waiting.filter((one) => one.node === node && passes(gate, one.operation));
    this.#waiting = this.#waiting.filter((one) => !passing.includes(one));
    for (const { held } of passing) held.release();
  }

  /** Lifts all restrictions: opens every gate, and ends failing reads and partitions. */
  releaseAll(): void {
    this.#reactions = [];
    this.#failingReads.clear();
    this.#nextCommit.clear();
    this.#isolated.clear();
    this.#partitioned = false;
    for (const node of this.#gates.keys()) this.gate(node, 'open');
  }

  /** Cuts the network between servers; clients still reach every server. */
  partition(): void {
    this.#partitioned = true;
  }

  /** Drops every packet from and to this client or server. */
  isolate(node: NodeId): void {
    this.#isolated.add(node);
  }

  /** Makes database reads of the node fail with this code; undefined ends that. */
  failReads(node: NodeId, code: number | undefined): void {
    if (code === undefined) this.#failingReads.delete(node);
    else this.#failingReads.set(node, code);
  }

  /** Decides the result of the node's next commit, which then is not held. */
  answerNextCommit(node: NodeId, verdict: DatabaseVerdict): void {
    this.#nextCommit.set(node, verdict);
  }

  /** Calls `act` during the next such event, before anything else can happen. */
  once(node: NodeId, sees: (body: EventBody) => boolean, act: () => void): void {
    this.#reactions.push({ node, sees, act });
  }

  /** Whether such an operation is held. */
  waits(node: NodeId, operation: string): boolean {
    return this.#waiting.some((one) => one.node === node && one.operation === operation);
  }

  /** Releases the oldest such operation; false when none is held. */
  release(node: NodeId, operation: string): boolean {
    const found = this.#waiting.find((one) => one.node === node && one.operation === operation);
    if (found === undefined) return false;
    this.#waiting = this.#waiting.filter((one) => one !== found);
    found.held.release();
    return true;
  }

  /** Resolves when such an operation is held. Rejects with `Departure` when none comes, or when `departs` describes something else. */
  async untilWaits(node: NodeId, operation: string, departs?: () => string | undefined): Promise<void> {
    await this.untilTrue(`${node} requests no ${operation}`, () => {
      if (this.waits(node, operation)) return true;
      const why = departs?.();
      if (why !== undefined) throw new Departure(why);
      return false;
    });
  }

  /** Resolves when the condition is true. Rejects with `Departure` and this message when that takes too long. */
  untilTrue(otherwise: string, holds: () => boolean): Promise<void> {
    return this.#poll(otherwise, STEP_MICROS_MAX, holds);
  }

  /** Resolves to the event that shows the step, which may have happened already. Rejects with `Departure` when there is none. */
  async until({
    node,
    sees,
    departs,
    withinMicros = STEP_MICROS_MAX,
    otherwise = `${node} does not get that far`,
  }: Wanted): Promise<EventBody> {
    let found: TraceEvent | undefined;
    let at = this.#cursor;
    await this.#poll(otherwise, withinMicros, () => {
      for (; at < this.eventLog.length; at++) {
        const event = this.eventLog[at];
        if (event?.node !== node) continue;
        const body = event.body as EventBody;
        const why = departs?.(body);
        if (why !== undefined) throw new Departure(why);
        if (!sees(body)) continue;
        found = event;
        this.#cursor = at + 1;
        return true;
      }
      return false;
    });
    if (found === undefined) throw new Error('the wait ended without an event');
    return found.body as EventBody;
  }

  /** Whether the node has emitted such an event since the last step. */
  hasEmitted(node: NodeId, sees: (body: EventBody) => boolean): boolean {
    return this.eventLog.slice(this.#cursor).some((event) => event.node === node && sees(event.body as EventBody));
  }

  async sleep(micros: Micros): Promise<void> {
    await this.#mustHaveClock().sleep(micros);
  }

  async #poll(what: string, withinMicros: Micros, holds: () => boolean): Promise<void> {
    const clock = this.#mustHaveClock();
    const deadline = clock.monotonicMicros() + withinMicros;
    while (!holds()) {
      if (clock.monotonicMicros() >= deadline) throw new Departure(`${what} within ${withinMicros / SECOND} s`);
      await clock.sleep(POLL_MICROS);
    }
  }

  #mustHaveClock(): Clock {
    if (this.#clock === undefined) throw new Error('the director cannot wait before `begin` gives it a clock');
    return this.#clock;
  }

  #judgePacket(event: SeamEvent): PacketVerdict | undefined {
    if (event.seam !== 'packet' || event.carrier !== 'datagram') return undefined;
    if (this.#isolated.has(event.from) || this.#isolated.has(event.to)) return { kind: 'drop' };
    if (!this.#partitioned) return undefined;
    const { nodes } = this.world;
    return nodes.includes(event.from) && nodes.includes(event.to) ? { kind: 'drop' } : undefined;
  }

  #judge(event: SeamEvent): (DatabaseVerdict & DiskVerdict) | undefined;
  #judge(event: SeamEvent): DatabaseVerdict | DiskVerdict | undefined {
    if (event.seam !== 'database' && event.seam !== 'disk') return undefined;
    const { node, operation } = event;
    if (event.seam === 'database') {
      // A read-only commit is no step of a model.
      if (event.readOnly) return undefined;
      const code = this.#failingReads.get(node);
      if (code !== undefined && event.operation === 'read') return { kind: 'fail', code, applied: false };
      const verdict = this.#nextCommit.get(node);
      if (verdict !== undefined && event.operation === 'commit') {
        this.#nextCommit.delete(node);
        return verdict;
      }
    }
    if (passes(this.#gates.get(node) ?? 'open', operation)) return undefined;
    this.#asked = { node, operation };
    return { kind: 'hold' };
  }
}

function passes(gate: Gate, operation: string): boolean {
  switch (gate) {
    case 'open':
      return true;
    case 'all but commits':
      return operation !== 'commit';
    case 'reads':
      return READS.has(operation);
    // All but syncs and commits, which make writes durable.
    case 'writes':
      return operation !== 'sync' && operation !== 'sync-directory' && operation !== 'commit';
    case 'closed':
      return false;
  }
}
