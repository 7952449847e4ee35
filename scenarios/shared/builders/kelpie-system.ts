/**
 * How scenarios run Kelpie: its nodes and their settings, its clients, and the faults that a cluster must survive. `kelpie-scenario.ts`
 * makes a whole scenario of these parts.
 */
import type { Expiring } from '../days/ageing.js';
import { onCalendar } from '../days/skipping-reminder-clock.js';
import { idsOf, type Invariant, invariantsWith } from '../../../src/core/invariant.js';
import { invariants } from '../../../invariants/index.js';
import type { ActorType } from '../../../src/kelpie/actor/actor.js';
import type { AgentOptions } from '../../../src/kelpie/agents/agent-options.js';
import { type ClientOptions, KelpieClient } from '../../../src/kelpie/calls/client.js';
import { type KelpieConfig, kelpieConfig, PLACEMENT_STRATEGIES } from '../../../src/kelpie/settings/config.js';
import type { InputScope } from '../../../src/kelpie/repeats/input.js';
import { KelpieNode } from '../../../src/kelpie/node.js';
import type { NodeService } from '../../../src/kelpie/node-service.js';
import type { Micros, NodeId, Platform } from '../../../src/core/ports.js';
import type { Operation, Workload } from '../../../src/core/run.js';
import type { Budget } from '../../../src/core/seams.js';
import { withApiCounted } from '../workloads/actor-api.js';
import { numbered } from '../workloads/draw-operations.js';
import { History } from '../workloads/history.js';
import { probedPlacement } from './probes.js';
import { HeldResources } from './held-resources.js';
import { memoryProbe } from './node-memory.js';
import { type KnobRange, type Stage, serverIds } from '../../../src/core/scenario.js';
import { SECOND } from '../../../src/core/time.js';
import { capacitiesOf } from './capacity-knobs.js';
import type { Capacities } from '../../../src/kelpie/settings/capacities.js';
import type { NodeHooks } from '../../../src/kelpie/runtime.js';

// Nodes

/** Ranges for settings of a node. `placement` is an index into `PLACEMENT_STRATEGIES`. */
export type KelpieKnobs = Partial<
  Record<keyof KelpieConfig | `agents.${keyof AgentOptions}` | `capacities.${keyof Capacities}`, KnobRange>
>;

/** The settings with which faults may restart a node. */
export const KELPIE_VARIANTS: Readonly<Record<string, Readonly<Partial<Record<keyof KelpieConfig, number>>>>> = {
  'next-version': { leaseMicros: 5 * SECOND, leaseRenewMicros: 500_000, idleMicros: SECOND, forwardMicros: 2 * SECOND, placement: 2 },
  'tiny-mailbox': { pendingPerActor: 1 },
  'tiny-queue': { mailbox: 2 },
  'tiny-cache': { idleMicros: 1, nodeListMicros: 0 },
  'tiny-buffers': { pendingPerActor: 1, mailbox: 2, callsInFlight: 1, idleMicros: 10_000, nodeListMicros: 0 },
  'tiny-capacity': { capacity: 1 },
};

/** One seed in ten stays quiet after healing until the deadlines of the checks have expired. */
export const KELPIE_TIMING = { timeInCallbacks: true, quietMicros: [0, 0, 0, 0, 0, 0, 0, 0, 0, 30 * SECOND] } as const;

/** One data centre, without late messages. */
export const NEAR_NETWORK = { latencyMicrosMin: 500, latencyMicrosMax: 2_000, jitterMicros: 200, tailOneIn: 0, bytesPerSecond: 0 } as const;

/** What a node runs. */
export interface KelpieProgram {
  /** Settings that the workload decides. They replace the drawn ones. */
  readonly config?: Partial<KelpieConfig>;
  readonly capacities?: Capacities;
  readonly waitingBytesMax?: number;
  readonly actorBytesMax?: number;
  readonly hooks?: NodeHooks;
  readonly stopMicrosMax?: Micros;
  /** How many timers its periodic tasks keep. */
  readonly standingTimers?: number;
  readonly inputScope?: InputScope;
  readonly actors: readonly ActorType[];
  readonly services?: readonly NodeService[];
}

/** Runs a node. Resolves when the node has stopped. */
export const serveKelpie = (platform: Platform, { knobs, calendar }: Stage, program: KelpieProgram): Promise<void> =>
  new KelpieNode(platform, {
    ...program,
    config: { ...configOf(knobs), ...program.config },
    capacities: program.capacities ?? capacitiesOf(knobs),
    hooks: { ...onCalendar(calendar), ...program.hooks },
  }).run();

/** Like `serveKelpie`, for Kelpie's own scenarios. One node counts the use of the API, because that costs time. */
export function serveWatched(platform: Platform, stage: Stage, program: KelpieProgram): Promise<void> {
  const resources = new HeldResources(platform, program.standingTimers);
  return serveKelpie(resources.platform, stage, {
    ...program,
    hooks: { place: probedPlacement(platform.tracer), ...program.hooks },
    actors: platform.node === 'n3' ? withApiCounted(program.actors, platform.tracer) : program.actors,
    services: [...(program.services ?? []), memoryProbe(stage.hosts), resources],
  });
}

