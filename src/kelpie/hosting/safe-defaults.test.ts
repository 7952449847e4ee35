/** What a real node keeps to itself, and what it refuses, without any setting. */
import { once } from 'node:events';
import { chmodSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import { checkNodeConfig, readNodeConfig } from '../../real/node-config.js';
import { ownPathsOf } from '../../real/own-paths.js';
import { LogTracer } from '../../real/tracer.js';
import { defineActor } from '../actor/define-actor.js';
import { startHere } from './start-node.js';

const Account = defineActor({
  name: 'account',
  state: () => 0,
  operations: {
    add: (ctx, amount) => (ctx.state += amount),
    quote: (_, text: string) => Promise.reject(new Error(`${text} is wrong`)),
    take: (ctx, amount) => (ctx.state -= amount),
    connect: () => Promise.reject(new Error(`no route to postgres://app:private-1@db/shop?key=private-2 with ${process.env.SHOP_API_KEY}`)),
    pay: (ctx) =>
      ctx
        .record('charge', () => Promise.reject(new Error(`${process.env.SHOP_API_KEY} is wrong`)))
        .catch(() => ctx.record('mail', () => 1)),
  },
});

let directory;
let log;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'kelpie-defaults-'));
  log = [];
});
afterEach(() => {
  vi.unstubAllEnvs();
  rmSync(directory, { recursive: true });
});

const settings = () => ({
  node: 'n1',
  listen: { host: '127.0.0.1', port: 0 },
  dataDirectory: join(directory, 'n1'),
  database: { kind: 'embedded', directory: join(directory, 'store') },
});

async function withNode(use, others) {
  const node = await startHere({
    ...settings(),
    actors: [Account],
    logs: { write: (line) => log.push(line) },
    ...others,
  });
  try {
    return await use(node);
  } finally {
    await node.stop();
  }
}

const add = (node) => node.actor(Account, 'a').add(1);

test('only the user of a node can read its files, including those that it finds', async () => {
  const isOpen = (path) => (statSync(join(directory, path)).mode & 0o077) !== 0;
  const before = process.umask(0o022);
  onTestFinished(() => void process.umask(before));
  await withNode(add);
  expect(readdirSync(directory, { recursive: true }).filter(isOpen)).toEqual([]);
  for (const path of ['store/data.mdb', 'n1/agents']) chmodSync(join(directory, path), 0o755);
  await withNode(add);
  expect(readdirSync(directory, { recursive: true }).filter(isOpen)).toEqual([]);
});

test('a node whose store has vanished does not start, until its own directory is deleted too', async () => {
  await withNode(add);
  rmSync(join(directory, 'store'), { recursive: true });
  for (const attempt of [1, 2]) await expect(withNode(add), `attempt ${attempt}`).rejects.toThrow('on purpose, delete the dataDirectory');
  rmSync(join(directory, 'n1'), { recursive: true });
  expect(await withNode(add)).toBe(1);
});

test('a request id is refused for another operation or argument, while its call is open and after a restart', async () => {
  const calls = (node) => {
    const account = node.actor(Account, 'a');
    const options = { requestId: 'order-1' };
    const all = [account.add(30, options), account.add(30, options), account.add(70, options), account.take(30, options)];
    return Promise.all(all.map((call) => call.catch(({ code }) => code)));
  };
  const expected = [30, 30, 'idempotency-mismatch', 'idempotency-mismatch'];
  expect([
    await withNode(calls),
    await withNode((node) =>
      node
        .actor(Account, 'a')
        .add(70, { requestId: 'order-1' })
        .catch(({ code }) => code),
    ),
  ]).toEqual([expected, expected[2]]);
});

