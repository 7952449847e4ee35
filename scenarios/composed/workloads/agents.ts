/** Two workloads of agents. In one, clients race for a few agents. In the other, a reference model predicts the response to each request. */
import { Attached } from '../../../src/core/attached.js';
import type { Hosts } from '../../../src/core/hosts.js';
import type { Platform, Services } from '../../../src/core/ports.js';
import type { Workload } from '../../../src/core/run.js';
import { servicesOf } from '../../agents/generated-agents.js';
import { aboutStep } from '../../shared/requests/watched-services.js';
import { clientAttempt } from '../../shared/requests/client-attempt.js';
import { drawRequests, type RequestOperation } from '../../shared/requests/generate.js';
import {
  performRequests,
  prepareRequests,
  readBackRequests,
  type RequestContext,
  type TargetMemory,
} from '../../shared/requests/request-client.js';
import { AgentClient, type AgentOperation } from '../../shared/workloads/agent-client.js';
import { drawAgentOperation } from '../../shared/workloads/cluster-workload.js';
import { numbered } from '../../shared/workloads/draw-operations.js';
import type { User, WorkloadPart } from '../parts.js';
import { drawInRounds, performInTime } from './moments.js';

const PERMANENT = numbered('g', 2);
const TEMPORARY = numbered('e', 2);
/** Sorts after the agents of the first workload, and before those of the second. */
const BETWEEN = 'h';

/** The agents of generated requests get a strict provider and unreliable tools, which the others do not expect. */
export function agentServices(platform: Platform, workload: Workload): Services {
  const watched = servicesOf(platform, workload);
  const racing = [...PERMANENT, ...TEMPORARY].map((agent) => `agents:${agent}`);
  return { call: (request) => (racing.includes(aboutStep(request).actor) ? platform.services : watched).call(request) };
}

const clientOf = ({ client, platform, history }: User): AgentClient =>
  new AgentClient(client, platform.clock, history, (agent) => agent < BETWEEN);

export const agents: WorkloadPart<AgentOperation> = {
  name: 'agents',
  kinds: ['agent'],
  draw: (random, sizes) =>
    drawInRounds(random, sizes, 5, (own, slot) =>
      drawAgentOperation(own, slot, PERMANENT.slice(0, sizes.actorsMax), TEMPORARY.slice(0, sizes.actorsMax)),
    ),
  async setUp(user) {
    await Promise.all(PERMANENT.map((agent) => clientOf(user).createUntilDone(agent)));
  },
  perform: (user, operations) => performInTime(user, operations, (operation) => clientOf(user).perform(operation)),
  async readBack(user) {
    const client = clientOf(user);
    const slot = { kind: 'agent', client: 0, atMicros: 0, deadlineMicros: 60_000_000, text: 'hello' } as const;
    await client.perform({ ...slot, op: user.history.nextName(), action: 'message', agent: PERMANENT[0] ?? '' });
    await Promise.all(PERMANENT.map((agent) => client.lookUntilAnswered(agent)));
  },
};

const memories = new Attached<Hosts, Map<string, TargetMemory>>();

function contextOf(user: User): RequestContext {
  const { platform, stage } = user;
  const memory = memories.get(stage.hosts) ?? new Map<string, TargetMemory>();
  memories.set(stage.hosts, memory);
  const send = clientAttempt(user);
  return {
    clock: platform.clock,
    tracer: platform.tracer,
    others: 'sandboxes',
    memory,
    attempt: (request) => send(request.action === 'list' ? { ...request, after: request.after ?? BETWEEN } : request),
  };
}

export const requests: WorkloadPart<RequestOperation> = {
  name: 'generated requests',
  kinds: ['create', 'update', 'delete', 'get', 'send', 'list', 'run', 'suspend', 'erase'],
  // A fault of a sandbox gives a command another result.
  withoutOffers: ['sandbox'],
  draw: (random, { rounds, workMicros }) => drawRequests(random, workMicros, { others: 'sandboxes', requests: [2 * rounds, 4 * rounds] }),
  setUp: (user) => prepareRequests(contextOf(user)),
  perform: (user, operations) => performRequests(contextOf(user), operations),
  readBack: (user) => readBackRequests(contextOf(user), user.history.nextName()),
};
