/** What one step of a drill works with: hosts that it starts and ends, their events, and the means to state what must happen. */
import type { HostHandle } from '../../../src/core/hosts.js';
import type { Micros, NodeId, Platform, ProgramEvent, Random, TraceValue } from '../../../src/core/ports.js';
import { SECOND } from '../../../src/core/time.js';
import type { ActorType } from '../../../src/kelpie/actor/actor.js';
import { type CallResult, type ClientCallOptions, KelpieClient } from '../../../src/kelpie/calls/client.js';
import { Rpc } from '../../../src/kelpie/calls/rpc.js';
import { Emitter } from '../../../src/kelpie/emitter.js';
import type { KelpieEvent } from '../../../src/kelpie/events/kelpie-events.js';
import type { NodeAccess, NodeService } from '../../../src/kelpie/node-service.js';
import { KelpieNode, type NodeOptions } from '../../../src/kelpie/node.js';
import { Deadlines } from '../../../src/kelpie/primitives/deadlines.js';
import { type Capacities, REAL_CAPACITIES } from '../../../src/kelpie/settings/capacities.js';
import type { KelpieConfig } from '../../../src/kelpie/settings/config.js';
import { KelpieError } from '../../../src/kelpie/values/errors.js';
import type { ActorRef } from '../../../src/kelpie/values/ids.js';
import type { Json } from '../../../src/kelpie/values/json.js';
import { type Code, Codes, RUN } from './cells.js';
import { callHere, Expectations, inMilliseconds, WaitedInVain, type What } from './expectations.js';
import type { Site } from './site.js';
import { Store } from './store.js';
import { Troubles } from './troubles.js';
import { Wires } from './wires.js';

/** Short enough that a step can wait for each of them. An actor starts where it is called, so that the step decides where that is. */
export const CONFIG = {
  placement: 'affinity',
  leaseMicros: 3 * SECOND,
  leaseRenewMicros: 800_000,
  leaseGraceMicros: 300_000,
  leaseSkewMicros: 300_000,
  invocationMicros: 10 * SECOND,
  forwardMicros: SECOND,
  drainMicros: 2 * SECOND,
  heartbeatMicros: 400_000,
  heartbeatsMissedSuspect: 2,
  heartbeatsMissedFailed: 4,
  reminderPollMicros: 400_000,
  migrationCooldownMicros: 0,
  migrationStepMicros: SECOND,
} as const satisfies Partial<KelpieConfig>;

/** Longer than a few transactions and messages in a row, on the network of drills. */
export const MOMENT_MICROS: Micros = 150_000;

export interface NodePlan extends Pick<NodeOptions, 'config' | 'home' | 'waitingBytesMax' | 'actorBytesMax' | 'stopMicrosMax'> {
  readonly capacities?: Partial<Capacities>;
  /** By default, the node has the cells. */
  actors?(cells: readonly ActorType[]): readonly ActorType[];
  services?(): readonly NodeService[];
  platform?(given: Platform): Platform;
}

export interface Seen<Body> {
  readonly node: NodeId;
  readonly atMicros: Micros;
  readonly body: Body;
}

type Typed<Type, Body = KelpieEvent> = Body extends { readonly type: infer Types } ? (Type extends Types ? Body : never) : never;

const failureOf = ({ unsure, code }: KelpieError): string => `${unsure ? 'unknown' : 'error'} ${code}`;

/** The result of a call, or its failure, such as `error too-large` or `unknown timeout`. */
export const outcomeOf = (result: CallResult): Json => (result.kind === 'ok' ? result.result : `${result.kind} ${result.error.code}`);

/** The same for work that throws its failures. */
export async function settled(work: () => unknown): Promise<Json> {
  try {
    return ((await work()) ?? null) as Json;
  } catch (error) {
    if (error instanceof KelpieError) return failureOf(error);
    throw error;
  }
}

const PAUSE_MICROS_MIN: Micros = 5_000;
const PAUSE_MICROS_MAX: Micros = 100_000;
const WAIT_MICROS_MAX: Micros = 60 * SECOND;

