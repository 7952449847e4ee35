/**
 * Makes a scenario for a Kelpie cluster. The options say what differs from scenario to scenario: the actors, what clients do with them, and
 * which invariants must hold. Nodes, faults and settings are the same for all.
 */
import type { Invariant } from '../../../src/core/invariant.js';
import { auditDatabase } from '../audit/audit.js';
import { BUGGIFY_POINTS } from '../../../src/kelpie/buggify.js';
import type { ClientOptions } from '../../../src/kelpie/calls/client.js';
import type { Micros, NodeId, Platform, Random } from '../../../src/core/ports.js';
import type { Operation, Workload } from '../../../src/core/run.js';
import type { Capability } from '../../../src/core/seams.js';
import { Days } from '../days/days.js';
import { ClusterConvergence } from './cluster-convergence.js';
import {
  type ClientContext,
  clientContext,
  expiringBy,
  KELPIE_TIMING,
  KELPIE_VARIANTS,
  kelpieBudget,
  type KelpieKnobs,
  type KelpieProgram,
  kelpieTopicOf,
  performOnSchedule,
  serveWatched,
  VERIFY_SERIES,
} from './kelpie-system.js';
import { KELPIE_MEANS } from './kelpie-means.js';
import { auditMemory } from './node-memory.js';
import type { CoverageGoal, Scenario, SmallCase, Stage } from '../../../src/core/scenario.js';
import { SECOND } from '../../../src/core/time.js';
import { CAPACITY_KNOBS } from './capacity-knobs.js';

/** A client that performs the drawn operations of a scenario and records them in its history. */
export interface WorkloadClient<Op> {
  /** Never throws: a failure is part of the history. */
  perform(operation: Op): Promise<void>;
}

/** `W` is the workload without its operations, `Op` one operation, `Client` the client that performs them. */
export interface KelpieScenarioOptions<W extends Workload, Op extends Operation, Client extends WorkloadClient<Op>> {
  readonly id: string;
  readonly summary: string;
  readonly invariants: readonly Invariant[];
  readonly sometimes: Readonly<Record<string, CoverageGoal>>;
  /** The actor whose holder faults hit when they target the role `lease-holder`, as `namespace:id`. By default the one claimed last. */
  readonly targetActor?: string;
  /** `KELPIE_OFFERS` when left out. */
  readonly offers?: readonly Capability[];
  /** Multiplies how often each fault is drawn. 1 when left out. */
  readonly faultFactor?: number;
  /** Lengths of the chaos phase to draw from. `KELPIE_CHAOS_MICROS` when left out. */
  readonly chaosMicros?: readonly Micros[];
  /** Ranges that replace those of `KELPIE_KNOBS`. */
  readonly knobs?: KelpieKnobs;
  draw(random: Random, chaosMicros: Micros): W & { readonly operations: readonly Op[] };
  /** The case that `explore` searches: a few operations that race. */
  small?(): SmallCase & { readonly workload: W & { readonly operations: readonly Op[] } };
  /** What nodes run. */
  program(platform: Platform, stage: Stage & { readonly workload: W }): KelpieProgram;
  /** The nodes that this client asks. All when left out. */
  nodesKnownTo?(client: NodeId, workload: W): ClientOptions['nodes'];
  openClient(context: ClientContext, stage: Stage): Client;
  /** Runs before the chaos phase. */
  setUp?(client: Client, workload: W): Promise<void>;
  /** Runs after healing and reads everything back. `days.sleep` lets reminders come due that are days away. */
  verify(client: Client, workload: W, days: Pick<Days, 'sleep'>): Promise<void>;
  /** With it, `verify` runs a second time after this. */
  betweenRounds?(platform: Platform, stage: Stage): Promise<void>;
}

export const KELPIE_OFFERS: readonly Capability[] = ['network', 'process', 'clock', 'schedule', 'database', 'resource', 'cluster'];
export const KELPIE_CHAOS_MICROS: readonly Micros[] = [2 * SECOND, 4 * SECOND, 8 * SECOND];
export const KELPIE_CONVERGENCE_MICROS: Micros = 120 * SECOND;

/**
 * Settings for a chaos phase of a few seconds. Every combination is valid: `leaseRenewMicros` is below the shortest lease minus the longest
 * grace period and skew. Every combination makes progress on the slowest drawn network, where a message takes 100 ms one way and a
 * transaction most of a second.
 */
