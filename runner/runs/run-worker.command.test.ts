// @module-tag slow
import { spawnSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { bin } from '../fixtures/built.js';
import { programs } from '../fixtures/recorded.js';

test('run prints the output of a simulation up to its last line', () => {
  const cwd = programs({
    'app.sim.ts': `import { simulation } from 'kelpie-dst';
      export default simulation('prints', async () => { for (let line = 1; line <= 300; line++) console.log('line', line, '.'.repeat(1000)); });`,
  })('.');
  const { stderr, status } = spawnSync(process.execPath, [bin, 'run', '--scenario', './app.sim.ts', '--seed', '1'], {
    cwd,
    encoding: 'utf8',
  });
  expect([status, stderr.trimEnd().split('\n').at(-1)]).toEqual([0, expect.stringContaining('line 300 ')]);
});

test('replay fails for a seed that fails once and then passes', { tags: 'full' }, () => {
  const cwd = programs({
    'app.sim.ts': `import { simulation } from 'kelpie-dst';
      import { threadId } from 'node:worker_threads';
      export default simulation('flaky', async (sim) => sim.assert(threadId % 2 === Number(process.env.PASSES), 'another thread'));`,
  })('.');
  const replays = ['0', '1'].map((PASSES) =>
    spawnSync(process.execPath, [bin, 'replay', '1', '--scenario', './app.sim.ts', '--json'], {
      cwd,
      encoding: 'utf8',
      env: { ...process.env, PASSES },
    }),
  );
  const gone = replays.find(({ stdout }) => (JSON.parse(stdout) as { outcome: string }).outcome === 'gone');
  expect([gone?.status, gone?.stdout]).toEqual([1, expect.stringContaining('not deterministic')]);
});
