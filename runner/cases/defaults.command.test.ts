/** The defaults that only commands read. */
// @module-tag slow
import { readFileSync } from 'node:fs';
import { afterAll, expect, test } from 'vitest';
import type { StormReport } from '../../reports/storm-report.js';
import { UserProject } from '../fixtures/user-project.js';

const project = new UserProject({
  'shop.sim.js': `import { simulation } from 'kelpie-dst';
    export const other = simulation('other', async () => {});
    export default simulation('shop', async () => { throw new Error('closed'); });`,
  'app.js': readFileSync(new URL('../campaigns/races/fixtures/named.js', import.meta.url), 'utf8'),
  'app.races.js': `export default {
    app: './app.js', env: { SERVICE: 'voucher', WORD: 'valid' }, instances: 1, requests: { use: ['POST', '/'] }, skip: ['sigterm'] };`,
});
afterAll(() => project.remove());

function withConfig(config: object, command: string) {
  project.write({ 'kelpie-dst.config.js': `export default ${JSON.stringify(config)};` });
  return project.shell(`npx kelpie-dst ${command}`);
}

test('a storm in which no run of one simulation has passed is undecided', () => {
  const storm = 'storm --scenario ./shop.sim.js --seeds 2 --workers 1';
  const { failures } = JSON.parse(withConfig({ defaults: '0.7' }, `${storm} --json 2>/dev/null`).output) as StormReport;
  project.write({ 'shop.sim.accepted.json': JSON.stringify({ [String(failures[0]?.causes?.[0]?.id)]: 'known' }) });
  expect(withConfig({ defaults: '0.7' }, storm)).toMatchObject({ code: 3, output: expect.stringContaining('No run has passed in shop:') });
  expect(withConfig({ defaults: '0.7', needsPassingRun: false }, storm).code).toBe(0);
});

test('races prints the declaration, or says what passes because of a name', () => {
  const races = 'races ./app.races.js --workers 1 --triples 0';
  expect(withConfig({ defaults: '0.7' }, races)).toMatchObject({ code: 1, output: expect.stringContaining("looseResponses: ['use']") });
  const byName = withConfig({ defaults: '0.7', ignoresNames: false }, races);
  expect(byName).toMatchObject({ code: 0, output: expect.stringContaining('/use passes only because of a name') });
});