export function configOf(knobs: Readonly<Record<string, number>>): Partial<KelpieConfig> {
  const { placement, ...rest } = Object.fromEntries(Object.entries(knobs).filter(([name]) => !name.includes('.')));
  return placement === undefined ? rest : { ...rest, placement: PLACEMENT_STRATEGIES[placement] ?? PLACEMENT_STRATEGIES[0] };
}

/** For `Days`. */
export const expiringBy = (knobs: Stage['knobs']): Expiring => ({
  config: kelpieConfig(configOf(knobs)),
  capacities: capacitiesOf(knobs),
});

// Clients

/** A client of the cluster and its history. */
export interface ClientContext {
  readonly platform: Platform;
  readonly client: KelpieClient;
  readonly history: History;
  /** Sends the first attempt of the call that `begin` makes to this node. */
  through<T>(node: NodeId, begin: () => T): T;
}

/** How long a client waits for one node before it asks another one. The manual recommends it for a fast failover. */
export const ATTEMPT_MICROS: Micros = 2 * SECOND;

/** The history series of the client that reads everything back. The client that sets up has the same name and no series. */
export const VERIFY_SERIES = 'verify-';

interface ContextOptions {
  /** The nodes that the client asks; all when left out. */
  readonly nodes?: ClientOptions['nodes'] | undefined;
  /** See `History`. */
  readonly series?: string;
  readonly attemptMicros?: Micros;
}

export function clientContext(
  platform: Platform,
  workload: Workload,
  { nodes = serverIds(workload), series = '', attemptMicros = ATTEMPT_MICROS }: ContextOptions = {},
): ClientContext {
  let entry: readonly NodeId[] | undefined;
  const known = (): readonly NodeId[] => entry ?? (typeof nodes === 'function' ? nodes() : nodes);
  return {
    platform,
    client: new KelpieClient(platform, { nodes: known, attemptMicros }),
    history: new History(platform, series),
    through(node, begin) {
      entry = [node];
      const begun = begin();
      entry = undefined;
      return begun;
    },
  };
}

/**
 * Performs operations one after the other, none before its `atMicros`.
 * @param lateMicrosMax skips an operation that is later than this, because the ones before it took long. Without it none is skipped.
 */
export async function performOnSchedule<Op extends Operation>(
  { clock }: Platform,
  operations: readonly Op[],
  perform: (operation: Op) => Promise<void>,
  lateMicrosMax = Number.POSITIVE_INFINITY,
): Promise<void> {
  const start = clock.monotonicMicros();
  for (const operation of operations) {
    const wait = operation.atMicros - (clock.monotonicMicros() - start);
    if (wait > 0) await clock.sleep(wait);
    else if (-wait > lateMicrosMax) continue;
    await perform(operation);
  }
}

// Faults and invariants

/** Over the longest lease, two clocks with this drift differ by less than the shortest grace period and skew together. */
export const DRIFT_PARTS_PER_MILLION_MAX = 5_000;
/** Kelpie decides nothing by wall clocks, so they may be wrong by any amount. */
export const SKEW_MICROS_MAX: Micros = 3_600 * SECOND;

/** The faults that a cluster must survive: a minority of its nodes may be down at once. */
export const kelpieBudget = (workload: Workload, chaosMicros: Micros): Budget => ({
  nodes: serverIds(workload),
  clients: numbered('c', workload.clients),
  downMax: Math.floor((workload.nodes - 1) / 2),
  // Any disk may lie: it holds only a journal of what the database has too.
  lyingDisksMax: workload.nodes,
  clockSkewMicrosMax: SKEW_MICROS_MAX,
  clockDriftPpmMax: DRIFT_PARTS_PER_MILLION_MAX,
  chaosMicros,
});

/** The kind of a message is near its beginning: `{"v":1,"to":"n1","k":"invoke",...`. */
const BEFORE_KIND = new TextEncoder().encode('"k":"');
const QUOTE = 0x22;
const KIND_WITHIN_BYTES = 200;

/** The kind of a Kelpie message (`invoke`, `reply`, `heartbeat`), for faults that target kinds. It decodes no more, since it sees every packet. */
export function kelpieTopicOf(bytes: Uint8Array): string | undefined {
  const end = Math.min(bytes.length, KIND_WITHIN_BYTES);
  let matched = 0;
  let kind = '';
  for (let at = 0; at < end; at++) {
    const byte = bytes[at] ?? 0;
    if (matched < BEFORE_KIND.length) matched = byte === BEFORE_KIND[matched] ? matched + 1 : Number(byte === QUOTE);
    else if (byte === QUOTE) return kind;
    else kind += String.fromCharCode(byte);
  }
  return undefined;
}

/** All invariants of the catalogue without these, which the scenario cannot judge. Throws RangeError for an unknown id. */
export function allInvariantsExcept(...ids: readonly string[]): readonly Invariant[] {
  const unknown = ids.filter((id) => !invariants.some((invariant) => idsOf(invariant).includes(id)));
  if (unknown.length > 0) throw new RangeError(`no invariant is called ${unknown.join(', ')}; see \`kelpie-dst list invariants\``);
  return invariantsWith(invariants, (id) => !ids.includes(id));
}
