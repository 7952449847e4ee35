/** What a seed of `composed` picks. */
import type { Micros, Random } from '../../src/core/ports.js';
import type { Operation, Workload } from '../../src/core/run.js';
import { drawProvider } from '../agents/generated-agents.js';
import { firstRoster, type Roster } from './cluster.js';
import { drawCrowd } from './crowd.js';
import type { Sizes, TroublePart, WorkloadPart } from './parts.js';
import { drawOwnSettings, type OwnSettings } from './settings.js';
import { TROUBLES } from './troubles/index.js';
import { APPLICATIONS } from './workloads/applications.js';
import { WORKLOADS } from './workloads/index.js';

export type Plan = Workload &
  OwnSettings & {
    /** The nodes and clients have the settings of an unconfigured `kelpie-node`. */
    readonly isShipped: boolean;
    /** The names of those that were picked. Only generating reads them: a run has the faults and acts that its case lists. */
    readonly troubles: readonly string[];
    /** The cluster must also serve as the troubles have left it, to clients that still know the lost nodes. */
    readonly readsBeforeRestart?: true;
    /** `none`: only leases free the actors of a dead node. `first-seeds`: new nodes are told only the first names, which may all be gone. */
    readonly membership?: 'none' | 'first-seeds';
  };

export const planOf = (workload: Workload): Plan => workload as Plan; // `drawPlan` made it

const NODES = [3, 3, 3, 3, 3, 3, 4, 5] as const;
const WORKLOADS_OF_SEED = [2, 2, 2, 3, 3, 4] as const;

function drawActs(random: Random, trouble: TroublePart, { nodes, clients, rounds }: Sizes, chaosMicros: Micros): Operation[] {
  const certain = random.int(rounds);
  return Array.from({ length: rounds }, (_, before) => {
    const own = random.fork(`round ${before + 1}`);
    const act = before === certain || own.chance(1, 3) ? trouble.draw?.(own, nodes, chaosMicros) : undefined;
    const slot = { op: `${trouble.name}-${before + 1}`, client: clients + 1, atMicros: before * chaosMicros + own.int(chaosMicros) };
    return act === undefined ? [] : [{ ...slot, kind: trouble.name, ...act }];
  }).flat();
}

export const drawWork = (random: Random, workloads: readonly WorkloadPart[], sizes: Sizes): readonly Operation[] =>
  workloads.flatMap((part) =>
    part.draw(random.fork(part.name), sizes).map((one) => ('op' in one ? { ...one, op: `${part.name}-${one['op'] as string}` } : one)),
  );

export function drawPlan(random: Random, chaosMicros: Micros, rounds = 1): Plan {
  const nodes = random.fork('nodes').pick(NODES);
  const isShipped = random.fork('shipped').chance(1, 3);
  const sizes = { nodes, ...drawCrowd(random.fork('crowd'), rounds), rounds, workMicros: rounds * chaosMicros };
  // Each part has a stream of its own, so that a new one leaves the others as they are.
  const rankOf = ({ name }: WorkloadPart): number => random.fork(`rank of ${name}`).int(2 ** 30);
  const workloads = WORKLOADS.toSorted((a, b) => rankOf(a) - rankOf(b)).slice(0, random.fork('workloads').pick(WORKLOADS_OF_SEED));
  const troubles = TROUBLES.filter(({ name, share }) => random.fork(`has ${name}`).chance(share, 10));
  const work = drawWork(random, workloads, sizes);
  const acts = troubles.flatMap((part) => drawActs(random.fork(part.name), part, sizes, chaosMicros));
  return {
    nodes,
    // The operator is one more.
    clients: sizes.clients + 1,
    ...(sizes.lateMicrosMax !== undefined && { lateMicrosMax: sizes.lateMicrosMax }),
    isShipped,
    ...(!isShipped && drawOwnSettings(random.fork('own settings'), nodes)),
    troubles: troubles.map(({ name }) => name),
    applications: APPLICATIONS,
    ...drawProvider(random.fork('provider')),
    operations: [...work, ...acts].toSorted((a, b) => a.atMicros - b.atMicros),
  };
}

export const troublesOf = (workload: Workload): readonly TroublePart[] =>
  TROUBLES.filter(({ name }) => planOf(workload).troubles.includes(name));

export const troubleOf = ({ kind }: Operation): TroublePart | undefined => TROUBLES.find(({ name }) => name === kind);

/** The workloads that these operations belong to, each with its own. */
export const workIn = (operations: readonly Operation[]): readonly (readonly [WorkloadPart, readonly Operation[]])[] =>
  WORKLOADS.map((part) => [part, operations.filter(({ kind }) => part.kinds.includes(kind))] as const).filter(([, own]) => own.length > 0);

/** The nodes after all acts before this time. */
export const rosterBefore = (workload: Workload, micros: Micros): Roster =>
  workload.operations
    .filter(({ atMicros }) => atMicros < micros)
    .reduce((roster, act) => troubleOf(act)?.changeRoster?.(roster, act) ?? roster, firstRoster(workload));
