/**
 * Outcomes of requests, idempotency keys and the journal are kept for seconds instead of hours, and nodes or the database are away for longer.
 * What has expired must go, and a repeated request must still find what has not.
 *
 * No fault holds back messages or pauses a node: a copy of a request that arrives after its outcome has expired takes effect again.
 */
import type { Micros } from '../../src/core/ports.js';
import { AgentClient, type AgentOperation, MESSAGES } from '../shared/workloads/agent-client.js';
import { agentProgram } from '../shared/workloads/agent-program.js';
import { outageOf, seen } from '../shared/builders/coverage-goals.js';
import { drawOperations, evenMoments } from '../shared/workloads/draw-operations.js';
import { kelpieScenario } from '../shared/builders/kelpie-scenario.js';
import { allInvariantsExcept } from '../shared/builders/kelpie-system.js';
import { notebookActors } from '../shared/workloads/notebook-actors.js';
import { NotebookClient, type NotebookOperation } from '../shared/workloads/notebook-client.js';
import type { Scenario } from '../../src/core/scenario.js';
import { SECOND } from '../../src/core/time.js';
import { createAndDelete, measureLeftovers, sessionType } from '../shared/fitness/leftovers.js';

const KEPT = { min: 9 * SECOND, max: 12 * SECOND, normal: 10 * SECOND };
/** A client repeats a request within two deadlines and a pause, which is less than `KEPT`. */
const DEADLINE_MICROS: Micros = 2 * SECOND;
const PAUSE_MICROS_MAX: Micros = 3 * SECOND;
const BOOK = 'notebook:b1';
const AGENT = 'g1';

export const retention: Scenario = kelpieScenario({
  id: 'retention',
  summary: 'Outcomes, idempotency keys and the journal expire during the run, and outages last longer than they are kept',
  invariants: allInvariantsExcept('conservation'),
  sometimes: {
    'expired outcomes deleted': seen('commit.start', ({ epoch = 0 }) => epoch >= 2),
    'outcomes of an idle actor deleted': seen('outcomes.expire'),
    'keys of a deleted agent forgotten': seen('agent.forget'),
    'journal cleaned up': seen('wal.cleanup'),
    'node down for longer than outcomes are kept': outageOf(KEPT.max),
  },
  offers: ['process', 'clock', 'disk', 'database'],
  chaosMicros: [30 * SECOND, 40 * SECOND],
  knobs: { outcomeKeptMicros: KEPT, 'agents.keptMicros': KEPT, idleMicros: { min: 200_000, max: 10 * SECOND, normal: SECOND } },
  targetActor: BOOK,
  program(platform, stage) {
    const { actors, services } = agentProgram(platform, stage);
    return { actors: [...actors, sessionType, ...notebookActors(platform.clock)], services };
  },
  openClient(context, stage) {
    const agents = new AgentClient(context.client, context.platform.clock, context.history);
    const notes = new NotebookClient(context);
    const perform = (one: AgentOperation | NotebookOperation): Promise<void> =>
      one.kind === 'agent' ? agents.perform(one) : notes.perform(one);
    return { agents, notes, perform, context, stage };
  },
  draw(random, chaosMicros) {
    const moments = evenMoments(random.fork('sizes').between(12, 24), chaosMicros);
    const operations = drawOperations(random, 3, moments, (own, drawn): AgentOperation | NotebookOperation => {
      const slot = { ...drawn, deadlineMicros: DEADLINE_MICROS };
      if (own.chance(1, 2)) return { ...slot, kind: 'resend', book: BOOK, micros: own.int(PAUSE_MICROS_MAX) };
      const action = own.pick(['remember', 'message', 'create', 'delete'] as const);
      return { ...slot, kind: 'agent', action, agent: action === 'create' || action === 'delete' ? 'v1' : AGENT, text: own.pick(MESSAGES) };
    });
    // Its keys expire during the run, because nobody creates it again.
    const shortLived = (['create', 'delete'] as const).map(
      (action): AgentOperation => ({
        op: `c1-${action}`,
        client: 1,
        atMicros: 0,
        deadlineMicros: DEADLINE_MICROS,
        kind: 'agent',
        action,
        agent: 'v2',
        text: 'hello',
      }),
    );
    return { nodes: 3, clients: 3, operations: [...shortLived, ...operations] };
  },
  async setUp({ agents, context, stage }) {
    await agents.createUntilDone(AGENT);
    await createAndDelete(context, stage);
  },
  async verify({ agents, notes, context, stage }) {
    await Promise.all([agents.lookUntilAnswered(AGENT), notes.readUntilAnswered(BOOK)]);
    await measureLeftovers(context, stage);
  },
});