export const KELPIE_KNOBS = {
  leaseMicros: { min: 2_500_000, max: 6 * SECOND, normal: 3 * SECOND },
  leaseRenewMicros: { min: 300_000, max: 800_000, normal: 800_000 },
  leaseGraceMicros: { min: 200_000, max: 400_000, normal: 300_000 },
  leaseSkewMicros: { min: 200_000, max: 400_000, normal: 300_000 },
  invocationMicros: { min: 5 * SECOND, max: 20 * SECOND, normal: 10 * SECOND },
  idleMicros: { min: 50_000, max: 20 * SECOND, normal: 5 * SECOND },
  pendingPerActor: { min: 2, max: 1_000, normal: 100 },
  mailbox: { min: 8, max: 10_000, normal: 1_000 },
  forwardMicros: { min: 2 * SECOND, max: 4 * SECOND, normal: 2 * SECOND },
  hops: { min: 1, max: 3, normal: 3 },
  callsInFlight: { min: 1, max: 10, normal: 10 },
  drainMicros: { min: 0, max: 5 * SECOND, normal: 2 * SECOND },
  storeMicros: { min: 3 * SECOND, max: 5 * SECOND, normal: 5 * SECOND },
  nodeListMicros: { min: 0, max: 5 * SECOND, normal: 2 * SECOND },
  suspectMicros: { min: 0, max: 5 * SECOND, normal: 2 * SECOND },
  heartbeatMicros: { min: 300_000, max: 600_000, normal: 400_000 },
  heartbeatsMissedSuspect: { min: 1, max: 2, normal: 2 },
  heartbeatsMissedFailed: { min: 3, max: 5, normal: 4 },
  migrationCooldownMicros: { min: 0, max: 2 * SECOND, normal: 200_000 },
  migrationStepMicros: { min: 2 * SECOND, max: 4 * SECOND, normal: 2 * SECOND },
} satisfies KelpieKnobs;

export function kelpieScenario<W extends Workload, Op extends Operation, Client extends WorkloadClient<Op>>(
  options: KelpieScenarioOptions<W, Op, Client>,
): Scenario {
  // `draw` made the workload and the operations of every case; shrinking only removes some.
  const workloadOf = (stage: Stage): W => stage.workload as W;
  const openClient = (platform: Platform, stage: Stage, series = ''): Client => {
    const nodes = options.nodesKnownTo?.(platform.node, workloadOf(stage));
    return options.openClient(clientContext(platform, stage.workload, { nodes, series }), stage);
  };
  return {
    id: options.id,
    summary: options.summary,
    offers: options.offers ?? KELPIE_OFFERS,
    invariants: options.invariants,
    sometimes: options.sometimes,
    chaosMicros: options.chaosMicros ?? KELPIE_CHAOS_MICROS,
    ...KELPIE_TIMING,
    faultFactor: options.faultFactor ?? 1,
    knobs: { ...KELPIE_KNOBS, ...CAPACITY_KNOBS, ...options.knobs },
    means: KELPIE_MEANS,
    buggify: BUGGIFY_POINTS,
    variants: KELPIE_VARIANTS,
    parts: undefined,
    convergenceMicros: KELPIE_CONVERGENCE_MICROS,
    topicOf: kelpieTopicOf,
    draw: (random, chaosMicros) => options.draw(random, chaosMicros),
    ...(options.small === undefined ? {} : { small: options.small }),
    budget: kelpieBudget,
    serve: (platform, stage) => serveWatched(platform, stage, options.program(platform, { ...stage, workload: workloadOf(stage) })),
    setUp: async (platform, stage) => options.setUp?.(openClient(platform, stage), workloadOf(stage)),
    client(platform, stage, operations) {
      const client = openClient(platform, stage);
      return performOnSchedule(platform, operations as readonly Op[], (operation) => client.perform(operation));
    },
    async verify(platform, stage) {
      const days = new Days(platform, stage, { expiring: expiringBy(stage.knobs) });
      const client = openClient(platform, stage, VERIFY_SERIES);
      await options.verify(client, workloadOf(stage), days);
      if (options.betweenRounds !== undefined) {
        await options.betweenRounds(platform, stage);
        await options.verify(client, workloadOf(stage), days);
      }
      days.close();
      await Promise.all([auditDatabase(platform), auditMemory(platform.clock, stage.hosts)]);
    },
    convergence: () => new ClusterConvergence(options.targetActor),
  };
}
