/** The settings of a seed: those of an unconfigured `kelpie-node`, or shorter ones that the seed varies. */
import type { NodeId, Random } from '../../src/core/ports.js';
import type { KnobRange } from '../../src/core/scenario.js';
import { agentOptions } from '../../src/kelpie/agents/agent-options.js';
import { DEFAULT_CONFIG, PLACEMENT_STRATEGIES } from '../../src/kelpie/settings/config.js';
import { REAL_CAPACITIES } from '../../src/kelpie/settings/capacities.js';
import { CLUSTER } from '../shared/builders/cluster-scenario.js';
import { numbered } from '../shared/workloads/draw-operations.js';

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

/** Those in which nodes may differ, as during a change of the configuration. */
const OWN = [
  'leaseMicros',
  'leaseRenewMicros',
  'idleMicros',
  'forwardMicros',
  'storeMicros',
  'drainMicros',
  'nodeListMicros',
  'suspectMicros',
  'heartbeatMicros',
  'migrationStepMicros',
] as const;

/** Usual values lie near the lowest ones, so with those, nodes could hardly differ. */
export const SPREAD_KNOBS: Ranges = Object.fromEntries(
  Object.entries(SHORT_KNOBS).map(([name, range]) => [name, OWN.some((own) => own === name) ? { ...range, normal: range.max } : range]),
);

export type OwnSettings = {
  /** The case has `SPREAD_KNOBS`. */
  readonly isSpread?: true;
  /** By node and setting: where its value lies between the lowest one and that of the case, in percent. Bounds of time assume the latter. */
  readonly ownSettings?: Readonly<Record<NodeId, Readonly<Record<string, number>>>>;
};

export function drawOwnSettings(random: Random, nodes: number): OwnSettings {
  if (random.chance(1, 3)) return {};
  const drawNode = (own: Random): Record<string, number> =>
    Object.fromEntries(OWN.filter(() => own.chance(1, 2)).map((name) => [name, own.pick([0, 0, own.int(100)])]));
  const ownSettings = Object.fromEntries(numbered('n', nodes).map((node) => [node, drawNode(random.fork(node))]));
  return { ownSettings, ...(random.fork('spread').chance(1, 3) && { isSpread: true }) };
}

/** The settings in which this node differs from the case. */
export function settingsOf(node: NodeId, { ownSettings }: OwnSettings, knobs: Readonly<Record<string, number>>): Record<string, number> {
  const valueOf = (name: string, percent: number): number => {
    const highest = knobs[name] ?? 0;
    const lowest = Math.min(SHORT_KNOBS[name]?.min ?? highest, highest);
    return lowest + Math.floor(((highest - lowest) * percent) / 100);
  };
  return Object.fromEntries(Object.entries(ownSettings?.[node] ?? {}).map(([name, percent]) => [name, valueOf(name, percent)]));
}
