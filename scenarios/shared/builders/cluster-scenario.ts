/** What the scenarios of a whole cluster share: its settings, what its nodes run, and its users. */
import { invariants } from '../../../invariants/index.js';
import { auditDatabase } from '../audit/audit.js';
import { BUGGIFY_POINTS } from '../../../src/kelpie/buggify.js';
import { PLACEMENT_STRATEGIES } from '../../../src/kelpie/settings/config.js';
import { Membership } from '../../../src/kelpie/membership/membership.js';
import { Migrations } from '../../../src/kelpie/migration/migrations.js';
import { Reminders } from '../../../src/kelpie/reminders/reminders.js';
import type { Micros, Platform } from '../../../src/core/ports.js';
import { AgentClient } from '../workloads/agent-client.js';
import { AGENT_KNOBS, agentProgram } from '../workloads/agent-program.js';
import { alarmType } from '../workloads/alarm-actor.js';
import { AlarmClient } from '../workloads/alarm-client.js';
import { bankActors } from '../workloads/bank.js';
import { BankClient } from '../workloads/bank-client.js';
import { ClusterConvergence } from './cluster-convergence.js';
import { type ClusterOperation, type ClusterWorkload, drawClusterWorkload, migrateLedger } from '../workloads/cluster-workload.js';
import {
  type ClientContext,
  type KelpieKnobs,
  KELPIE_TIMING,
  KELPIE_VARIANTS,
  kelpieBudget,
  kelpieTopicOf,
  clientContext,
  performOnSchedule,
  serveWatched,
  VERIFY_SERIES,
} from './kelpie-system.js';
import { KELPIE_MEANS } from './kelpie-means.js';
import { auditMemory } from './node-memory.js';
import { isProgramOperation, type ProgramOperation } from '../programs/operations.js';
import { replaceOrdinaryInputs } from '../programs/plain-inputs.js';
import { ownProgram, programActors, programOperator } from '../programs/program-actors.js';
import { ProgramClient } from '../programs/program-client.js';
import { SandboxClient } from '../workloads/sandbox-client.js';
import { sandboxNode } from './sandbox-scenario.js';
import { type Scenario, type Stage, serverIds } from '../../../src/core/scenario.js';
import { SECOND } from '../../../src/core/time.js';
import { clusterProbe } from '../fitness/cluster-probe.js';
import { measureCrowd } from '../fitness/crowd.js';
import { meterType } from '../fitness/meter.js';
import { nodesInService } from '../operators/fleet.js';
import { CAPACITY_KNOBS } from './capacity-knobs.js';

const OPENING = 100;
/** With the longest settings below, a node waits 90 s for a migration whose source has died. */
const AUDIT_MICROS: Micros = 110 * SECOND;
/** Mostly short. In the longest runs leases expire and nodes fail and return several times. */
const CHAOS_MICROS: readonly Micros[] = [4, 4, 4, 4, 8, 8, 8, 8, 16, 32].map((seconds) => seconds * SECOND);
/**
 * Every combination is valid: `leaseRenewMicros` is below the shortest lease minus the longest grace period and skew. Every combination
 * makes progress on the slowest drawn network, where a message takes 100 ms one way and a transaction most of a second.
 */
const KNOBS = {
  ...AGENT_KNOBS,
  ...CAPACITY_KNOBS,
  capacity: { min: 12, max: 1_000, normal: 1_000 },
  placement: { min: 0, max: PLACEMENT_STRATEGIES.length - 1, normal: 0 },
  leaseMicros: { min: 5 * SECOND, max: 15 * SECOND, normal: 6 * SECOND },
  leaseRenewMicros: { min: 300_000, max: SECOND, normal: SECOND },
  leaseGraceMicros: { min: 200_000, max: SECOND, normal: 500_000 },
  leaseSkewMicros: { min: 200_000, max: 900_000, normal: 300_000 },
  invocationMicros: { min: 10 * SECOND, max: 30 * SECOND, normal: 20 * SECOND },
  idleMicros: { min: 50_000, max: 60 * SECOND, normal: 10 * SECOND },
  pendingPerActor: { min: 1, max: 1_000, normal: 100 },
  mailbox: { min: 2, max: 10_000, normal: 1_000 },
  forwardMicros: { min: 2 * SECOND, max: 5 * SECOND, normal: 3 * SECOND },
  hops: { min: 1, max: 3, normal: 3 },
  callsInFlight: { min: 1, max: 10, normal: 10 },
  drainMicros: { min: 0, max: 10 * SECOND, normal: 3 * SECOND },
  storeMicros: { min: 3 * SECOND, max: 5 * SECOND, normal: 5 * SECOND },
  nodeListMicros: { min: 0, max: 5 * SECOND, normal: 2 * SECOND },
  suspectMicros: { min: 0, max: 10 * SECOND, normal: 3 * SECOND },
  heartbeatMicros: { min: 300_000, max: SECOND, normal: SECOND },
  heartbeatsMissedSuspect: { min: 1, max: 2, normal: 2 },
  heartbeatsMissedFailed: { min: 3, max: 5, normal: 5 },
  migrationCooldownMicros: { min: 0, max: 10 * SECOND, normal: SECOND },
  migrationStepMicros: { min: 2 * SECOND, max: 5 * SECOND, normal: 3 * SECOND },
} satisfies KelpieKnobs;

