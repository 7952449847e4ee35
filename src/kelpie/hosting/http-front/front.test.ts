/** The HTTP front of a real node, as its users see it. */
import { request as httpRequest } from 'node:http';
import https from 'node:https';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { type HttpPeers, openHttpPeers } from '../../../../scenarios/deployed/fixtures/http-peers.js';
import { freePort } from '../../../fixtures/free-ports.js';
import { newAuthority } from '../../../real/fixtures/certificates.js';
import { defineActor, KelpieError, type NodeOptions, type RunningNode, startNode } from '../../../../runner/entries/kelpie.js';

const TOKEN = 'the-token-of-this-test';

/** Ends the operation `hold` of an actor. */
const releases = new Map<string, () => void>();

const Lab = defineActor({
  name: 'lab',
  state: () => ({ sum: 0 }),
  operations: {
    echo: (_, value: string) => value,
    add: (ctx, amount: number) => (ctx.state.sum += amount),
    async hold(ctx) {
      await new Promise<void>((resolve) => void releases.set(ctx.self.id, resolve));
      return (ctx.state.sum += 100);
    },
    unstorable: (ctx) => ctx.record('mail', () => null).then(() => Symbol('result') as never),
    fail(_, code?: 'invalid-argument') {
      throw code === undefined ? new Error('broken') : new KelpieError(code, 'that is wrong');
    },
  },
});

let folder: string;
let peers: HttpPeers;
/** Without a token. */
let open: RunningNode;
let openUrl: string;
/** With a token and narrow limits, and alone in its cluster. */
let closed: RunningNode;
let closedUrl: string;

type Http = NonNullable<NodeOptions['http']>;

const optionsOf = async (name: string, http: Partial<Http>): Promise<NodeOptions> => ({
  node: name,
  listen: { host: '127.0.0.1', port: await freePort() },
  dataDirectory: join(folder, name),
  database: { kind: 'embedded', directory: join(folder, `${name}-store`) },
  services: peers.services,
  actors: [Lab],
  log: { level: 'silent' },
  http: { port: await freePort(), ...http },
});

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'kelpie-http-'));
  peers = await openHttpPeers();
  await writeFile(join(folder, 'token'), `${TOKEN}\n`);
  const first = await optionsOf('n1', {});
  const second = await optionsOf('n2', { host: '0.0.0.0', tokenFile: join(folder, 'token'), openRequestsMax: 2, bodyBytesMax: 1_000 });
  [open, closed] = await Promise.all([startNode(first), startNode(second)]);
  openUrl = `http://127.0.0.1:${first.http?.port}`;
  closedUrl = `http://127.0.0.1:${second.http?.port}`;
});

afterAll(async () => {
  await Promise.all([open.stop(), closed.stop()]);
  await peers.close();
  await rm(folder, { recursive: true });
});

interface Answer {
  readonly status: number;
  readonly headers: Headers;
  readonly body: unknown;
}

async function ask(method: string, path: string, body?: unknown, headers: Readonly<Record<string, string>> = {}): Promise<Answer> {
  const sent = body === undefined ? {} : { body: JSON.stringify(body) };
  const type = body === undefined ? {} : { 'content-type': 'application/json' };
  const response = await fetch(openUrl + path, { method, headers: { ...type, ...headers }, ...sent });
  return { status: response.status, headers: response.headers, body: await response.json() };
}

const seen = ({ status, body }: Answer): unknown => [status, body];
const refused = ({ status, body }: Answer): unknown => {
  const { code, message, retriable, unsure, ...rest } = body as Readonly<Record<string, unknown>>;
  expect([typeof message, typeof retriable, typeof unsure, rest], 'every error has the same shape').toEqual([
    'string',
    'boolean',
    'boolean',
    {},
  ]);
  return [status, code];
};

