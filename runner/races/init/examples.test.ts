import { createHmac } from 'node:crypto';
import { expect, test } from 'vitest';
import { serverNamed } from '../../init/draft-servers.js';
import { requestLiteral } from './description.js';
import { examplesOf } from './examples.js';
import type { Exchange } from './journal.js';
import { recordedVariables, variableNames } from './recorded-variables.js';
import { projectWith } from '../../../src/node/loader/fixtures/projects.js';

const database = { maker: 'postgres', host: 'localhost', port: 5433, name: 'shop' } as const;
const state = { database, rows: 'a.sql', bytes: 10, schema: 's.sql' };
const base64 = (text: string | Buffer) => Buffer.from(text).toString('base64');
const usual = { method: 'POST', headers: {}, body: '', status: 200, atMs: 1_000_000, env: {}, state, writes: 1, overlaps: false };
const sent = (url: string, more: Partial<Exchange> = {}): Exchange => ({ ...usual, url, ...more });
const token = (claims: object) => ({ authorization: `Bearer eyJh.${Buffer.from(JSON.stringify(claims)).toString('base64url')}.x` });

test('keeps for each route the success that writes most', () => {
  const all = [sent('/orders/1', { writes: 0 }), sent('/orders/2?a=b', { writes: 2 }), sent('/orders/3', { writes: 3, status: 500 })];
  const { used } = examplesOf([...all, sent('/orders/4', { writes: 5, overlaps: true }), sent('/tags/red')], [['POST', '/tags/:name']]);
  expect(used.map(({ name, url }) => [name, url])).toEqual([
    ['POST /orders/:id', '/orders/2?a=b'],
    ['POST /tags/:name', '/tags/red'],
  ]);
});

test('a request on real rows, and one of another caller, are spares before many with the same mock', () => {
  const mocked = Array.from({ length: 9 }, () => sent('/notes?mocked'));
  const all = [
    ...mocked,
    sent('/notes?caller', { headers: { cookie: 'a=b' }, writes: 0 }),
    sent('/notes?rows', { state: { ...state, bytes: 99 } }),
  ];
  const { spares } = examplesOf(all, []);
  expect(spares.get('POST /notes')?.map(([one]) => one?.url)).toEqual(['/notes?rows', '/notes?caller', '/notes?mocked', '/notes?mocked']);
});

const ann = { cookie: 'sid=ann' };
const ben = { cookie: 'sid=ben' };
const later = { ...state, rows: 'b.sql' };

test('keeps the request of a second user, on the rows of the first', () => {
  const alone = sent('/classes/1/book', { headers: ann, state: { ...state, rows: 'small.sql', bytes: 1 } });
  const full = [
    sent('/classes/2/book', { headers: ann }),
    sent('/me', { method: 'GET', headers: ann, writes: 0, state: later }),
    sent('/classes/2/book', { headers: ben, status: 409, writes: 0, state: later }),
  ];
  const { used, routes, routesOfOneUser } = examplesOf([alone, ...full], []);
  expect(used.map(({ name, url, headers, state: { rows } }) => [name, url, headers, rows])).toEqual([
    ['POST /classes/:id/book', '/classes/2/book', ann, 'a.sql'],
    ['POST /classes/:id/book as another user', '/classes/2/book', ben, 'a.sql'],
    ['GET /me', '/me', ann, 'b.sql'],
  ]);
  expect([routes, routesOfOneUser]).toEqual([2, 0]);
});

test.each([
  ['has no access', [sent('/book', { headers: token({ sub: 2 }), status: 403 })]],
  ['has no credential', [sent('/book', { status: 400 })]],
  ['is the first with a new token and key', [sent('/book', { headers: { ...token({ sub: 1, iat: 7 }), 'idempotency-key': 'b' } })]],
  ['logs in after the first request', [sent('/login'), sent('/book', { headers: ben, status: 409 })]],
  ['uses another database', [sent('/book', { headers: ben, status: 409, state: { ...state, database: { ...database, name: 'b' } } })]],
])('a route has one user if the second %s', (_why, following) => {
  const { used, routesOfOneUser } = examplesOf([sent('/book', { headers: token({ sub: 1, iat: 5 }) }), ...following], []);
  expect(used.filter(({ url }) => url === '/book')).toHaveLength(1);
  expect(routesOfOneUser).toBe(1);
});