export class Rig {
  readonly codes = new Codes();
  readonly wires: Wires;
  readonly troubles: Troubles;
  readonly store: Store;
  readonly random: Random;
  /** Of the drill's own host. */
  readonly platform: Platform;
  /** The nodes that `client` calls. Each node that is started joins them. */
  entries: NodeId[] = [];
  /** Called in the process of the node, after each of its events. */
  onEvent: ((body: KelpieEvent, node: NodeId) => void) | undefined;
  readonly #site: Site;
  readonly #expectations: Expectations;
  readonly #seen: Seen<KelpieEvent>[] = [];
  readonly #platforms = new Map<NodeId, Platform>();
  readonly #nodes = new Map<NodeId, KelpieNode>();
  readonly #accesses = new Map<NodeId, NodeAccess>();
  #client: KelpieClient | undefined;

  constructor(site: Site, random: Random) {
    this.#site = site;
    this.random = random;
    this.#expectations = new Expectations(site.platform.tracer);
    this.troubles = new Troubles(site.platform);
    this.wires = new Wires(this.troubles);
    this.platform = { ...site.platform, transport: this.wires.seenFrom(site.platform.transport) };
    this.store = new Store(site.platform.database, this.troubles);
  }

  get now(): Micros {
    return this.platform.clock.monotonicMicros();
  }

  get client(): KelpieClient {
    this.#client ??= new KelpieClient(this.platform, { nodes: () => this.entries, attemptMicros: CONFIG.forwardMicros });
    return this.#client;
  }

  sleep(micros: Micros): Promise<void> {
    return this.platform.clock.sleep(micros);
  }

  host(name: NodeId): HostHandle<unknown> {
    return this.#site.host(name);
  }