describe('agents over HTTP', () => {
  test('are created, read, changed, listed in pages and deleted', async () => {
    const created = await ask('POST', '/v1/agents', { id: 'ann', name: 'Ann', blocks: [{ label: 'human', text: 'Bob' }] });
    expect(created).toMatchObject({ status: 201, body: { id: 'ann', version: 1 } });
    expect(created.headers.get('location')).toBe('/v1/agents/ann');
    expect(seen(await ask('PATCH', '/v1/agents/ann', { system: 'Be kind.' }))).toMatchObject([200, { version: 2 }]);
    expect(seen(await ask('PUT', '/v1/agents/ann/blocks/a%2Fb', { text: 'x' }))).toMatchObject([200, { version: 3 }]);
    expect(seen(await ask('GET', '/v1/agents/ann/blocks/a%2Fb'))).toEqual([200, { label: 'a/b', text: 'x' }]);
    expect(seen(await ask('DELETE', '/v1/agents/ann/blocks/human'))).toMatchObject([200, { version: 4 }]);
    const view = { id: 'ann', name: 'Ann', system: 'Be kind.', blocks: [{ label: 'a/b', text: 'x' }], pending: 0 };
    expect(seen(await ask('GET', '/v1/agents/ann'))).toMatchObject([200, view]);
    expect(seen(await ask('GET', '/v1/agents/ann/blocks'))).toEqual([200, { blocks: view.blocks }]);

    await ask('POST', '/v1/agents', { id: 'ben', name: 'Ben' });
    expect(seen(await ask('GET', '/v1/agents?limit=1'))).toEqual([200, { agents: ['ann'], after: 'ann' }]);
    expect(seen(await ask('GET', '/v1/agents?limit=1&after=ann'))).toEqual([200, { agents: ['ben'], after: null }]);
    for (const agent of ['ann', 'ben']) expect((await ask('DELETE', `/v1/agents/${agent}`)).status).toBe(200);
    expect(refused(await ask('GET', '/v1/agents/ann'))).toEqual([404, 'not-found']);
    expect(refused(await ask('GET', '/v1/agents/ann/blocks/x'))).toEqual([404, 'not-found']);
  });

  test('take back what GET returned, but not under another name', async () => {
    const [agent, block] = ['/v1/agents/eve', '/v1/agents/eve/blocks/human'];
    await ask('POST', '/v1/agents', { id: 'eve', name: 'Eve', tools: [{ name: 't' }], blocks: [{ label: 'human', text: 'Bob' }] });
    const [view, read] = [(await ask('GET', agent)).body as object, (await ask('GET', block)).body as object];
    expect((await ask('PATCH', agent, { ...view, name: 'Eva' })).status).toBe(200);
    expect((await ask('PUT', block, { ...read, text: 'Rob' })).status).toBe(200);
    expect(refused(await ask('PATCH', agent, { ...view, id: 'eva' }))).toEqual([400, 'invalid-argument']);
    expect(refused(await ask('PUT', block, { ...read, label: 'user' }))).toEqual([400, 'invalid-argument']);
    expect((await ask('GET', agent)).body).toEqual({ ...view, version: 3, name: 'Eva', blocks: [{ label: 'human', text: 'Rob' }] });
    expect((await ask('POST', '/v1/agents', { ...view, id: 'eva' })).status).toBe(201);
  });

  test('take a request under an idempotency key once, also the creation of an agent without an id', async () => {
    const key = { 'idempotency-key': '"8e03978e-40d5"' };
    const first = await ask('POST', '/v1/agents', { name: 'New' }, key);
    expect(first.status).toBe(201);
    expect(seen(await ask('POST', '/v1/agents', { name: 'New' }, key))).toEqual([201, first.body]);
    expect(refused(await ask('POST', '/v1/agents', { name: 'Other' }, key))).toEqual([422, 'idempotency-mismatch']);
    expect((await ask('POST', '/v1/agents', { name: 'New' })).body).not.toEqual(first.body);
  });

  test('refuse wrong bodies, and name the field', async () => {
    expect(refused(await ask('POST', '/v1/agents', { id: 'x', nam: 'X' }))).toEqual([400, 'invalid-argument']);
    expect((await ask('POST', '/v1/agents', { id: 'x', nam: 'X' })).body).toMatchObject({
      message: expect.stringContaining('no field nam'),
    });
    expect((await ask('POST', '/v1/agents', { id: 'x' })).body).toMatchObject({
      message: expect.stringContaining('name must be a string'),
    });
    expect(refused(await ask('POST', '/v1/agents', { id: 'a b', name: 'X' }))).toEqual([400, 'invalid-argument']);
    expect(refused(await ask('GET', '/v1/agents?limit=many'))).toEqual([400, 'invalid-argument']);
    expect(refused(await ask('GET', '/v1/nothing'))).toEqual([404, 'not-found']);
  });
});

