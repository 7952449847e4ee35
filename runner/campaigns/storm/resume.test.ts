/** Which changes of a project a stopped storm survives. */
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { type Files, projectWith } from '../../../src/node/loader/fixtures/projects.js';
import { type ProjectDigests, projectDigests } from '../queue/code.js';
import type { Plan } from './plan.js';
import { Store } from './store.js';

const PLAN: Plan = { scenarios: ['one'], profile: 'swarm', bug: null, from: 0, seeds: 1, shard: { index: 1, of: 1 } };
const LOADED = ['dist/app.js', '.output/server.mjs', 'lib/built.js', 'prices.json', '../shared/index.js'];
const UNLOADED = ['app.ts', 'lib/built.ts', 'dist/lazy/part.js', 'dist/lazy/part.js.map', 'build/site.js', 'package-lock.json'];
const manifest = (own: string, pg = '8'): Files => ({ 'package.json': JSON.stringify({ devDependencies: { 'kelpie-dst': own, pg } }) });
const UPGRADE = { ...manifest('0.5.0'), 'package-lock.json': 'new' };

function digestsWith(changes: Files): ProjectDigests {
  const root = projectWith({ ...Object.fromEntries([...LOADED, ...UNLOADED].map((name) => [name, ''])), ...manifest('0.4.0'), ...changes });
  return projectDigests(
    root,
    LOADED.map((name) => join(root, name)),
  );
}

async function caveatAfter(changes: Files, stored = digestsWith({})): Promise<string | undefined> {
  const directory = projectWith({});
  (await Store.begin(directory, PLAN, stored)).close();
  const store = await Store.resume(directory, PLAN, digestsWith(changes), () => undefined);
  store.close();
  return store.caveat?.text;
}

test('a build that no host runs does not count', async () => expect(await caveatAfter({ 'build/site.js': 'new' })).toBeUndefined());

test('an upgrade of kelpie-dst is a caveat, even for a storm of 0.3.0', async () => {
  expect(await caveatAfter(UPGRADE)).toContain('packages have changed');
  expect(await caveatAfter(UPGRADE, { code: digestsWith({}).code })).toContain('source or lock files have changed');
});

test.each([...[...LOADED, 'app.ts', 'dist/lazy/part.js'].map((name) => ({ [name]: 'new' })), manifest('0.4.0', '9')])(
  '%j is rejected',
  (changes) => expect(caveatAfter(changes)).rejects.toThrow('results are outdated'),
);