test('a credential in a thrown error reaches no caller, log or store', async () => {
  vi.stubEnv('SHOP_API_KEY', 'private-3');
  const message = await withNode(
    async (node) => {
      await node.actor(Account, 'a').pay();
      return node
        .actor(Account, 'a')
        .connect()
        .catch((error) => error.message);
    },
    { log: { level: 'trace' } },
  );
  expect(message).toBe('no route to postgres://***@db/*** with ***');
  expect(log.join('')).toContain(message);
  const stored = readFileSync(join(directory, 'store/data.mdb'), 'latin1');
  expect(stored).toContain('*** is wrong');
  expect(/private-\d/.exec(log.join('') + stored)?.[0]).toBeUndefined();
});

test.each(['private-4-0123456789', 'private-5'])('so does the credential %s of the node itself', async (credential) => {
  writeFileSync(join(directory, 'secret'), 'private-4-0123456789\n');
  vi.stubEnv('MODEL', 'private-5');
  const services = { model: { baseUrl: 'http://127.0.0.1:1', headersFromEnvironment: { 'x-goog': 'MODEL' } } };
  const quote = (node) =>
    node
      .actor(Account, 'a')
      .quote(credential)
      .catch(({ message }) => message);
  expect(await withNode(quote, { services, secretFile: join(directory, 'secret') })).toBe('*** is wrong');
});

test('the log has no other fields of an error than its name, message, code and cause', () => {
  const error = Object.assign(new Error('failed', { cause: new Error('at http://a:private-1@b') }), {
    code: 'E1',
    config: { auth: 'private-2' },
  });
  new LogTracer({ node: 'n1', level: 'error', destination: { write: (line) => log.push(line) } }).log.error({ err: error }, 'unhandled');
  expect(JSON.parse(log[0]).err).toMatchObject({ message: 'failed', code: 'E1', cause: { message: 'at http://***@b' } });
  expect(log[0]).not.toContain('private-');
});

test('the password in the URL of a service is sent as a header, and masked where the service quotes it', async () => {
  const quote = ({ headers }, response) =>
    response.writeHead(401).end(`${headers.authorization} is ${atob(headers.authorization.slice(6))}`);
  const server = createServer(quote).listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  const services = { model: { baseUrl: `http://kelpie:private%401@127.0.0.1:${server.address().port}` } };
  const { result } = await withNode(({ agents }) => agents.create('a', { name: 'A' }).then(() => agents.sendMessage('a', 'Hi')), {
    services,
  });
  expect(result.error.message).toContain('status-401: Basic *** is kelpie:***');
});

test('an error in the JSON of a configuration quotes none of it', async () => {
  writeFileSync(join(directory, 'n1.json'), '{ "headers": { "key": private-1 }, "others": "follow here" }');
  await expect(readNodeConfig(join(directory, 'n1.json'))).rejects.toThrow(/expected JSON: Unexpected token 'p'$/);
});

test('the own paths of a node are its projects, its data and its credentials', () => {
  mkdirSync(join(directory, 'shop/packages/a'), { recursive: true });
  for (const project of ['shop', 'shop/packages/a']) writeFileSync(join(directory, project, 'package.json'), '{}');
  const config = checkNodeConfig('test', {
    ...settings(),
    secretFile: '/usr/share/secret',
    http: { port: 80, tokenFile: '/usr/share/token' },
  });
  writeFileSync(join(directory, 'prod.env'), '');
  process.execArgv.push(`--env-file=${join(directory, 'prod.env')}`);
  onTestFinished(() => void process.execArgv.pop());
  const modules = [join(directory, 'shop/packages/a/actors.js'), '/usr/src/app/node_modules/b/actors.js'];
  expect(ownPathsOf(config, { configFile: '/usr/etc/n1.json', modules })).toEqual({
    application: expect.arrayContaining([process.cwd(), join(directory, 'shop'), '/usr/src/app', '/usr/etc']),
    private: expect.arrayContaining([
      config.dataDirectory,
      config.database.directory,
      '/usr/etc/n1.json',
      '/usr/share/secret',
      '/usr/share/token',
      join(directory, 'prod.env'),
    ]),
  });
});
