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
