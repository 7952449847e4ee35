/**
 * The seed writes the requests of clients to agents and sandboxes, and through them the agents' calls of tools and of their memory. The
 * reference model in `invariants/clients/requests/` judges every answer, and all that the language model and the tools get to see. In most seeds,
 * the nodes use the adapter for chat completions, and a strict provider judges that.
 */
import { ChatCompletions } from '../../src/chat/chat-completions.js';
import type { Platform, Random, Services } from '../../src/core/ports.js';
import type { Workload } from '../../src/core/run.js';
import type { Scenario } from '../../src/core/scenario.js';
import { SECOND } from '../../src/core/time.js';
import { agentGoals, goalsOf, loopGoals } from '../shared/builders/coverage-goals.js';
import { kelpieScenario } from '../shared/builders/kelpie-scenario.js';
import { allInvariantsExcept, type ClientContext, clientContext } from '../shared/builders/kelpie-system.js';
import { sandboxNode } from '../shared/builders/sandbox-scenario.js';
import { clientAttempt } from '../shared/requests/client-attempt.js';
import { CLIENTS, drawRequests, type RequestOperation, type Surface } from '../shared/requests/generate.js';
import { StrictProvider } from '../shared/requests/provider/strict-provider.js';
import { drawTraits, type ProviderTraits } from '../shared/requests/provider/traits.js';
import { performRequests, prepareRequests, type RequestContext, verifyRequests } from '../shared/requests/request-client.js';
import { withUnreliableTools } from '../shared/requests/unreliable-tools.js';
import { watchedRequests, watchedResponses } from '../shared/requests/watched-services.js';
import { AGENT_KNOBS, agentProgram } from '../shared/workloads/agent-program.js';

const SURFACE: Surface = { others: 'sandboxes', requests: [6, 16] };

/** Without a provider, the model speaks the plain protocol. */
type AgentWorkload = Workload & { readonly provider?: ProviderTraits };

export const drawProvider = (random: Random): Pick<AgentWorkload, 'provider'> =>
  random.chance(1, 6) ? {} : { provider: drawTraits(random) };

export function servicesOf(platform: Platform, { provider }: AgentWorkload): Services {
  const { tracer } = platform;
  const services = withUnreliableTools(platform);
  if (provider === undefined) return watchedRequests(watchedResponses(services, tracer), tracer);
  const server = watchedResponses(new StrictProvider({ ...platform, services }, provider), tracer);
  return watchedRequests(new ChatCompletions(server, { model: 'simulated', options: {} }), tracer);
}

function open(context: ClientContext): RequestContext & { perform(operation: RequestOperation): Promise<void> } {
  const { clock, tracer } = context.platform;
  const opened = { clock, tracer, others: SURFACE.others, attempt: clientAttempt(context) };
  return { ...opened, perform: (operation) => performRequests(opened, [operation]) };
}

const scenario = kelpieScenario<AgentWorkload, RequestOperation, ReturnType<typeof open>>({
  id: 'generated-agents',
  summary: 'Generated clients use agents, their memory and sandboxes, which must behave as the reference model says',
  invariants: allInvariantsExcept('conservation'),
  sometimes: {
    ...goalsOf(loopGoals, 'step of a message handed out again', 'message failed', 'tool called'),
    ...goalsOf(agentGoals, 'idempotency key found', 'idempotency key used for another request'),
  },
  // A fault of a sandbox gives a command another result.
  offers: ['network', 'disk', 'process', 'clock', 'schedule', 'database', 'service', 'cluster'],
  chaosMicros: [4 * SECOND, 8 * SECOND],
  knobs: {
    ...AGENT_KNOBS,
    idleMicros: { min: 100_000, max: 5 * SECOND, normal: SECOND },
    // Most steps that are under way are then handed over.
    'agents.drainMicros': { min: 0, max: 10 * SECOND, normal: 20_000 },
  },
  targetActor: 'agents:kept',
  program(platform, stage) {
    const agents = agentProgram(platform, stage);
    const sandboxes = sandboxNode(platform.node === 'n3' ? { max: 2, ready: 1 } : { max: 1 });
    return { actors: [...agents.actors, ...sandboxes.actors], services: [...agents.services, sandboxes] };
  },
  openClient: open,
  draw: (random, chaosMicros) => ({
    nodes: 3,
    clients: CLIENTS,
    ...drawProvider(random.fork('provider')),
    operations: drawRequests(random, chaosMicros, SURFACE),
  }),
  setUp: prepareRequests,
  verify: verifyRequests,
});

export const generatedAgents: Scenario = {
  ...scenario,
  aimsAt: ['service'],
  // A node writes each step to its journal just before it carries it out.
  mainFaults: { 'crash/kill-after-write': 2, 'crash/kill': 1, 'crash/graceful-stop': 3 },
  serve: (platform, stage) => scenario.serve({ ...platform, services: servicesOf(platform, stage.workload) }, stage),
  // `draw` made them.
  client: (platform, stage, operations) =>
    performRequests(open(clientContext(platform, stage.workload)), operations as readonly RequestOperation[]),
};
