import { readFile, writeFile } from 'node:fs/promises';
import { mkdirSync, readFileSync, realpathSync, symlinkSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { projectWith } from '../../src/node/loader/fixtures/projects.js';
import { bundle, storeBundle } from './bundle.js';

test('the source map leads to the module if node_modules is a link', async () => {
  const root = realpathSync(projectWith({ 'apps/shop/shop.sim.js': 'export default 1;' }));
  const entry = join(root, 'apps/shop/shop.sim.js');
  mkdirSync(join(root, 'packages'));
  symlinkSync(join(root, 'packages'), join(root, 'apps/shop/node_modules'), 'junction');
  const file = realpathSync(fileURLToPath(await bundle(entry)));
  const map = readFileSync(file, 'utf8').split('base64,').at(-1) ?? '';
  const { sources } = JSON.parse(Buffer.from(map, 'base64').toString()) as { sources: string[] };
  expect(sources.map((source) => resolve(dirname(file), source))).toEqual([entry]);
});

test.each(['', 'export {', 'export [];'])('a cached bundle that has become %j is written again', async (damaged) => {
  const directory = projectWith({});
  const store = (): Promise<string> => storeBundle(directory, 'mjs', Buffer.from('export {};'));
  await writeFile(await store(), damaged);
  expect(await readFile(await store(), 'utf8')).toBe('export {};');
});