export const CLUSTER: Omit<Scenario, 'id' | 'summary'> = {
  offers: ['network', 'disk', 'process', 'clock', 'schedule', 'database', 'service', 'resource', 'cluster', 'membership'],
  invariants,
  means: KELPIE_MEANS,
  knobs: KNOBS,
  buggify: BUGGIFY_POINTS,
  variants: KELPIE_VARIANTS,
  parts: undefined,
  convergenceMicros: 180 * SECOND,
  chaosMicros: CHAOS_MICROS,
  ...KELPIE_TIMING,
  draw: drawClusterWorkload,

  topicOf: kelpieTopicOf,
  budget: kelpieBudget,

  serve(given, stage) {
    const platform = { ...given, database: clusterProbe(stage)?.counting(given.database) ?? given.database };
    const agents = agentProgram(platform, stage);
    const { alarms = [], boxes } = workloadOf(stage);
    const sandboxes = boxes === undefined ? [] : [sandboxNode({ max: 2, ready: 0 })];
    const hasPrograms = programsOf(stage).length > 0;
    const generated = hasPrograms ? programActors(platform, stage.hosts) : [];
    return serveWatched(platform, stage, {
      ...(hasPrograms && { inputScope: replaceOrdinaryInputs() }),
      actors: [
        ...bankActors,
        alarmType,
        meterType(platform.clock),
        ...agents.actors,
        ...sandboxes.flatMap(({ actors }) => actors),
        ...generated,
      ],
      services: [
        new Membership({ seeds: serverIds(stage.workload) }),
        new Migrations(),
        ...(alarms.length > 0 || hasPrograms ? [new Reminders()] : []),
        ...(hasPrograms ? [ownProgram(stage.hosts), programOperator()] : []),
        ...agents.services,
        ...sandboxes,
      ],
    });
  },

  async setUp(platform, stage) {
    const { ledgers, accounts, agents, boxes = [] } = workloadOf(stage);
    const user = new User(platform, stage);
    const opening = Object.fromEntries(accounts.map((account) => [account, OPENING]));
    await Promise.all([
      ...ledgers.map((name) => user.bank.open(name, opening)),
      ...agents.map((name) => user.agents.createUntilDone(name)),
      ...boxes.map((name) => user.boxes.begin(name, 0)),
    ]);
    await clusterProbe(stage)?.measureBefore(user.context, nodesInService(stage));
  },

  client(platform, stage, operations) {
    const user = new User(platform, stage);
    const { lateMicrosMax } = workloadOf(stage);
    // `draw` made the operations of every case; shrinking only removes some.
    return performOnSchedule(platform, operations as readonly ClusterOperation[], (operation) => user.perform(operation), lateMicrosMax);
  },

  async verify(platform, stage) {
    const { ledgers, accounts, agents, alarms = [], boxes } = workloadOf(stage);
    const user = new User(platform, stage, VERIFY_SERIES);
    const programs = programsOf(stage);
    await Promise.all([
      user.agents.probe(agents[0]),
      ...ledgers.map((name) => user.bank.finishTransfers(name)),
      ...alarms.map((name) => user.alarms.waitUntilSilent(name)),
      ...(boxes === undefined ? [] : [user.boxes.finish(boxes)]),
      ...(programs.length === 0 ? [] : [user.programs.finish(programs)]),
    ]);
    await clusterProbe(stage)?.measureAgain(user.context, nodesInService(stage));
    if (workloadOf(stage).hasCrowd === true) await measureCrowd(user.context, stage);
    await user.bank.probe(ledgers, accounts);
    // Read all ledgers again: money may have moved between them during `finishTransfers`.
    for (const name of ledgers) await user.bank.auditUntilAnswered(name);
    for (const name of agents) await user.agents.lookUntilAnswered(name);
    await Promise.all([auditDatabase(platform), auditMemory(platform.clock, stage.hosts, AUDIT_MICROS)]);
  },

  convergence: () => new ClusterConvergence('ledger:l1'),
};

const workloadOf = (stage: Stage): ClusterWorkload => stage.workload as ClusterWorkload; // `draw` made it

const programsOf = ({ workload }: Stage): readonly ProgramOperation[] => workload.operations.filter(isProgramOperation);

/** A client that uses the bank, the agents and reminders, and migrates ledgers as an operator. */
class User {
  readonly context: ClientContext;
  readonly bank: BankClient;
  readonly agents: AgentClient;
  readonly alarms: AlarmClient;
  readonly boxes: SandboxClient;
  readonly programs: ProgramClient;

  constructor(platform: Platform, stage: Stage, series = '') {
    const context = clientContext(platform, stage.workload, { series, nodes: () => nodesInService(stage) });
    this.context = context;
    const { client, history } = context;
    this.alarms = new AlarmClient(context);
    this.boxes = new SandboxClient(context);
    this.programs = new ProgramClient(context, stage.hosts);
    this.bank = new BankClient(client, history);
    this.agents = new AgentClient(client, platform.clock, history);
  }

  async perform(operation: ClusterOperation): Promise<void> {
    if (isProgramOperation(operation)) return this.programs.perform(operation);
    if (operation.kind === 'agent') return this.agents.perform(operation);
    if (operation.kind === 'alarm') return this.alarms.perform(operation);
    if (operation.kind === 'append' || operation.kind === 'teleport') return this.boxes.perform(operation);
    return operation.kind === 'migrate' ? migrateLedger(this.context, operation) : this.bank.perform(operation);
  }
}
