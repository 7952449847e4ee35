import { describe, expect, test } from 'vitest';
import { type Files, printed } from './fixtures/projects.js';

const BINDING = "let native; try { native = require('fast-linux-x64') } catch {} if (!native) throw new Error('no binding');";
const PACKAGES: Readonly<Record<string, Files>> = {
  'requires its addon': { 'index.js': "module.exports = require('fast-linux-x64')" },
  'throws an error of its own': { 'index.js': `${BINDING} exports.sum = native.sum` },
  'calls its addon while it loads': {
    'index.js': "const native = require('./binding'); native.init(); exports.sum = native.sum",
    'binding.js': `${BINDING} module.exports = native`,
  },
  'is an ES module': {
    'index.js': `import { createRequire } from 'node:module'; const require = createRequire(import.meta.url); ${BINDING} export const { sum } = native`,
  },
};
const CALL = "console.log('started'); try { sum() } catch ({ message }) { console.log(message) }";

const installed = (files: Files): Files => ({
  ...Object.fromEntries(Object.entries(files).map(([name, text]) => [`node_modules/fast/${name}`, text])),
  'node_modules/fast/package.json': '{ "name": "fast" }',
  'node_modules/fast-linux-x64/package.json': '{ "name": "fast-linux-x64", "main": "fast.node" }',
  'node_modules/fast-linux-x64/fast.node': '',
  'sums.cjs': "exports.sum = require('fast').sum",
});

describe.each(Object.entries(PACKAGES))('a package that %s', (_kind, files) => {
  test.each([
    ['main.mjs', "import { sum } from 'fast'"],
    ['main.ts', "import { sum } from './sums.cjs'"],
    ['main.mjs', "const { sum } = await import('./sums.cjs')"],
    ['main.cjs', "const [{ sum }] = ['./sums.cjs'].map((name) => require(name))"],
    ['main.cjs', "const sum = require('fast').sum.bind(null); require('util').promisify(sum); class Own extends require('fast').sum {}"],
  ])('fails only when it is called, in %s: %s', async (name, load) => {
    const lines = await printed({ [name]: `${load}; ${CALL}`, ...installed(files) });
    expect(lines).toEqual(['started', expect.stringMatching(/native addon of fast in a call.*'addons'/)]);
  });

  test.each([
    "try { require('fast') } catch { fallBack() }",
    "try { require('./sums.cjs') } catch { fallBack() }",
    "const load = () => require('fast'); try { load() } catch { fallBack() }",
    "require('o' + 's'); const load = require; try { load('fast') } catch { fallBack() }",
    "import('fast').catch(fallBack)",
  ])('fails at once for a program that can do without it: %s', { tags: 'slow' }, async (load) => {
    const main = `const fallBack = () => console.log('slow'); ${load}`;
    expect(await printed({ 'main.cjs': main, ...installed(files) })).toEqual(['slow']);
  });
});

test('the error of another package is not taken for that of an addon', async () => {
  const files = {
    'main.cjs': "process.on('uncaughtException', ({ message }) => console.log(message)); require('other')",
    'node_modules/other/index.js': "try { require('fast') } catch {} throw new Error('no settings')",
  };
  expect(await printed({ ...files, ...installed({ 'index.js': BINDING }) })).toEqual(['no settings']);
});