describe('messages over HTTP', () => {
  const script = 'use echo {"i":1}';
  beforeAll(async () => {
    await ask('POST', '/v1/agents', { id: 'mia', name: 'Mia', tools: [{ name: 'echo', repeatable: true }] });
  });

  test('are answered, and can be read later', async () => {
    const answered = await ask('POST', '/v1/agents/mia/messages', { text: 'hello' }, { 'idempotency-key': 'm1' });
    expect(seen(answered)).toMatchObject([200, { status: 'done', answer: 'You said: hello' }]);
    expect(seen(await ask('POST', '/v1/agents/mia/messages', { text: 'hello' }, { 'idempotency-key': 'm1' }))).toEqual(seen(answered));
    expect(refused(await ask('POST', '/v1/agents/mia/messages', { text: 'bye' }, { 'idempotency-key': 'm1' }))).toEqual([
      422,
      'idempotency-mismatch',
    ]);
    const { message } = answered.body as { readonly message: number };
    expect(seen(await ask('GET', `/v1/agents/mia/messages/${message}`))).toMatchObject([
      200,
      { answer: 'You said: hello', turns: [{ role: 'assistant' }] },
    ]);
    expect(refused(await ask('GET', '/v1/agents/mia/messages/999'))).toEqual([404, 'not-found']);
  });

  test('need not be waited for', async () => {
    const accepted = await ask('POST', '/v1/agents/mia/messages', { text: script }, { prefer: 'respond-async' });
    expect(seen(accepted)).toMatchObject([202, { status: 'accepted', answer: null }]);
    const location = accepted.headers.get('location') ?? '';
    await expect.poll(async () => (await ask('GET', location)).body, { timeout: 10_000 }).toMatchObject({ status: 'done' });
  });

  const eventsOf = async (path: string, init: RequestInit): Promise<readonly (readonly [string, unknown])[]> => {
    const response = await fetch(openUrl + path, init);
    expect(response.headers.get('content-type')).toBe('text/event-stream');
    const blocks = (await response.text()).split('\n\n').filter((block) => block !== '' && !block.startsWith(':'));
    return blocks.map((block) => [/^event: (.*)$/m.exec(block)?.[1] ?? '', JSON.parse(/^data: (.*)$/m.exec(block)?.[1] ?? '')]);
  };

  test('can be followed as server-sent events, and again after the last event that came', async () => {
    const headers = { accept: 'text/event-stream', 'content-type': 'application/json' };
    const events = await eventsOf('/v1/agents/mia/messages', { method: 'POST', headers, body: JSON.stringify({ text: script }) });
    expect(events.map(([type]) => type)).toEqual(['accepted', 'turn', 'turn', 'turn', 'done']);
    expect(events.at(-1)?.[1]).toMatchObject({ status: 'done', iterations: 2 });
    const [, accepted] = events[0] ?? [];
    const [, turn] = events[2] ?? [];
    const path = `/v1/agents/mia/messages/${(accepted as { message: number }).message}`;
    const again = await eventsOf(path, { headers: { ...headers, 'last-event-id': String((turn as { turn: number }).turn) } });
    expect(again).toEqual([events[0], ...events.slice(3)]);
    const missing = await fetch(`${openUrl}/v1/agents/mia/messages/999`, { headers });
    expect(missing.status).toBe(404);
  });

  test('are not stored if their Last-Event-ID is invalid', async () => {
    await ask('POST', '/v1/agents', { id: 'ida', name: 'Ida' });
    const send = (headers: Record<string, string>) =>
      fetch(`${openUrl}/v1/agents/ida/messages`, {
        method: 'POST',
        headers: { 'content-type': 'application/json', ...headers },
        body: '{"text":"hi"}',
      });
    expect((await send({ 'last-event-id': 'abc' })).status).toBe(400);
    expect(await (await send({})).json()).toMatchObject({ message: 1 });
  });

  test('go on when the caller stops waiting, and say so', async () => {
    await ask('POST', '/v1/agents', { id: 'lea', name: 'Lea' });
    const text = 'use pause_heartbeats {"seconds":60}';
    const headers = { prefer: 'wait=1', 'content-type': 'application/json' };
    const sent = { method: 'POST', headers: { ...headers, accept: 'text/event-stream' }, body: JSON.stringify({ text }) };
    const [events, late] = await Promise.all([
      eventsOf('/v1/agents/lea/messages', sent),
      ask('POST', '/v1/agents/lea/messages', { text: 'hello' }, headers),
    ]);
    expect(events.at(-1)).toMatchObject(['error', { code: 'timeout', retriable: true, unsure: true }]);
    expect(seen(late)).toMatchObject([202, { status: 'accepted' }]);
  });
});