test('gives a reason for each route that it cannot use', () => {
  const all = [
    sent('/v1/a'),
    sent('/b'),
    sent('/c', { status: 403 }),
    sent('/d', { state: undefined }),
    sent('/e', { problem: 'too long' }),
  ];
  const known = [['POST', '/a'] as const, ['PUT', '/g'] as const];
  expect(examplesOf([...all, sent('/f', { state: { ...state, schema: 'other.sql' } })], known).unusable).toEqual([
    ['POST /c', 'the tests got only 403'],
    ['POST /d', 'it sent nothing to PostgreSQL or MongoDB'],
    ['POST /e', 'too long'],
    ['POST /f', 'it ran on other tables than most routes'],
    ['PUT /g', 'no test requests it'],
  ]);
});

test('takes the latest date at which most tokens are valid', () => {
  const early = ['/a', '/b'].map((url) => sent(url, { headers: token({ exp: 1_100 }) }));
  const late = sent('/c', { atMs: 2_000_000, headers: token({ nbf: 2_000 }) });
  const { dateMs, unusable } = examplesOf([...early, late, sent('/d', { atMs: 1_020_500 })], []);
  expect(dateMs).toBe(1_021_000);
  expect(unusable).toEqual([['POST /c', expect.stringContaining('token')]]);
});

test.each<[string | Buffer, unknown]>([
  ['{"a":["it\'s `${x}`\\n\\\\",null],"__proto__":{"b-c":1}}', JSON.parse('{"a":["it\'s `${x}`\\n\\\\",null],"__proto__":{"b-c":1}}')],
  ['{"id":12345678901234567890}', '{"id":12345678901234567890}'],
  ['{ "signed": true }', '{ "signed": true }'],
  [Buffer.from([255, 0]), Buffer.from([255, 0])],
])('writes the body %s so that the same bytes are sent', async (body, expected) => {
  const literal = requestLiteral(sent("/a'b", { body: base64(body), headers: { host: 'x', 'content-type': 'application/json' } }));
  const { default: request } = await import(`data:text/javascript;base64,${base64(`export default ${literal}`)}`);
  expect(JSON.stringify(request.slice(0, 3))).toBe(JSON.stringify(['POST', "/a'b", expected]));
});

test('stores only the variables that the code names', () => {
  const project = projectWith({ 'a.js': "const need = (name) => process.env[name]; need('KEY'); process.env.HOME; process.env.DB_URL" });
  const names = variableNames(`${project}/a.js`, project);
  expect(names.filter((name) => !name.startsWith('PG'))).toEqual(['DB_URL', 'KEY', 'NODE_ENV']);
  // The tests have connected by themselves.
  const env = recordedVariables({ KEY: 'k' }, names, { ...database, maker: 'mongodb' }, [serverNamed('mongodb')]);
  expect(env).toEqual({ KEY: 'k', DB_URL: 'mongodb://db/shop' });
});

test('a token that lasts for seconds is signed again, if a variable has its secret', () => {
  const signed = (exp: number) => {
    const text = token({ exp }).authorization.slice('Bearer '.length, -'.x'.length);
    return { authorization: `Bearer ${text}.${createHmac('sha256', 'made-up').update(text).digest('base64url')}` };
  };
  const usedWith = (KEY: string) => examplesOf([sent('/a', { headers: signed(1_010), env: { KEY } })], []).used;
  expect(usedWith('made-up')).toMatchObject([{ headers: signed(87_410) }]);
  expect(usedWith('other')).toEqual([]);
});

test('a response with the errors of GraphQL is no example', () => {
  const replies = ['{"data":{"me":1}}', '{"errors":[{"message":"no"}]}'];
  const all = replies.map((reply, at) => sent('/graphql', { reply, writes: 0, atMs: at }));
  expect(examplesOf(all, []).used).toMatchObject([{ reply: replies[0] }]);
});
