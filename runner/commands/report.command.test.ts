import { expect, onTestFinished, test } from 'vitest';
import { UserProject } from '../fixtures/user-project.js';

test('a report of several shards is undecided while one is missing', () => {
  const project = new UserProject({
    'idle.sim.js': "import { simulation } from 'kelpie-dst'; export default simulation('idle', (sim) => sim.sleep(1));",
  });
  onTestFinished(() => project.remove());
  const kelpie = (words: string) => project.shell(`node_modules/.bin/kelpie-dst ${words}`);
  for (const index of [1, 2, 3]) kelpie(`storm --seeds 3 --workers 1 --shard ${index}/3 --out s${index}`);
  const { code, output } = kelpie('report s1 s3 --json');
  expect([code, JSON.parse(output)]).toMatchObject([3, { missingShards: [2] }]);
  expect([kelpie('report s1').code, kelpie('report s1 s2 s3').code]).toEqual([0, 0]);
});

test('the command for a nondeterministic run fails too', () => {
  const project = new UserProject({
    'leak.sim.js':
      "import { simulation } from 'kelpie-dst'; export default simulation('leak', (sim) => sim.sleep(globalThis.n = (globalThis.n ?? 0) + 1));",
  });
  onTestFinished(() => project.remove());
  const [command = ''] = /npx kelpie-dst run .*/.exec(project.shell('npx kelpie-dst storm --seeds 1 --workers 1').output) ?? [];
  expect(project.shell(command).code).toBe(1);
});