describe('actors over HTTP', () => {
  test('answer calls, and errors have the status that fits', async () => {
    expect(seen(await ask('POST', '/v1/actors/lab/a/add', 5))).toEqual([200, { result: 5 }]);
    expect(refused(await ask('POST', '/v1/actors/lab/a/fail', 'invalid-argument'))).toEqual([400, 'invalid-argument']);
    expect(refused(await ask('POST', '/v1/actors/lab/a/fail'))).toEqual([500, 'actor-error']);
    expect(refused(await ask('POST', '/v1/actors/nothing/a/add', 5))).toEqual([503, 'node-unavailable']);
    expect(refused(await ask('POST', '/v1/actors/agents/mia/forget', {}))).toEqual([400, 'invalid-argument']);
    const form = await fetch(`${openUrl}/v1/actors/lab/a/add`, { method: 'POST', body: 'a=1' });
    expect([form.status, await form.json()]).toMatchObject([415, { message: expect.stringContaining('application/json') }]);
    const broken = await fetch(`${openUrl}/v1/actors/lab/a/add`, {
      method: 'POST',
      body: '{a',
      headers: { 'content-type': 'application/json' },
    });
    expect([broken.status, await broken.json()]).toMatchObject([400, { code: 'invalid-argument' }]);
  });

  test('take a call under an idempotency key once, and say so while it runs', async () => {
    const key = { 'idempotency-key': 'hold-1' };
    const first = ask('POST', '/v1/actors/lab/b/hold', null, key);
    await expect.poll(() => releases.has('b')).toBe(true);
    const early = await ask('POST', '/v1/actors/lab/b/hold', null, key);
    expect(refused(early)).toEqual([409, 'in-progress']);
    expect([early.headers.get('retry-after'), early.body]).toMatchObject(['1', { retriable: true }]);
    releases.get('b')?.();
    expect(seen(await first)).toEqual([200, { result: 100 }]);
    expect(seen(await ask('POST', '/v1/actors/lab/b/hold', null, key))).toEqual([200, { result: 100 }]);
    expect(refused(await ask('POST', '/v1/actors/lab/b/hold', 1, key))).toEqual([422, 'idempotency-mismatch']);
  });

  test('stop waiting when the caller does', async () => {
    const late = await ask('POST', '/v1/actors/lab/c/hold', null, { prefer: 'wait=1; unknown=parameter' });
    expect(refused(late)).toEqual([504, 'timeout']);
    // A node that stops waits for code that still runs.
    releases.get('c')?.();
  });
});

describe('a node without a token', () => {
  /** `fetch` does not send these headers. */
  const withHeaders = (headers: Readonly<Record<string, string>>): Promise<number | undefined> =>
    new Promise((resolve, reject) => {
      const sent = httpRequest(`${openUrl}/v1/cluster`, { headers }, ({ statusCode }) => resolve(statusCode));
      sent.once('error', reject).end();
    });

  test('is closed to pages of other sites', async () => {
    expect(await withHeaders({ host: 'attacker.example' })).toBe(403);
    expect(await withHeaders({ origin: 'http://attacker.example' })).toBe(403);
    expect(await withHeaders({})).toBe(200);
  });
});

