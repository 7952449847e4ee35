/**
 * Three `kelpie-node` processes with their HTTP fronts, on simulated machines and under all faults. The generated clients of `generated-agents`
 * drive them, and the same reference model judges their answers and all that they send to their model and tools.
 */
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { buffer } from 'node:stream/consumers';
import { type HostContext, simulation } from 'kelpie-dst';
import { plainRequest } from '../../invariants/requests/conversation.js';
import type { RequestEventBody } from '../../invariants/requests/request-events.js';
import { requestChecker, requestsFollowTheModel } from '../../invariants/requests/requests-follow-the-model.js';
import { drawRequests, type Surface } from '../../scenarios/requests/generate.js';
import { performRequests, prepareRequests, type RequestContext, verifyRequests } from '../../scenarios/requests/request-client.js';
import { jsonIn } from '../../scenarios/requests/watched-services.js';
import { SECOND } from '../../src/core/time.js';
import { defaultPeers } from '../../src/sim/services/peers.js';
import { httpAttempt } from './http-attempt.js';
import { NODES, startNodes } from './simulated-nodes.js';

const HTTP_PORT = 8_080;
const FRONTS = { origins: NODES.map((node) => `http://${node}:${HTTP_PORT}`), token: 'a-token-for-simulated-nodes' };
const SURFACE: Surface = { others: 'counters', requests: [10, 20] };
const WORK_MICROS = 15 * SECOND;
const SERVICES = ['model', 'tools', 'http'] as const;

/** Serves the simulator's model, tools and HTTP resource under `/SERVICE/OPERATION`, and reports their traffic. */
function serveServices({ tracer, random, clock }: HostContext): void {
  const peers = defaultPeers();
  const serve = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const [, name, operation = ''] = (request.url ?? '').split('/');
    const service = SERVICES.find((one) => one === name);
    const body = await buffer(request).catch(() => undefined);
    if (service === undefined || body === undefined) return void response.destroy();
    const step = String(request.headers['idempotency-key']);
    const about = { actor: `agents:${step.split('/')[0]}`, step };
    tracer.emit({ type: 'outside.request', ...about, service, operation, body: plainRequest(jsonIn(body)) } satisfies RequestEventBody);
    const answer = peers[service].handle({ operation, body, headers: { 'idempotency-key': step } }, random);
    tracer.emit({
      type: 'outside.response',
      ...about,
      outcome: `status-${answer.status}`,
      body: jsonIn(answer.body),
    } satisfies RequestEventBody);
    await clock.sleep(peers[service].latencyMicros(random));
    response.writeHead(answer.status, answer.headers).end(answer.body);
  };
  createServer((request, response) => void serve(request, response)).listen(HTTP_PORT);
}

const contextOf = ({ clock, tracer, random }: HostContext): RequestContext => ({
  clock,
  tracer,
  others: SURFACE.others,
  attempt: httpAttempt(FRONTS, random),
});

export default simulation(
  'the HTTP front of kelpie nodes',
  { faults: 'swarm', invariants: [{ ...requestsFollowTheModel, start: () => requestChecker(false) }], timeoutMs: 3_600_000 },
  async (sim) => {
    sim.host('services', serveServices);
    await startNodes(sim, {
      settings: {
        services: Object.fromEntries(SERVICES.map((name) => [name, { baseUrl: `http://services:${HTTP_PORT}/${name}` }])),
        http: { host: '0.0.0.0', port: HTTP_PORT, tokenFromEnvironment: 'KELPIE_TOKEN' },
      },
      env: { KELPIE_TOKEN: FRONTS.token },
    });
    await sim.host('client', async (host) => {
      const context = contextOf(host);
      await prepareRequests(context);
      await performRequests(context, drawRequests(host.random.fork('requests'), WORK_MICROS, SURFACE));
      await verifyRequests(context);
    }).finished;
  },
);
