// @module-tag slow
import { expect, onTestFinished, test } from 'vitest';
import { COUNTER_FILES } from '../fixtures/counter-project.js';
import { UserProject } from '../fixtures/user-project.js';

test('a report of shards is undecided while one is missing', () => {
  const project = new UserProject({
    'idle.sim.js': "import { simulation } from 'kelpie-dst'; export default simulation('idle', (sim) => sim.sleep(1));",
  });
  onTestFinished(() => project.remove());
  const kelpie = (words: string) => project.shell(`node_modules/.bin/kelpie-dst ${words}`);
  for (const index of [1, 2, 3]) kelpie(`storm --seeds 3 --workers 1 --shard ${index}/3 --out s${index}`);
  const { code, output } = kelpie('report s1 s3 --json');
  expect([code, JSON.parse(output)]).toMatchObject([3, { missingShards: [2] }]);
  expect([kelpie('report s1').code, kelpie('report s1 s2 s3').code]).toEqual([3, 0]);
  expect(kelpie('report s2').output).toMatch(/caveat +No results of shard 1, 3/);
  expect(JSON.parse(project.read('s2/report.json'))).toMatchObject({ missingShards: [1, 3] });
  expect(project.read('s2/index.html')).toContain('No results of shard 1, 3');
});

test('the command for a nondeterministic run fails too', { tags: 'full' }, () => {
  const project = new UserProject({
    'leak.sim.js':
      "import { simulation } from 'kelpie-dst'; export default simulation('leak', (sim) => sim.sleep(globalThis.n = (globalThis.n ?? 0) + 1));",
  });
  onTestFinished(() => project.remove());
  const [command = ''] = /npx kelpie-dst run .*/.exec(project.shell('npx kelpie-dst storm --seeds 1 --workers 1').output) ?? [];
  expect(project.shell(command).code).toBe(1);
});

test('a report of a killed storm is undecided, and that of a storm whose budget ended is not', { tags: 'full' }, () => {
  const project = new UserProject({
    'idle.sim.js': "import { simulation } from 'kelpie-dst'; export default simulation('idle', (sim) => sim.sleep(1));",
  });
  onTestFinished(() => project.remove());
  const kelpie = (words: string) => project.shell(`node_modules/.bin/kelpie-dst ${words}`);
  /** Leaves two results of the shard, and a report that says so much. */
  const cut = (shard: string, report: object): void => {
    const lines = project.read(`${shard}/results.jsonl`).trim().split('\n');
    const stored = lines.flatMap((line) => (JSON.parse(line) as { results: { position: number }[] }).results);
    const results = stored.toSorted((a, b) => a.position - b.position);
    project.write({
      [`${shard}/results.jsonl`]: `${JSON.stringify({ results: results.slice(0, 2), visits: [] })}\n`,
      [`${shard}/report.json`]: JSON.stringify({ ...JSON.parse(project.read(`${shard}/report.json`)), ...report }),
    });
  };
  for (const index of [1, 2]) kelpie(`storm --seeds 40 --workers 1 --shard ${index}/2 --out s${index}`);
  for (const shard of ['s1', 's2']) cut(shard, { stopped: 'budget', seeds: 2 });
  expect([kelpie('report s1').code, kelpie('report s1 s2').code]).toEqual([3, 0]);
  // It was resumed after its first run, and then killed.
  cut('s2', { seeds: 1 });
  expect([kelpie('report s2').code, kelpie('report s1 s2').code]).toEqual([3, 3]);
  project.shell('rm s1/report.json');
  const { code, output } = kelpie('report s1');
  expect(code).toBe(3);
  expect(output).toMatch(/^2 of 2 runs passed, but the storm is incomplete\n.*18 runs not done.*--resume/s);
});

test('a report names shards of different versions', () => {
  const project = new UserProject(COUNTER_FILES);
  onTestFinished(() => project.remove());
  for (const shard of [1, 2]) project.shell(`kelpie-dst storm --seeds 2 --workers 1 --shard ${shard}/2 --out shard-${shard}`);
  const { origin: _, ...header } = JSON.parse(project.read('shard-2/storm.json'));
  project.write({ 'shard-2/storm.json': JSON.stringify(header) });
  expect(project.shell('kelpie-dst report shard-1 shard-2')).toMatchObject({
    code: 0,
    output: expect.stringContaining("'shard-2' ran with an earlier version of kelpie-dst"),
  });
});