describe('a node with a token', () => {
  const status = async (path: string, authorization?: string, init: RequestInit = {}): Promise<number> =>
    (await fetch(closedUrl + path, { ...init, headers: { ...init.headers, ...(authorization === undefined ? {} : { authorization }) } }))
      .status;
  const basic = `Basic ${Buffer.from(`anybody:${TOKEN}`).toString('base64')}`;

  test('asks for it everywhere but for its health, and takes it as a password only for its page', async () => {
    expect(await status('/health')).toBe(200);
    for (const path of ['/metrics', '/v1/cluster', '/admin', '/v1/agents', '/nothing']) {
      expect(await status(path), path).toBe(401);
      expect(await status(path, 'Bearer not-the-token-of-this-test'), path).toBe(401);
    }
    expect(await status('/v1/cluster', `Bearer ${TOKEN}`)).toBe(200);
    expect(await status('/v1/cluster', basic)).toBe(401);
    expect(await status('/admin', basic)).toBe(200);
    expect((await fetch(`${closedUrl}/admin`)).headers.get('www-authenticate')).toMatch(/^Basic/);
  });

  test('refuses bodies and numbers of requests beyond its limits', async () => {
    const headers = { 'content-type': 'application/json' };
    const large = { method: 'POST', body: JSON.stringify('x'.repeat(2_000)), headers };
    expect(await status('/v1/actors/lab/a/add', `Bearer ${TOKEN}`, large)).toBe(413);
    const actors = ['e', 'f'];
    const holding = actors.map((actor) => status(`/v1/actors/lab/${actor}/hold`, `Bearer ${TOKEN}`, { method: 'POST' }));
    await expect.poll(() => status('/v1/cluster', `Bearer ${TOKEN}`)).toBe(429);
    expect(await status('/health')).toBe(200);
    await expect.poll(() => actors.every((actor) => releases.has(actor))).toBe(true);
    for (const actor of actors) releases.get(actor)?.();
    expect(await Promise.all(holding)).toEqual([200, 200]);
  });

  test('gets back the places of pipelined requests whose connection has closed', async () => {
    const actors = ['piped-1', 'piped-2'];
    const headers = `Host: localhost\r\nAuthorization: Bearer ${TOKEN}\r\nContent-Length: 0`;
    const socket = connect(Number(new URL(closedUrl).port), '127.0.0.1');
    for (const actor of [...actors, 'piped-3']) socket.write(`POST /v1/actors/lab/${actor}/hold HTTP/1.1\r\n${headers}\r\n\r\n`);
    await expect.poll(() => actors.every((actor) => releases.has(actor))).toBe(true);
    socket.destroy();
    for (const actor of actors) releases.get(actor)?.();
    await expect.poll(() => status('/v1/cluster', `Bearer ${TOKEN}`)).toBe(200);
  });
});

