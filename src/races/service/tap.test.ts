import { expect, test } from 'vitest';
import { postgresProtocol } from '../stores/postgres/protocol.js';
import { Tap } from './tap.js';

const nothing = () => undefined;

/** A message of PostgreSQL's protocol. The first of a connection has no type. */
function message(type: string, body: string): Buffer {
  const length = Buffer.alloc(4);
  length.writeInt32BE(body.length + 4);
  return Buffer.concat([Buffer.from(type), length, Buffer.from(body)]);
}

/** An app with one connection to its database. */
function tappedApp(habits = {}) {
  const tap = new Tap({ background: [], ...habits } as never, () => 0);
  tap.apps.push('app');
  tap.stores.set('db', { protocol: postgresProtocol, accessOf: () => ({ reads: new Set(), writes: new Set(['reports']) }) });
  const connection = { remote: { node: 'db' }, send: nothing, end: nothing, close: nothing, reset: nothing };
  const app = {
    node: 'app',
    ambient: { after: nothing },
    step: () => undefined,
    isAlive: () => true,
    tcp: { connect: () => connection, listen: nothing },
  };
  tap.attach(app as never);
  const handler = { data: (_bytes: Buffer) => undefined, failed: nothing };
  const { send } = app.tcp.connect('app', 'db', handler);
  const reply = (status: string, ...tags: string[]) => {
    const bytes = Buffer.concat([...tags.map((tag) => message('C', `${tag}\0`)), message('Z', status)]);
    for (const byte of bytes) handler.data(Buffer.of(byte));
  };
  send(message('', '\0\u0003\0\0user\0app\0\0'));
  reply('I');
  return { tap, app, reply, query: (sql: string) => send(message('Q', `${sql}\0`)) };
}

test('a transaction ends with its process', () => {
  const { tap, app, query } = tappedApp();
  query('begin');
  expect(tap.hasOpenTransaction).toBe(true);
  app.isAlive = () => false;
  expect(tap.hasOpenTransaction).toBe(false);
});

test('only a write between requests is stray', () => {
  const { tap, query } = tappedApp();
  query('select * from reports');
  tap.openRequests = 1;
  query('update reports set n = 1');
  expect(tap.strayWrites.size).toBe(0);
  tap.openRequests = 0;
  query('delete from reports');
  expect([...tap.strayWrites]).toEqual(['delete from reports']);
});

test.each([
  ['polling', { background: ['delete from reports'] }, 0],
  ['a rare job that changes nothing', { occasional: ['delete from reports'] }, 0],
  ['a rare job that changes data', { occasional: ['delete from reports'], rewritten: ['reports'] }, 1],
])('the stray writes of %s', (_what, habits, count) => {
  const { tap, query } = tappedApp(habits);
  query('delete from reports');
  expect(tap.strayWrites.size).toBe(count);
});

test.each<[string, [sql: string, status: string][], string]>([
  [
    'ends in a later statement',
    [
      ['begin', 'T'],
      ['delete from reports; commit', 'I'],
      ['begin', 'T'],
    ],
    'begin, end commits, begin',
  ],
  [
    'stays open after an error',
    [
      ['begin; select 1 / 0; commit', 'E'],
      ['begin', 'E'],
    ],
    'begin, begin nested',
  ],
  [
    'is ended by what no text shows',
    [
      ['begin', 'T'],
      ['delete from reports', 'T'],
      ['call p()', 'I'],
    ],
    'begin, -, end commits',
  ],
  [
    'is chained',
    [
      ['begin', 'T'],
      ['commit and chain', 'T'],
      ['delete from reports', 'T'],
    ],
    'begin, end, -',
  ],
])('a transaction that %s', (_what, exchanges, expected) => {
  const { tap, query, reply } = tappedApp();
  const messages = tap.begin();
  for (const [sql, status] of exchanges) {
    query(sql);
    reply(status);
    expect(tap.hasOpenTransaction).toBe(status !== 'I');
  }
  const words = messages.map(
    ({ transaction = '-', commits, isNested }) => `${transaction}${commits ? ' commits' : ''}${isNested ? ' nested' : ''}`,
  );
  expect(words.join(', ')).toBe(expected);
});

test('the status of an earlier reply says nothing about a later statement', () => {
  const { tap, query, reply } = tappedApp();
  query('select 1');
  query('begin');
  reply('I');
  expect(tap.hasOpenTransaction).toBe(true);
});

test.each([
  [['UPDATE 0'], true],
  [['BEGIN', 'DELETE 0', 'COMMIT'], true],
  [['INSERT 0 1', 'UPDATE 0'], undefined],
])('whether a query string with the tags %j changes nothing', (tags, changesNothing) => {
  const { tap, query, reply } = tappedApp();
  const messages = tap.begin();
  query('delete from reports');
  reply('I', ...tags);
  expect(messages[0]?.changesNothing).toBe(changesNothing);
});
