/** The simulator's language model, tools and HTTP resource as one HTTP server, for nodes that run as in production. */
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { buffer } from 'node:stream/consumers';
import { plainRequest } from '../../invariants/clients/requests/conversation.js';
import type { RequestEventBody } from '../../invariants/clients/requests/request-events.js';
import { jsonIn } from '../../scenarios/shared/requests/watched-services.js';
import type { Platform } from '../../src/core/ports.js';
import { defaultPeers } from '../../src/sim/services/peers.js';

const SERVICES = ['model', 'tools', 'http'] as const;
const PORT = 8_080;

/** The field `services` of a node's configuration. */
export const servicesAt = (host: string): object =>
  Object.fromEntries(SERVICES.map((name) => [name, { baseUrl: `http://${host}:${PORT}/${name}` }]));

/** Serves `/SERVICE/OPERATION`, and reports the traffic to the reference model. */
export function serveServices({ tracer, random, clock }: Platform): void {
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
  createServer((request, response) => void serve(request, response)).listen(PORT);
}