  /** Starts a program that runs until the step ends it. */
  launch(name: NodeId, program: (platform: Platform) => Promise<void>): void {
    this.#site.launch(name, (given) => {
      const emit = (event: ProgramEvent, error?: string): void => {
        given.tracer.emit(event, error);
        this.#seen.push({ node: name, atMicros: this.now, body: event as KelpieEvent });
        this.onEvent?.(event as KelpieEvent, name);
      };
      const tracer = { emit, count: (counter: string, amount?: number) => given.tracer.count(counter, amount) };
      this.#platforms.set(name, given);
      return program({ ...given, tracer, database: this.store.seenFrom(given), transport: this.wires.seenFrom(given.transport) });
    });
  }

  /** Starts a node, and does not wait for it. */
  launchNode(name: NodeId, plan: NodePlan = {}): void {
    this.#accesses.delete(name);
    this.launch(name, (given) => {
      const platform = plan.platform?.(given) ?? given;
      const cells = this.codes.types(name, platform.clock);
      const node = new KelpieNode(platform, {
        ...plan,
        config: { ...CONFIG, ...plan.config },
        capacities: { ...REAL_CAPACITIES, ...plan.capacities },
        actors: plan.actors?.(cells) ?? cells,
        services: [...(plan.services?.() ?? []), { name: 'drill', start: (access) => void this.#accesses.set(name, access) }],
      });
      this.#nodes.set(name, node);
      return node.run();
    });
  }

  /** Starts nodes, and resolves when they serve. */
  async start(names: readonly NodeId[], plan: NodePlan = {}): Promise<void> {
    for (const name of names) this.launchNode(name, plan);
    this.entries = [...new Set([...this.entries, ...names])];
    await this.until(`${names.join(', ')} can serve`, () => names.every((name) => this.#accesses.has(name)));
  }

  /** Kills a node and starts it again. */
  async restart(name: NodeId, plan: NodePlan = {}): Promise<void> {
    this.host(name).crash();
    await this.start([name], plan);
  }

  /** Starts a peer that has only the RPC layer of Kelpie. */
  async startPeer(name: NodeId, handle: (rpc: Rpc, platform: Platform) => void, capacities?: Partial<Capacities>): Promise<Rpc> {
    const started: Rpc[] = [];
    this.troubles.begin('scripted peer', `lets ${name} respond from a script`);
    this.launch(name, (platform) => {
      const rpc = new Rpc(platform, new Deadlines(platform.clock), new Emitter(platform.tracer), { ...REAL_CAPACITIES, ...capacities });
      handle(rpc, platform);
      rpc.listen();
      started.push(rpc);
      return new Promise(() => {});
    });
    return this.until(`${name} listens`, () => started[0]);
  }

  node(name: NodeId): KelpieNode {
    return required(this.#nodes.get(name), name);
  }

  access(name: NodeId): NodeAccess {
    return required(this.#accesses.get(name), name);
  }

  /** Runs the work in the process of a host. Its platform there is not watched. */
  async on<T>(name: NodeId, work: (platform: Platform) => Promise<T> | T): Promise<T> {
    const platform = await this.until(`${name} runs`, () => this.#platforms.get(name));
    const results: { readonly value: T }[] = [];
    platform.clock.after(0, () => void Promise.resolve(work(platform)).then((value) => results.push({ value })));
    return (await this.until(`the work on ${name} ends`, () => results[0])).value;
  }

  /** A call by a client, which repeats it until its deadline. */
  async call(actor: ActorRef, code: Code, { argument, ...options }: ClientCallOptions & { readonly argument?: Json } = {}): Promise<Json> {
    return outcomeOf(await this.client.invoke(actor, RUN, this.codes.payload(code, argument), options));
  }

  /** One attempt at a call, which begins on this node. */
  attempt(
    name: NodeId,
    actor: ActorRef,
    code: Code,
    options: { readonly argument?: Json; readonly requestId?: string } = {},
  ): Promise<Json> {
    const { argument, ...others } = options;
    return this.on(name, () => settled(() => this.node(name).invoke(actor, RUN, this.codes.payload(code, argument), others)));
  }

  /** Deactivates the actors of a node, and waits for their releases. */
  async deactivate(name: NodeId): Promise<void> {
    const { dispatcher } = this.access(name);
    await this.on(name, () =>
      Promise.all(dispatcher.activations.map((one) => one.deactivate('asked'))).then(() => dispatcher.releases.idle()),
    );
  }

  events<Type extends KelpieEvent['type']>(type: Type, sinceMicros: Micros = 0): readonly Seen<Typed<Type>>[] {
    return this.#seen.filter(({ body, atMicros }) => body.type === type && atMicros >= sinceMicros) as Seen<Typed<Type>>[];
  }

  /** Resolves to the first value that is neither false nor undefined. Fails the step if there is none within a minute. */
  async until<T>(what: string, find: () => T | false | undefined): Promise<T> {
    const endMicros = this.now + WAIT_MICROS_MAX;
    const call = callHere();
    for (let pause = PAUSE_MICROS_MIN; ; pause = Math.min(PAUSE_MICROS_MAX, pause + Math.ceil(pause / 2))) {
      const found = find();
      if (found !== false && found !== undefined) return found;
      if (this.now > endMicros) throw new WaitedInVain(what, call);
      await this.sleep(pause);
    }
  }

  expect(what: What, seen: TraceValue, ...allowed: readonly TraceValue[]): void {
    this.#expectations.oneOf(what, seen, allowed);
  }

  /** A limit follows from the runtime's settings and constants. `min` is above 0 only where the manual promises that. */
  expectBetween(what: What, seen: number, min: number, max: number): void {
    this.#expectations.between(what, seen, min, max);
  }

  /** The same for a time. */
  expectTime(what: What, seen: Micros, min: Micros, max: Micros): void {
    this.#expectations.between(what, seen, min, max, inMilliseconds);
  }

  /** Runs the step to its end. What it throws fails the run as an expectation does. */
  async play(step: (rig: Rig) => Promise<void>): Promise<void> {
    try {
      await step(this);
      await this.#close();
    } catch (error) {
      this.#expectations.failWith(error);
      await this.#client?.close();
    }
  }

  /** No node that still serves may have work left in its memory. */
  async #close(): Promise<void> {
    await this.#client?.close();
    const serving = [...this.#accesses].filter(([name]) => this.host(name).isUp && this.node(name).phase === 'serving');
    for (const [name, { runtime }] of serving) {
      const hasWork = (): boolean => runtime.emitter.sizes().some(({ per, entries }) => per === 'work' && entries > 0);
      await this.until(`${name} has no work left`, () => !hasWork());
    }
  }
}

function required<T>(value: T | undefined, name: NodeId): T {
  if (value === undefined) throw new Error(`the drill has not started ${name}`);
  return value;
}
