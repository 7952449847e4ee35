/**
 * A drill makes one kind of trouble on purpose, where random faults never would or no invariant could say what is right. Each of its steps starts
 * with an empty store on a quick network, and states exactly what must happen. The seed chooses the steps, their targets and the schedule.
 */
import { invariants } from '../../../invariants/index.js';
import type { Micros } from '../../../src/core/ports.js';
import type { Operation } from '../../../src/core/run.js';
import type { Scenario } from '../../../src/core/scenario.js';
import { SECOND } from '../../../src/core/time.js';
import { correctParts, type KelpieParts } from '../../../src/kelpie/parts.js';
import { kelpieBudget, kelpieTopicOf, NEAR_NETWORK } from '../../shared/builders/kelpie-system.js';
import { Rig } from './rig.js';
import { Site } from './site.js';

export type Step = (rig: Rig) => Promise<void>;

export interface Drill {
  readonly id: string;
  readonly summary: string;
  /** By their names, which cases store. */
  readonly steps: Readonly<Record<string, Step>>;
}

type StepOperation = Operation & { readonly op: string; readonly kind: string; readonly variant: string };

/** An upper bound: the phase ends with the last step. */
const CHAOS_MICROS: Micros = 600 * SECOND;
const VARIANTS = 1_000_000;
const SPECS = [
  'KelpieActorLifecycle',
  'KelpieActorState',
  'KelpieAgentService',
  'KelpieCheckpoint',
  'KelpieClusterMembership',
  'KelpieFDBTransaction',
  'KelpieLease',
  'KelpieMigration',
  'KelpieRegistry',
  'KelpieReminders',
  'KelpieSandbox',
  'KelpieSingleActivation',
  'KelpieWAL',
];

export const isDrill = (scenario: Scenario): boolean => 'steps' in scenario;

export const drill = ({ id, summary, steps }: Drill): Scenario<KelpieParts> & Drill => ({
  id,
  summary,
  steps,
  // The others, like the specs, assume one cluster on a store that only its nodes write.
  invariants: invariants.filter((invariant) => invariant.id === 'assertions-hold' || invariant.id === 'answers-fit-requests'),
  withoutSpecs: SPECS,
  offers: [],
  network: NEAR_NETWORK,
  quantumMicrosMax: 500,
  startsHosts: true,
  endsWithClients: true,
  chaosMicros: [CHAOS_MICROS],
  convergenceMicros: CHAOS_MICROS,
  parts: correctParts,
  topicOf: kelpieTopicOf,
  budget: kelpieBudget,
  draw: (random) => ({
    nodes: 1,
    clients: 1,
    operations: random
      .shuffle(Object.keys(steps))
      .map((kind, nth): StepOperation => ({ op: `step-${nth + 1}`, client: 1, atMicros: 0, kind, variant: `v${random.int(VARIANTS)}` })),
  }),
  serve: () => Promise.resolve(),
  async client(platform, stage, operations) {
    const site = new Site(platform, stage);
    for (const { kind, variant } of operations as readonly StepOperation[]) {
      const step = steps[kind];
      if (step === undefined) throw new RangeError(`${id} has no step '${kind}'; it has ${Object.keys(steps).join(', ')}`);
      const rig = new Rig(site, platform.random.fork(variant));
      await step(rig);
      await rig.close();
      await site.clear();
    }
  },
});
