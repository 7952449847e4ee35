import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import type { Invariant } from '../../src/core/invariant.js';
import { projectWith } from '../../src/node/loader/fixtures/projects.js';
import { simulation } from '../../src/simulation-api/simulation.js';
import { checkOf } from './check.js';

const stock: Invariant = { id: 'stock', statement: 'nothing is oversold', kind: 'always', start: () => ({ observe: () => undefined }) };

test.each<[string, Invariant[], RegExp]>([
  ["{ invariants: [{ id: 'stock' }] }", [], /^shop: caveat: .* the invariant 'stock' of kelpie-dst.config.mjs/],
  ["{ invariants: [{ id: 'stock' }] }", [stock], /^$/],
  ["{ specs: [{ module: './specs/Stock.tla' }] }", [], /does not check the spec Stock /],
  ["{ specs: [{ module: './Stock.tla', scenarios: ['other'] }] }", [], /^$/],
  ["{ scenarios: ['**/*.sim.*'] }", [], /^$/],
  ['{ invariants: missing }', [], /could not be loaded.*missing is not defined/],
])('a passing test names the checks of the config that it lacks: %s, case %#', async (config, invariants, expected) => {
  const project = projectWith({ 'package.json': '{}', 'kelpie-dst.config.mjs': `export default ${config};` });
  const printed: string[] = [];
  const warn = vi.spyOn(console, 'warn').mockImplementation((line: string) => void printed.push(line));
  const shop = simulation('shop', () => undefined);
  await checkOf('check', shop, { seeds: 1, invariants }, false)({ file: join(project, 'test', 'shop.test.js'), again: () => '' });
  warn.mockRestore();
  expect(printed.join('\n')).toMatch(expected);
});
