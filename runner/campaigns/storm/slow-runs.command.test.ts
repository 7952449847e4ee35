// @module-tag slow
import { afterAll, expect, test } from 'vitest';
import { UserProject } from '../../fixtures/user-project.js';

const project = new UserProject({
  'slow.sim.js': `import { simulation } from 'kelpie-dst';
export default simulation('a run takes about a second', async (sim) => {
  let sum = 0;
  for (let index = 0; index < 1e8; index++) sum = (sum + index) % 1_000_003;
  await sim.sleep(1 + (sum % 2));
});`,
});
afterAll(() => project.remove());

test('the budget ends a storm within a batch, and the slow runs so far are stored', () => {
  const { output } = project.shell('kelpie-dst storm --scenario ./slow.sim.js --seeds 16 --workers 1 --budget 500ms --out found');
  const lines = project.read('found/results.jsonl').trim().split('\n');
  const stored = lines.flatMap((line) => JSON.parse(line).results as unknown[]);
  expect(stored.length, output).toBeLessThan(8);
  expect(JSON.parse(project.read('found/report.json'))).toMatchObject({ stopped: 'budget', seeds: stored.length });
});
