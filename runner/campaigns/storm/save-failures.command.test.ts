// @module-tag full
import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { UserProject } from '../../fixtures/user-project.js';

const simulationOf = (body: string): string =>
  `import { simulation } from 'kelpie-dst'; export default simulation('it', async (sim) => { ${body} });`;

const project = new UserProject({
  'fails.js': simulationOf("sim.assert(false, 'wrong');"),
  'hangs.js': simulationOf("await sim.host('a', () => { for (;;); }).finished;"),
  'hard.js': simulationOf(`const history = sim.history('counter');
    await Promise.all(Array.from({ length: 30 }, (_, bit) => history.operation('c' + bit, 'add', 2 ** bit, () => sim.sleep(1))));
    await history.operation('ann', 'read', null, async () => -1);`),
  'leaks.js': simulationOf(
    "sim.host('a', (host) => host.handle(() => 0)); await sim.host('b', (host) => host.request('a', (globalThis.runs = (globalThis.runs ?? 0) + 1))).finished;",
  ),
  // Interrupts the storm once it has saved a case, which is before it explains the case.
  'interrupt.cjs': `if (require('node:worker_threads').isMainThread)
    setInterval(() => require('node:fs').existsSync('stopped/failures') && process.emit('SIGINT'), 1).unref();`,
  'own/failures/notes.md': 'mine',
  'own/failures/07-outage.json': '{}',
});
afterAll(() => project.remove());

const kelpie = (words: string) => project.shell(`node_modules/.bin/kelpie-dst ${words}`);
const savedIn = (out: string) => readdirSync(join(project.directory, out, 'failures')).sort();

test("a storm replaces the failures that it saved earlier, and leaves the user's files", () => {
  const storm = 'storm --scenario ./fails.js --seeds 1 --out own';
  expect(kelpie(storm).code).toBe(1);
  expect(savedIn('own')).toContain('01-assert-wrong.min.json');
  expect(kelpie(`${storm} --resume --no-shrink`).code).toBe(1);
  expect(savedIn('own')).toEqual(['01-assert-wrong.html', '01-assert-wrong.json', '01-assert-wrong.txt', '07-outage.json', 'notes.md']);
});

test('a storm saves a case that hangs its thread without shrinking it', () => {
  expect(kelpie('storm --scenario ./hangs.js --seeds 1 --out hung').code).toBe(1);
  expect(savedIn('hung').map((name) => name.replace(/^01-hang[^.]*/, ''))).toEqual(['.html', '.json', '.txt']);
});

test('a storm does not shrink a history that is too hard to check', () => {
  expect(kelpie('storm --scenario ./hard.js --seeds 1 --out hard').output).toContain('the search reached its bound');
  expect(savedIn('hard').map((name) => name.replace(/^01-unknown[^.]*/, ''))).toEqual(['.html', '.json', '.txt']);
});

test('replay and shrink do not blame changed code for a saved nondeterminism', () => {
  expect(kelpie('storm --scenario ./leaks.js --seeds 45 --workers 1 --out leaked').code).toBe(1);
  const replayed = kelpie('replay leaked/failures/01-*.json');
  expect(replayed.code).toBe(1);
  expect(replayed.output).not.toContain('has changed');
  expect(kelpie('shrink leaked/failures/01-*.json')).toEqual({ code: 2, output: expect.stringContaining('two runs are compared') });
});

test('state that survives a run is found even if the second process repeats every seed in the same order', () => {
  const { code, output } = kelpie('storm --scenario ./leaks.js --seeds 3 --workers 1 --check-determinism');
  expect([code, output]).toEqual([1, expect.stringContaining('nondeterminism')]);
});

test('an interrupted storm names no report that it did not write', () => {
  const { code, output } = project.shell(
    'NODE_OPTIONS=--require=./interrupt.cjs node_modules/.bin/kelpie-dst storm --scenario ./fails.js --seeds 1 --out stopped',
  );
  expect([code, savedIn('stopped')]).toEqual([130, ['01-assert-wrong.json']]);
  expect(output).not.toContain('.txt');
});

test('report rejects shards that ran different sources', () => {
  const shard = (index: number) => kelpie(`storm --scenario ./fails.js --seeds 3 --shard ${index}/3 --no-shrink --out shard-${index}`);
  shard(1);
  shard(2);
  writeFileSync(join(project.directory, 'added.js'), '');
  shard(3);
  expect(kelpie('report shard-1 shard-2').code).toBe(1);
  expect(kelpie('report shard-1 shard-2 shard-3')).toEqual({ code: 2, output: expect.stringContaining("'shard-3' ran different source") });
});
