/**
 * The scenario of the program that users deploy: three unmodified `kelpie-node` processes with their HTTP API, TCP transport, files and
 * FoundationDB adapter. The generated clients of `generated-agents` drive them, and the same model, invariants and specs judge them.
 */
import { faults } from '../../faults/index.js';
import { requestEvents } from '../../invariants/clients/requests/request-events.js';
import { requestChecker, requestsFollowTheModel } from '../../invariants/clients/requests/requests-follow-the-model.js';
import { KELPIE_CONVERGENCE_MICROS, KELPIE_KNOBS } from '../../scenarios/shared/builders/kelpie-scenario.js';
import { allInvariantsExcept, KELPIE_TIMING, kelpieBudget } from '../../scenarios/shared/builders/kelpie-system.js';
import { drawMaintenance, isMaintenance, maintain } from '../../scenarios/shared/operators/maintenance.js';
import { CLIENTS, drawRequests, pausingMessage, type RequestOperation, type Surface } from '../../scenarios/shared/requests/generate.js';
import { performRequests, prepareRequests, type RequestContext, verifyRequests } from '../../scenarios/shared/requests/request-client.js';
import { AGENT_KNOBS } from '../../scenarios/shared/workloads/agent-program.js';
import type { Micros, Platform, Random } from '../../src/core/ports.js';
import type { Workload } from '../../src/core/run.js';
import type { Scenario } from '../../src/core/scenario.js';
import { SECOND } from '../../src/core/time.js';
import { statedChecks } from '../../src/simulation-api/checks.js';
import { httpAttempt } from './http-attempt.js';
import type * as Hosts from './simulated-hosts.js';
import { underNodeNames } from './replacements.js';

const SURFACE: Surface = { others: 'counters', requests: [10, 20] };
const NODES = 3;
const SERVICES_HOST = 'services';

/** Node's simulated modules take long to load, and no other scenario of Kelpie needs them. */
let loaded: typeof Hosts | undefined;

function hosts(): typeof Hosts {
  if (loaded === undefined) throw new Error("call prepareCase of 'kelpie-node' before you simulate it");
  return loaded;
}

const contextOf = ({ clock, tracer, random }: Platform): RequestContext => ({
  clock,
  tracer,
  others: SURFACE.others,
  attempt: httpAttempt(hosts().FRONTS, random),
});

const hasOperator = ({ operations }: Workload): boolean => operations.some(isMaintenance);

/** Half of the seeds have an operator instead of faults. An agent pauses when the operator begins, so that a timer is pending. */
function drawWorkload(random: Random, chaosMicros: Micros): Workload {
  const own = random.fork('maintenance');
  if (own.chance(1, 2)) return { nodes: NODES, clients: CLIENTS, operations: drawRequests(random, chaosMicros, SURFACE) };
  const client = CLIENTS + 1;
  const maintenance = drawMaintenance(own, { client, nodes: NODES, chaosMicros, kinds: 2, restartsMax: NODES });
  const requests = drawRequests(random, chaosMicros, { ...SURFACE, requests: [3, 8] });
  return { nodes: NODES, clients: client, operations: [pausingMessage(chaosMicros), ...requests, ...maintenance] };
}

export const kelpieNodeScenario: Scenario = {
  id: 'kelpie-node',
  summary: 'Generated clients use three unmodified kelpie-node processes over HTTP, which must behave as the reference model says',
  offers: ['network', 'connections', 'disk', 'process', 'resource', 'clock', 'schedule', 'database'],
  sendsDatagrams: false,
  invariants: [
    { ...requestsFollowTheModel, start: () => requestChecker(true) },
    ...allInvariantsExcept('requests-follow-the-model', 'conservation'),
    statedChecks,
  ],
  judgedAs: underNodeNames,
  events: requestEvents,
  parts: undefined,
  knobs: { ...KELPIE_KNOBS, ...AGENT_KNOBS },
  chaosMicros: [4 * SECOND, 8 * SECOND],
  ...KELPIE_TIMING,
  isFaultFree: hasOperator,
  // No other scenario has connections.
  aimsAt: ['connection'],
  mainFaults: {
    'crash/kill': 1,
    'crash/graceful-stop': 1,
    'network/dns-failure': 2,
    'network/lost-response': 1,
    'network/connection-reset': 1,
  },
  // These restart a node with settings that only simulated nodes read.
  withoutFaults: faults.filter(({ variant }) => variant !== undefined).map(({ id }) => id),
  // A client sends its requests in a row, and on the slowest network an agent takes most of a minute for one message.
  convergenceMicros: 2 * KELPIE_CONVERGENCE_MICROS,
  ambient: 'adopt',
  startsHosts: true,
  environment: {
    program: (...given) => hosts().environment.program(...given),
    attach: (process) => hosts().environment.attach(process),
  },
  async prepareCase() {
    loaded ??= await import('./simulated-hosts.js');
  },
  draw: drawWorkload,
  budget(workload, chaosMicros) {
    const budget = kelpieBudget(workload, chaosMicros);
    // A node does not start if its disk has lost its identity.
    return { ...budget, clients: [...(budget.clients ?? []), SERVICES_HOST], outside: [SERVICES_HOST], lyingDisksMax: 0 };
  },
  serve: () => Promise.reject(new Error('the setup starts the nodes')),
  async setUp(platform, stage) {
    // A late message would look like a slow node to the operator.
    if (hasOperator(stage.workload)) stage.evenOutNetwork();
    await hosts().startHosts(platform, stage, SERVICES_HOST);
    await prepareRequests(contextOf(platform));
  },
  client(platform, stage, operations) {
    if (operations.some(isMaintenance)) return maintain(platform, stage, operations.filter(isMaintenance), hosts().callCounter);
    return performRequests(contextOf(platform), operations as readonly RequestOperation[]); // `draw` made them
  },
  async verify(platform, stage) {
    await hosts().checkNodes(platform, stage, stage.withinBudget);
    await verifyRequests(contextOf(platform));
  },
};
