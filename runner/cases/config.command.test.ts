/** What only commands read of a config. */
// @module-tag slow
import { afterAll, expect, test } from 'vitest';
import type { StormReport } from '../../reports/storm-report.js';
import { UserProject } from '../fixtures/user-project.js';

const project = new UserProject({
  'shop.sim.js': `import { simulation } from 'kelpie-dst';
    export const other = simulation('other', async () => {});
    export default simulation('shop', async () => { throw new Error('closed'); });`,
});
afterAll(() => project.remove());

function withConfig(config: object, command: string) {
  project.write({ 'kelpie-dst.config.js': `export default ${JSON.stringify(config)};` });
  return project.shell(`npx kelpie-dst ${command}`);
}

test.each(['run', 'replay 1', 'shrink 1', 'explore'])('%s does not choose among several simulations', (command) => {
  expect(project.shell(`npx kelpie-dst ${command}`)).toMatchObject({ code: 2, output: expect.stringContaining('there are 2: --scenario') });
});

test('a storm in which no run of one simulation has passed is undecided', () => {
  const storm = 'storm --scenario ./shop.sim.js --seeds 2 --workers 1';
  const { failures } = JSON.parse(project.shell(`npx kelpie-dst ${storm} --json 2>/dev/null`).output) as StormReport;
  project.write({ 'shop.sim.accepted.json': JSON.stringify({ [String(failures[0]?.causes?.[0]?.id)]: 'known' }) });
  expect(project.shell(`npx kelpie-dst ${storm}`)).toMatchObject({
    code: 3,
    output: expect.stringContaining('No run has passed in shop:'),
  });
  expect(withConfig({ needsPassingRun: false }, storm).code).toBe(0);
});

test('a config that is a plain object is checked too', () => {
  const { code, output } = withConfig({ scenarios: ['./shop.sim.js'], invariant: [] }, 'storm --seeds 1');
  expect([code, output]).toEqual([2, expect.stringContaining("did you mean 'invariants'?")]);
});
