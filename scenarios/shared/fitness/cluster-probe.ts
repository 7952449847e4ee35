/** Measures a whole cluster: concurrent reads and writes through every node, with and without keys, and a message to an agent. */
import { ALL_SUCCEED } from '../../../src/checkers/fitness/comparison.js';
import { Probe, type ProbeDesign, Tally } from '../../../src/checkers/fitness/probe.js';
import { Attached } from '../../../src/core/attached.js';
import type { Hosts } from '../../../src/core/hosts.js';
import type { Figures } from '../../../src/core/measurement.js';
import type { Database, Micros, NodeId } from '../../../src/core/ports.js';
import type { Stage } from '../../../src/core/scenario.js';
import { SECOND } from '../../../src/core/time.js';
import { REAL_CAPACITIES } from '../../../src/kelpie/settings/capacities.js';
import { capacitiesOf } from '../builders/capacity-knobs.js';
import type { ClientContext } from '../builders/kelpie-system.js';
import { AgentClient } from '../workloads/agent-client.js';
import { numbered } from '../workloads/draw-operations.js';
import { LONG_DEADLINE_MICROS } from '../workloads/history.js';
import { callMeter, type MeterCall } from './meter.js';

const METERS = numbered('m', 12);
const AGENT = 'measured';
/** Calls that wait for each other show only if they take some time. */
const WORK_MICROS: Micros = 100_000;
/** Nodes with less room for actors or calls reject a part of each round. */
const ROOM_MIN = 50;

/** The margin of transactions is for the periodic ones that happen to fall into a round. */
const CALLS: ProbeDesign = {
  name: 'a round of calls',
  roundsBefore: 1,
  margins: { micros: 20_000, transactions: 10, ...ALL_SUCCEED },
  recoveryMicros: 10 * SECOND,
};
/** The simulated model mostly takes up to 0.3 s, and the client polls for the end. */
const MESSAGE: ProbeDesign = { name: 'a message to an agent', roundsBefore: 1, margins: { micros: SECOND }, recoveryMicros: 40 * SECOND };

const probes = new Attached<Hosts, ClusterProbe>();

/** The probe of a run whose workload asks for one. */
export function clusterProbe(stage: Stage): ClusterProbe | undefined {
  const { capacity = ROOM_MIN, mailbox = ROOM_MIN } = stage.knobs;
  if (probes.get(stage.hosts) === undefined && stage.workload['isMeasured'] === true && Math.min(capacity, mailbox) >= ROOM_MIN)
    probes.set(stage.hosts, new ClusterProbe(stage));
  return probes.get(stage.hosts);
}

class ClusterProbe {
  readonly #calls: Probe;
  readonly #message: Probe;
  /** A node that has forgotten a sender treats every call as a repeat for an hour, which costs transactions. */
  readonly #mayForget: boolean;
  #transactions = 0;
  #requests = 0;

  constructor(stage: Stage) {
    this.#mayForget = capacitiesOf(stage.knobs).forgottenSenders < REAL_CAPACITIES.forgottenSenders;
    this.#calls = new Probe(CALLS, stage);
    this.#message = new Probe(MESSAGE, stage);
  }

  /** For the nodes. */
  counting(database: Database): Database {
    return {
      transaction: (options) => {
        this.#transactions += 1;
        return database.transaction(options);
      },
      close: () => database.close(),
    };
  }

  async measureBefore(context: ClientContext, nodes: readonly NodeId[]): Promise<void> {
    await this.#calls.measureBefore(
      () => this.#round(context, nodes),
      () => this.#activate(context, nodes),
    );
    await this.#message.measureBefore(
      () => this.#send(context),
      () => agentClient(context).createUntilDone(AGENT),
    );
  }

  async measureAgain(context: ClientContext, nodes: readonly NodeId[]): Promise<void> {
    await this.#activate(context, nodes);
    await this.#calls.measureAgain(context.platform, () => this.#round(context, nodes));
    await this.#message.measureAgain(context.platform, () => this.#send(context));
  }

  /** Other invariants bound how long the actors of a lost node take to come back. */
  async #activate(context: ClientContext, nodes: readonly NodeId[]): Promise<void> {
    const unused = new Tally(context.platform.clock);
    await Promise.all(targets(nodes).map((target) => callMeter(context, unused, { ...target, operation: 'get' })));
  }

  async #round(context: ClientContext, nodes: readonly NodeId[]): Promise<Figures> {
    const tally = new Tally(context.platform.clock);
    const transactionsBefore = this.#transactions;
    await Promise.all(
      targets(nodes).map(async (target, at) => {
        await callMeter(context, tally, { ...target, operation: 'add', workMicros: WORK_MICROS, requestId: `measure-${++this.#requests}` });
        await callMeter(context, tally, { ...target, operation: at % 2 === 0 ? 'add' : 'get' });
      }),
    );
    const transactions = this.#transactions - transactionsBefore;
    return { ...tally.figures(), micros: tally.longestMicros, ...(!this.#mayForget && { transactions }) };
  }

  async #send(context: ClientContext): Promise<Figures> {
    const { clock } = context.platform;
    const startMicros = clock.monotonicMicros();
    const slot = { op: context.history.nextName(), client: 0, atMicros: 0, deadlineMicros: LONG_DEADLINE_MICROS };
    await agentClient(context).perform({ ...slot, kind: 'agent', action: 'message', agent: AGENT, text: 'hello' });
    return { micros: clock.monotonicMicros() - startMicros };
  }
}

const agentClient = ({ client, platform, history }: ClientContext): AgentClient => new AgentClient(client, platform.clock, history);

const targets = (nodes: readonly NodeId[]): readonly Omit<MeterCall, 'operation'>[] =>
  METERS.map((id, at) => ({ id, node: nodes[at % nodes.length] ?? '', deadlineMicros: LONG_DEADLINE_MICROS }));