describe('operators', () => {
  test('see health, the cluster and its actors, as JSON and as a page', async () => {
    expect(seen(await ask('GET', '/health/ready'))).toEqual([200, { status: 'ready', node: 'n1' }]);
    await ask('POST', '/v1/actors/lab/seen/add', 1);
    const cluster = await ask('GET', '/v1/cluster');
    expect(cluster.body).toMatchObject({
      answeredBy: 'n1',
      primary: 'n1',
      nodes: [{ node: 'n1', status: 'active', member: 'active', isPrimary: true }],
    });
    expect((await ask('GET', '/v1/cluster/actors?limit=1')).body).toMatchObject({ actors: [{}], after: expect.any(String) });
    const { actors } = (await ask('GET', '/v1/cluster/actors')).body;
    expect((await ask('GET', `/v1/cluster/actors?limit=${actors.length}`)).body).toMatchObject({ after: null });
    expect(refused(await ask('GET', '/v1/cluster/actors?limit=0'))).toEqual([400, 'invalid-argument']);
    const page = await (await fetch(`${openUrl}/admin`)).text();
    expect(page).toContain('The primary is n1, in term 1.');
    expect(page).toContain('<li>lab:seen</li>');
  });

  test('read metrics in the text format of Prometheus', async () => {
    const response = await fetch(`${openUrl}/metrics`);
    expect(response.headers.get('content-type')).toMatch(/^text\/plain; version=0\.0\.4/);
    const lines = (await response.text()).split('\n').filter((line) => line !== '');
    const name = '[a-z_\\d]+';
    const sample = new RegExp(`^${name}(\\{[a-z]+="[^"]*"(,[a-z]+="[^"]*")*\\})? (-?[\\d.e+-]+|NaN)$`);
    for (const line of lines) expect(line).toMatch(line.startsWith('#') ? /^# (HELP \w+ \S|TYPE \w+ (counter|gauge|histogram)$)/ : sample);
    expect(lines.find((line) => line.startsWith('kelpie_commits_total{outcome="done"}'))).toMatch(/ [1-9]\d*$/);
    expect(lines).toContain('kelpie_ready 1');
    expect(lines.some((line) => /^kelpie_http_request_duration_seconds_count\{.*route="\/v1\/agents\/:agent".*\} \d+$/.test(line))).toBe(
      true,
    );
    expect(lines.some((line) => line.startsWith('process_resident_memory_bytes '))).toBe(true);
  });

  test('see a stalled operation in a gauge until they drop it', async () => {
    const gauge = async (): Promise<unknown> =>
      /^kelpie_operations_stalled (.*)$/m.exec(await (await fetch(`${openUrl}/metrics`)).text())?.[1];
    await ask('POST', '/v1/actors/lab/stalls/unstorable');
    await expect.poll(gauge).toBe('1');
    const [{ actor, request }] = (await ask('GET', '/v1/stalled')).body.operations;
    const afterIt = new URLSearchParams({ actor, request }).toString();
    expect((await ask('GET', `/v1/stalled?${afterIt}`)).body.operations).toEqual([]);
    await ask('POST', '/v1/stalled/drop', { actor, request });
    await expect.poll(gauge).toBe('0');
  });
});

describe('a node with a certificate', () => {
  /** The status of the answer, or why there is none. */
  const health = (port: number | undefined, own: https.RequestOptions): Promise<unknown> =>
    new Promise((resolve) => {
      const options = { host: 'localhost', port, path: '/health', agent: false, ...own };
      https.get(options, (response) => resolve(response.resume().statusCode)).once('error', ({ message }) => resolve(message));
    });

  test('encrypts its connections, and with an authority serves only callers with a certificate', async () => {
    const authority = await newAuthority(folder);
    const [{ authority: ca, ...files }, client] = await Promise.all([authority.filesFor('localhost'), authority.filesFor('caller')]);
    const [open, mutual] = await Promise.all([optionsOf('n5', { tls: files }), optionsOf('n6', { tls: { ...files, authority: ca } })]);
    const nodes = await Promise.all([startNode(open), startNode(mutual)]);
    const trusted = { ca: await readFile(ca) };
    const own = { ...trusted, cert: await readFile(client.certificate), key: await readFile(client.key) };
    expect(await health(open.http?.port, trusted)).toBe(200);
    expect(await health(open.http?.port, {})).toMatch(/certificate/);
    expect(await health(mutual.http?.port, own)).toBe(200);
    expect(await health(mutual.http?.port, trusted)).toMatch(/certificate required|ECONNRESET|socket hang up/);
    await Promise.all(nodes.map((node) => node.stop()));
  });
});

test('a node that stops answers its open requests and takes no others', async () => {
  const options = await optionsOf('n3', {});
  const node = await startNode(options);
  const url = `http://127.0.0.1:${options.http?.port}`;
  const post = (path: string): Promise<Response> => fetch(url + path, { method: 'POST' });
  const open = post('/v1/actors/lab/last/hold');
  await expect.poll(() => releases.has('last')).toBe(true);
  const stopped = node.stop();
  await expect
    .poll(
      () =>
        post('/v1/actors/lab/a/add').then(
          ({ status }) => status,
          () => 'refused',
        ),
      { timeout: 5_000 },
    )
    .toBe('refused');
  releases.get('last')?.();
  const answer = await open;
  expect([answer.status, await answer.json()]).toEqual([200, { result: 100 }]);
  expect(await stopped).toEqual({ kind: 'clean' });
});

describe('settings that cannot work', () => {
  test.each<[string, Partial<Http>, RegExp]>([
    ['another address without a token', { host: '0.0.0.0' }, /^startNode: http\.host: expected a loopback address, or a token/],
    [
      'two tokens',
      { tokenFile: 'a', tokenFromEnvironment: 'B' },
      /^startNode: http\.tokenFromEnvironment: expected either this or tokenFile/,
    ],
    [
      'a variable that is not set',
      { tokenFromEnvironment: 'NOT_SET_HERE' },
      /^startNode: http\.tokenFromEnvironment: .* NOT_SET_HERE is not set/,
    ],
    ['a file that is not there', { tokenFile: '/nowhere/token' }, /^startNode: http\.tokenFile: cannot be read: ENOENT/],
    [
      'a certificate that is not there',
      { tls: { certificate: '/nowhere', key: '/nowhere' } },
      /^startNode: http\.tls\.certificate: the file cannot be read/,
    ],
    ['a limit of no requests', { openRequestsMax: 0 }, /^startNode: http\.openRequestsMax: /],
  ])('are refused by name: %s', async (_, http, message) => {
    await expect(startNode(await optionsOf('n4', http))).rejects.toThrow(message);
  });

  test('are refused: an address that is taken', async () => {
    const port = Number(new URL(openUrl).port);
    await expect(startNode(await optionsOf('n4', { port }))).rejects.toThrow(`http cannot listen at 127.0.0.1:${port}: `);
  });
});

describe('input that cannot be stored as it was sent', () => {
  const ECHO = '/v1/actors/lab/exact/echo';
  const send = (method: string, path: string, body: string | Buffer, headers: Readonly<Record<string, string>> = {}): Promise<Answer> =>
    new Promise((resolve, reject) => {
      const options = { method, path, agent: false, headers: { 'content-type': 'application/json', ...headers } };
      const request = httpRequest(openUrl, options, (response) => {
        json(response).then((parsed) => resolve({ status: response.statusCode ?? 0, headers: new Headers(), body: parsed }), reject);
      });
      request.on('error', reject).end(Buffer.from(body));
    });

  test.each([
    ['POST', ECHO],
    ['POST', '/v1/agents'],
    ['PATCH', '/v1/agents/exact'],
    ['PUT', '/v1/agents/exact/blocks/human'],
    ['POST', '/v1/agents/exact/messages'],
  ])('is refused by %s %s', async (method, path) => {
    for (const [body, message] of [
      [Buffer.from('{"text":"Müller"}', 'latin1'), 'not valid UTF-8'],
      ['{"text":9007199254740993}', 'would become 9007199254740992'],
      ['{"text":"a","text":"b"}', 'twice'],
    ] as const) {
      const response = await send(method, path, body);
      expect(refused(response)).toEqual([400, 'invalid-argument']);
      expect(response.body).toMatchObject({ message: expect.stringContaining(message) });
    }
  });

  test('is refused in the format of all errors when it is in the URL or the headers', async () => {
    for (const label of ['100%', '%FC', 'Müller']) {
      expect(refused(await send('PUT', `/v1/agents/exact/blocks/${label}`, '{"text":""}'))).toEqual([400, 'invalid-argument']);
    }
    expect(refused(await send('POST', `/v1/actors/lab/${'x'.repeat(2_000)}/echo`, '1'))).toEqual([413, 'too-large']);
    expect(refused(await send('POST', ECHO, '1', { cookie: 'x'.repeat(20_000) }))).toEqual([431, 'too-large']);
    expect(refused(await send('POST', ECHO, '1', { 'content-length': 'one' }))).toEqual([400, 'invalid-argument']);
    expect(refused(await send('POST', ECHO, '1', { expect: 'more' }))).toEqual([417, 'invalid-argument']);
    const withoutHost = await new Promise((resolve, reject) => {
      const request = httpRequest(`${openUrl}/metrics`, { agent: false, setHost: false }, (response) => resolve(json(response)));
      request.on('error', reject).end();
    });
    expect(withoutHost).toMatchObject({ code: 'invalid-argument', message: expect.stringContaining('no Host header') });
  });

  test('does not include unusual strings', async () => {
    const text = '\ufeff\ufffd\u0000ü😀\ud800';
    expect(seen(await ask('POST', ECHO, text))).toEqual([200, { result: text }]);
    await ask('POST', '/v1/agents', { id: 'unusual', name: 'U', system: text, blocks: [{ label: 'a', text }] });
    expect(seen(await ask('GET', '/v1/agents/unusual'))).toMatchObject([200, { system: text, blocks: [{ label: 'a', text }] }]);
  });
});

test("a read may have an idempotency key, and an unknown field of a tool is the client's error", async () => {
  await ask('POST', '/v1/agents', { id: 'keyed-reads', name: 'K', blocks: [{ label: 'l', text: '' }] });
  for (const path of ['', '/keyed-reads', '/keyed-reads/blocks', '/keyed-reads/blocks/l']) {
    expect((await ask('GET', `/v1/agents${path}`, undefined, { 'idempotency-key': 'k' })).status).toBe(200);
  }
  expect((await ask('PATCH', '/v1/agents/keyed-reads', { tools: [{ name: 't', repeatible: true }] })).status).toBe(400);
});

test.each(['wait=0', 'respond-async, wait=0'])('a message with Prefer: %s is stored', async (prefer) => {
  await ask('POST', '/v1/agents', { id: 'impatient', name: 'I' });
  expect((await ask('POST', '/v1/agents/impatient/messages', { text: 'hello' }, { prefer })).status).toBe(202);
});

test('a call of an actor ignores Prefer: wait=0', async () => {
  expect((await ask('POST', '/v1/actors/lab/impatient/add', 1, { prefer: 'wait=0' })).status).toBe(200);
});
