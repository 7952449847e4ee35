/**
 * Three `kelpie-node` processes with their HTTP fronts, on simulated machines. Clients send each request under an idempotency key, and again
 * until it is answered, while nodes are killed and the network fails. Each request must take effect exactly once, and stay.
 */
import { createServer } from 'node:http';
import { type HostContext, type Sim, simulation } from 'kelpie-dst';
import { NODES, startNodes } from './simulated-nodes.js';

const CLIENTS = ['ann', 'ben'];
const COUNTERS = ['one', 'two'];
const REQUESTS = 8;
const HTTP_PORT = 8_080;
const TOKEN = 'a-token-for-simulated-nodes';
const PAUSE_MS = 2_000;
/** A node may be down or cut off for longer. The client then goes on to the next one. */
const ATTEMPT_MS = 15_000;

interface Answer {
  readonly status: number;
  readonly body: Readonly<Record<string, unknown>>;
}

/** Sends a request, and again to the next node as long as that may help. */
async function ask(host: HostContext, method: string, path: string, body?: unknown, key?: string): Promise<Answer> {
  const keyed = key === undefined ? {} : { 'idempotency-key': key };
  const headers = { authorization: `Bearer ${TOKEN}`, 'content-type': 'application/json', ...keyed };
  const sent = body === undefined ? {} : { body: JSON.stringify(body) };
  for (let turn = host.random.int(NODES.length); ; turn++) {
    const url = `http://${NODES[turn % NODES.length]}:${HTTP_PORT}${path}`;
    try {
      const response = await fetch(url, { method, headers, signal: AbortSignal.timeout(ATTEMPT_MS), ...sent });
      const answer = { status: response.status, body: (await response.json()) as Answer['body'] };
      if (answer.body['retriable'] !== true) return answer;
    } catch {
      // The node is down, or its answer was lost.
    }
    await host.sleep(500 + host.random.int(500));
  }
}

/** What has been answered as done. */
interface Done {
  /** Sum of the additions to each counter. */
  readonly added: Map<string, number>;
  /** Updates of each agent. */
  readonly updates: Map<string, number>;
  /** Messages to each agent. */
  readonly messages: Map<string, Answer['body'][]>;
}

const count = (counts: Map<string, number>, name: string): number => {
  const sum = (counts.get(name) ?? 0) + 1;
  counts.set(name, sum);
  return sum;
};

async function send(sim: Sim, host: HostContext, name: string, done: Done): Promise<void> {
  const created = await ask(host, 'POST', '/v1/agents', { id: name, name }, `${name}-create`);
  sim.assert(created.status === 201, `the agent of ${name} was not created: ${JSON.stringify(created)}`);
  for (let nth = 0; nth < REQUESTS; nth++) {
    const key = `${name}-${nth}`;
    const kind = host.random.pick(['add', 'update', 'message'] as const);
    if (kind === 'add') {
      const counter = host.random.pick(COUNTERS);
      const answer = await ask(host, 'POST', `/v1/actors/counter/${counter}/add`, 1, key);
      sim.assert(answer.status === 200, `an addition to ${counter} was not done: ${JSON.stringify(answer)}`);
      count(done.added, counter);
    } else if (kind === 'update') {
      const { status, body } = await ask(host, 'PATCH', `/v1/agents/${name}`, { system: `prompt ${nth}` }, key);
      const expected = 1 + count(done.updates, name);
      const seen = `an update of ${name} got status ${status}: ${JSON.stringify(body)}; version ${expected} was expected`;
      sim.assert(status === 200 && body['version'] === expected, seen);
    } else {
      const { status, body } = await ask(host, 'POST', `/v1/agents/${name}/messages`, { text: `hello ${nth}` }, key);
      sim.assert(status === 200 || status === 202, `a message to ${name} got status ${status}: ${JSON.stringify(body)}`);
      done.messages.set(name, [...(done.messages.get(name) ?? []), body]);
    }
    await host.sleep(host.random.int(PAUSE_MS));
  }
}

async function check(sim: Sim, host: HostContext, { added, updates, messages }: Done): Promise<void> {
  for (const [counter, sum] of added) {
    const { body } = await ask(host, 'POST', `/v1/actors/counter/${counter}/get`);
    sim.assert(body['result'] === sum, `${sum} additions to ${counter} were acknowledged; it is ${JSON.stringify(body)}`);
  }
  for (const [agent, sum] of updates) {
    const { body } = await ask(host, 'GET', `/v1/agents/${agent}`);
    sim.assert(body['version'] === 1 + sum, `${sum} updates of ${agent} were acknowledged; it is ${JSON.stringify(body)}`);
  }
  for (const [agent, answered] of messages) {
    for (const [index, before] of answered.entries()) {
      const { status, body } = await ask(host, 'GET', `/v1/agents/${agent}/messages/${index + 1}`);
      const isSame = before['status'] === 'accepted' || (body['status'] === before['status'] && body['answer'] === before['answer']);
      const seen = `message ${index + 1} of ${agent} had the response ${JSON.stringify(before)}; later it is ${status}: ${JSON.stringify(body)}`;
      sim.assert(status === 200 && before['message'] === index + 1 && isSame, seen);
    }
    const { status } = await ask(host, 'GET', `/v1/agents/${agent}/messages/${answered.length + 1}`);
    sim.assert(status === 404, `${answered.length} messages were sent to ${agent}, and it has more`);
  }
  const { body: cluster } = await ask(host, 'GET', '/v1/cluster');
  sim.assert(NODES.includes(String(cluster['answeredBy'])), `the view of the cluster is ${JSON.stringify(cluster)}`);
}

export default simulation(
  'the HTTP front of kelpie nodes',
  { faults: ['crash/kill', 'crash/graceful-stop', 'network/partition', 'network/loss', 'network/delay'], timeoutMs: 3_600_000 },
  async (sim) => {
    sim.host('model', () => {
      const answer = JSON.stringify({ type: 'text', text: 'hello' });
      createServer((_, response) => response.writeHead(200, { 'content-type': 'application/json' }).end(answer)).listen(HTTP_PORT);
    });
    await startNodes(sim, {
      settings: {
        services: { model: { baseUrl: `http://model:${HTTP_PORT}` } },
        http: { host: '0.0.0.0', port: HTTP_PORT, tokenFromEnvironment: 'KELPIE_TOKEN' },
      },
      env: { KELPIE_TOKEN: TOKEN },
    });
    const done: Done = { added: new Map(), updates: new Map(), messages: new Map() };
    await Promise.all(CLIENTS.map((name) => sim.host(name, (host) => send(sim, host, name, done)).finished));
    await sim.host('reader', (host) => check(sim, host, done)).finished;
  },
);
