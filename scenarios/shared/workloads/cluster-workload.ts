/** The workload of `kelpie-cluster`: how many nodes, clients, ledgers and agents there are, and what the clients do. */
import type { Micros, Random } from '../../../src/core/ports.js';
import type { Operation, Workload } from '../../../src/core/run.js';
import { AGENT_ACTIONS, type AgentOperation, MESSAGES } from './agent-client.js';
import { type AlarmOperation, drawAlarmOperation } from './alarm-client.js';
import type { BankOperation } from './bank-client.js';
import { drawProgramOperations } from '../programs/generate.js';
import type { ProgramOperation } from '../programs/operations.js';
import type { SandboxOperation } from './sandbox-client.js';
import type { SmallCase } from '../../../src/core/scenario.js';
import { type OperationSlot, drawBurstMoments, pickHot, numbered, pickOther } from './draw-operations.js';
import { SECOND } from '../../../src/core/time.js';
import type { ClientContext } from '../builders/kelpie-system.js';
import { isExactly } from './answer-checks.js';
import { ledger as ledgerRef } from './bank.js';
import { MIGRATION_REFUSALS } from './history.js';

/** An operator migrates a ledger to another node. */
export type MigrateOperation = Operation & {
  readonly kind: 'migrate';
  readonly op: string;
  readonly deadlineMicros: Micros;
  readonly ledger: string;
  readonly to: string;
};

export async function migrateLedger(
  { client, history }: ClientContext,
  { op, ledger, to, deadlineMicros }: MigrateOperation,
): Promise<void> {
  const entry = { op, kind: 'migrate', args: { ledger, to }, refusals: MIGRATION_REFUSALS, answer: isExactly(null) };
  await history.record(entry, () => client.migrate(ledgerRef(ledger), to, { deadlineMicros }));
}

export type BoxOperation = Extract<SandboxOperation, { readonly kind: 'append' | 'teleport' }>;

export type ClusterOperation = BankOperation | AgentOperation | AlarmOperation | MigrateOperation | BoxOperation | ProgramOperation;

export type ClusterWorkload = Workload & {
  readonly ledgers: readonly string[];
  /** The accounts of every ledger. */
  readonly accounts: readonly string[];
  /** Agents that exist during the whole run. */
  readonly agents: readonly string[];
  /** Actors with reminders. Without any, nodes do not look for reminders. */
  readonly alarms?: readonly string[];
  /** Actors with sandboxes. Without the field, nodes have no sandboxes. */
  readonly boxes?: readonly string[];
  /** The healed cluster is compared with how it was before. */
  readonly isMeasured?: true;
  /** Many actors start at once before the final reads. */
  readonly hasCrowd?: true;
  /** A client skips operations that are later than this. It skips none when this is left out. */
  readonly lateMicrosMax?: Micros;
  readonly operations: readonly ClusterOperation[];
};

const DEADLINES_MICROS: readonly Micros[] = [2 * SECOND, 10 * SECOND, 10 * SECOND, 30 * SECOND];
/** An agent may need seconds for a message. */
const MESSAGE_DEADLINES_MICROS: readonly Micros[] = [5 * SECOND, 30 * SECOND];
/** Each kind as often as its share of the operations. */
const KINDS = [
  ...(['move', 'move', 'move', 'move', 'move', 'move'] as const),
  ...(['transfer', 'transfer', 'transfer', 'transfer'] as const),
  ...(['balance', 'balance', 'audit', 'audit', 'migrate'] as const),
  ...(['agent', 'agent', 'agent', 'agent', 'agent', 'agent', 'agent'] as const),
];
/** Agents that are created and deleted during the run. */
const TEMPORARY_AGENTS = ['v1', 'v2'];
/** A storm finds more bugs with many short runs than with few long ones. */
const OPERATIONS = { min: 8, max: 35 };
/** Operations on alarms, in the seeds that have any. */
const ALARM_OPERATIONS = { min: 2, max: 6 };
/** Operations on generated actors, in the seeds that have any. */
const PROGRAM_OPERATIONS = { min: 6, max: 16 };
/** Three nodes are enough for most bugs. */
const NODES = [3, 3, 3, 4, 5] as const;
const AMOUNT_MAX = 40;
/** Later operations would mostly run after healing, where they find few bugs. */
const LATE_MICROS_MAX = 4 * SECOND;
/** More than any account holds. */
const OVERDRAFT = { min: 1_000, max: 2_000 };

type Sizes = Pick<ClusterWorkload, 'nodes' | 'ledgers' | 'accounts' | 'agents'>;

function drawOperation(random: Random, slot: OperationSlot, { nodes, ledgers, accounts, agents }: Sizes, kinds = KINDS): ClusterOperation {
  const kind = random.pick(kinds);
  const ledger = pickHot(random, ledgers);
  const account = pickHot(random, accounts);
  const amount = random.chance(1, 8) ? random.between(OVERDRAFT.min, OVERDRAFT.max) : random.between(1, AMOUNT_MAX);
  switch (kind) {
    case 'move':
      return { ...slot, kind, ledger, from: account, to: pickOther(random, accounts, account), amount };
    case 'transfer':
      return {
        ...slot,
        kind,
        ledger,
        account,
        toLedger: pickOther(random, ledgers, ledger),
        toAccount: pickHot(random, accounts),
        amount,
      };
    case 'balance':
      return { ...slot, kind, ledger, account };
    case 'audit':
      return { ...slot, kind, ledger };
    case 'agent':
      return drawAgentOperation(random, slot, agents);
    case 'migrate':
      return { ...slot, kind, ledger, to: random.pick(numbered('n', nodes)) };
  }
}

