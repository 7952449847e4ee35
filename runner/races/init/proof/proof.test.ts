import { join } from 'node:path';
import { expect, test } from 'vitest';
import { projectWith } from '../../../../src/node/loader/fixtures/projects.js';
import { buildAdviceFor } from '../../../../src/node/loader/project-build.js';
import { differenceOf } from './mismatch.js';
import { prefixesIn } from './prefixes.js';
import { bestAttempt } from './repairs.js';

const expected = { name: 'a', status: 200, writes: true, isClean: true };
const result = { status: 200, body: '', messages: [{ isWrite: true }] };

test.each([
  [{}, undefined],
  [{ status: 302 }, 'it gets 302 instead of 200'],
  [{ body: { errors: [{ message: 'no' }] } }, expect.stringContaining('has an error')],
  [{ messages: [{ isWrite: true, changesNothing: true }] }, 'it gets 200, but writes nothing'],
])('compares the response %j with that in the tests', (more, difference) =>
  expect(differenceOf(expected, { ...result, ...more })).toEqual(difference),
);

test.each([
  [["app.setGlobalPrefix('api/v1')"], ['/api/v1']],
  [
    ['app.setGlobalPrefix(config.prefix); app.enableVersioning()', "apiPrefix: process.env.PREFIX || 'api'"],
    ['/api/v1', '/api'],
  ],
  [["outer.use('/shop', app)", "app.use('/orders', orders)"], ['/shop']],
])('%j may serve under %j', (sources, prefixes) => expect(prefixesIn(sources)).toEqual(prefixes));

const SOURCE = { 'package.json': '{ "scripts": { "compile": "tsc" } }', 'src/main.ts': '' };

test.each([
  ['nothing helps', () => false, 'src/main.ts', false],
  ['it needs rows', ({ startsOnRows }) => startsOnRows, 'src/main.ts', true],
  ['it needs its build', ({ app }) => app.path.endsWith('js'), 'dist/main.js', false],
  ['it needs both', ({ app, startsOnRows }) => startsOnRows && app.path.endsWith('js'), 'dist/main.js', true],
])('keeps only the repairs that let the app start, if %s', async (_what, starts, entry, startsOnRows) => {
  const project = projectWith({ ...SOURCE, 'dist/main.js': '' });
  const used = [{ state: { database: { maker: 'postgres' } } }];
  const recorded = { project, app: { path: join(project, 'src/main.ts') }, peers: [], used, startsOnRows: false };
  const { recording } = await bestAttempt(recorded, async (one) => ({
    mismatches: [],
    unreached: [],
    obstacle: starts(one) ? undefined : 'no',
  }));
  expect(recording).toMatchObject({ app: { path: join(project, entry) }, startsOnRows });
});

test('replaces only the requests for which another one works', async () => {
  const project = projectWith(SOURCE);
  const sent = (name, url) => ({ name, url, state: { database: { maker: 'mongodb' } } });
  const used = [sent('a', 'mocked'), sent('a as another user', 'mocked'), sent('b', 'mocked'), sent('c', 'real')];
  const spares = new Map(Object.entries({ a: [[sent('a', 'mocked too')], [sent('a', 'real')]], b: [[sent('b', 'mocked too')]] }));
  const recorded = { project, app: { path: join(project, 'src/main.ts') }, peers: [], used, spares };
  const { recording, proof, notes } = await bestAttempt(recorded, async (one) => ({
    mismatches: one.used.filter(({ url }) => url !== 'real').map(({ name, url }) => ({ name, reason: url })),
    unreached: [],
  }));
  expect(recording.used).toEqual([sent('a', 'real'), sent('b', 'mocked'), sent('c', 'real')]);
  expect(proof.mismatches).toEqual([{ name: 'b', reason: 'mocked' }]);
  expect(notes).toEqual([expect.stringContaining('for a did not work')]);
});

test('names the command that makes a missing build', () => {
  const project = projectWith(SOURCE);
  expect(buildAdviceFor(join(project, 'src/main.ts'), project)).toContain("run 'npm run compile'");
});
