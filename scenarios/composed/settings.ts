/** The settings of a seed: those of an unconfigured `kelpie-node`, or shorter ones that the seed varies. */
import type { KnobRange } from '../../src/core/scenario.js';
import { agentOptions } from '../../src/kelpie/agents/agent-options.js';
import { DEFAULT_CONFIG, PLACEMENT_STRATEGIES } from '../../src/kelpie/settings/config.js';
import { REAL_CAPACITIES } from '../../src/kelpie/settings/capacities.js';
import { CLUSTER } from '../shared/builders/cluster-scenario.js';

type Ranges = Readonly<Record<string, KnobRange>>;

const prefixed = (prefix: string, settings: object): Record<string, number> =>
  Object.fromEntries(Object.entries(settings).map(([name, value]) => [prefix + name, Number(value)]));

const SHIPPED: Readonly<Record<string, number>> = {
  ...prefixed('', { ...DEFAULT_CONFIG, placement: PLACEMENT_STRATEGIES.indexOf(DEFAULT_CONFIG.placement) }),
  ...prefixed('agents.', agentOptions()),
  ...prefixed('capacities.', REAL_CAPACITIES),
};

export const SHIPPED_KNOBS: Ranges = Object.fromEntries(
  Object.entries(SHIPPED).map(([name, value]) => [name, { min: value, max: value, normal: value }]),
);

/** Every workload may run at once, on fewer nodes than the cluster began with, so nodes have more room than in `kelpie-cluster`. */
export const SHORT_KNOBS: Ranges = {
  ...CLUSTER.knobs,
  capacity: { min: 500, max: 1_000, normal: 1_000 },
  pendingPerActor: { min: 2, max: 1_000, normal: 100 },
  mailbox: { min: 8, max: 10_000, normal: 1_000 },
  idleMicros: { min: 50_000, max: 60_000_000, normal: 2_000_000 },
};

/** Contains both. */
export const ALL_KNOBS: Ranges = Object.fromEntries(
  Object.entries(SHIPPED_KNOBS).map(([name, shipped]) => {
    const short = SHORT_KNOBS[name] ?? shipped;
    return [name, { ...short, min: Math.min(short.min, shipped.min), max: Math.max(short.max, shipped.max) }];
  }),
);