export const drawBankOperation = (random: Random, slot: OperationSlot, sizes: Omit<Sizes, 'agents'>): BankOperation | MigrateOperation =>
  drawOperation(
    random,
    slot,
    { ...sizes, agents: [] },
    KINDS.filter((kind) => kind !== 'agent'),
  ) as BankOperation | MigrateOperation; // the other kinds

/** @param temporary the agents that are created and deleted during the run. */
export function drawAgentOperation(
  random: Random,
  slot: OperationSlot,
  agents: readonly string[],
  temporary = TEMPORARY_AGENTS,
): AgentOperation {
  // Half of the requests to agents are messages.
  const action = random.chance(1, 2) ? 'message' : random.pick(AGENT_ACTIONS);
  const comesAndGoes = action === 'create' || action === 'delete' || (action === 'message' && random.chance(1, 3));
  return {
    ...slot,
    kind: 'agent',
    action,
    agent: comesAndGoes ? random.pick(temporary) : pickHot(random, agents),
    text: random.pick(MESSAGES),
    deadlineMicros: action === 'message' ? random.pick(MESSAGE_DEADLINES_MICROS) : slot.deadlineMicros,
  };
}

export function drawClusterWorkload(random: Random, chaosMicros: Micros): ClusterWorkload {
  const size = random.fork('sizes');
  const sizes = {
    nodes: size.pick(NODES),
    clients: size.between(3, 5),
    ledgers: numbered('l', size.between(2, 3)),
    accounts: numbered('a', size.between(2, 4)),
    agents: numbered('g', size.between(2, 4)),
  };
  const moments = drawBurstMoments(random.fork('moments'), size.between(OPERATIONS.min, OPERATIONS.max), chaosMicros);
  const operations = moments.map((atMicros, i) => {
    const own = random.fork(`operation ${i}`);
    const client = own.between(1, sizes.clients);
    return drawOperation(own, { op: `c${client}-${i}`, client, atMicros, deadlineMicros: own.pick(DEADLINES_MICROS) }, sizes);
  });
  return withAlarms(random.fork('alarms'), chaosMicros, { ...sizes, lateMicrosMax: LATE_MICROS_MAX, operations });
}

/** Half of the workloads also have an actor with reminders. */
function withAlarms(random: Random, chaosMicros: Micros, workload: ClusterWorkload): ClusterWorkload {
  if (random.chance(1, 2)) return workload;
  const alarms = ['a1'];
  const count = random.between(ALARM_OPERATIONS.min, ALARM_OPERATIONS.max);
  const operations = drawBurstMoments(random, count, chaosMicros).map((atMicros, i) => {
    const client = random.between(1, workload.clients);
    const slot = { op: `c${client}-a${i}`, client, atMicros, deadlineMicros: random.pick(DEADLINES_MICROS) };
    return drawAlarmOperation(random, slot, alarms, workload.nodes);
  });
  return { ...workload, alarms, operations: [...workload.operations, ...operations].sort((a, b) => a.atMicros - b.atMicros) };
}

/** A third of the workloads have one more client, which calls generated actors. Code that waits would hold up the bank on small nodes. */
export function withPrograms(random: Random, chaosMicros: Micros, workload: ClusterWorkload): ClusterWorkload {
  if (!random.chance(1, 3)) return workload;
  const client = workload.clients + 1;
  const operations = drawProgramOperations(random, {
    nodes: workload.nodes,
    clients: [client],
    chaosMicros,
    operations: random.between(PROGRAM_OPERATIONS.min, PROGRAM_OPERATIONS.max),
    features: {
      slow: 'never',
      hangs: 'never',
      timers: 'never',
      overruns: 'never',
      large: 'never',
      limits: 'never',
      bulk: 'never',
      finishing: 'always',
    },
  });
  return { ...workload, clients: client, operations: [...workload.operations, ...operations].sort((a, b) => a.atMicros - b.atMicros) };
}

/** Two clients change one ledger at the same moment, while it is being migrated. */
export function smallClusterWorkload(): SmallCase & { readonly workload: ClusterWorkload } {
  const deadlineMicros = 10 * SECOND;
  const operations: readonly ClusterOperation[] = [
    { op: 'c1-0', client: 1, atMicros: 0, deadlineMicros, kind: 'move', ledger: 'l1', from: 'a1', to: 'a2', amount: 10 },
    { op: 'c2-0', client: 2, atMicros: 0, deadlineMicros, kind: 'migrate', ledger: 'l1', to: 'n2' },
    { op: 'c2-1', client: 2, atMicros: 0, deadlineMicros, kind: 'move', ledger: 'l1', from: 'a2', to: 'a1', amount: OVERDRAFT.min },
  ];
  return {
    workload: { nodes: 3, clients: 2, ledgers: ['l1'], accounts: ['a1', 'a2'], agents: [], operations },
    chaosMicros: 2 * SECOND,
    readyMicros: 0,
    seed: 0,
  };
}
