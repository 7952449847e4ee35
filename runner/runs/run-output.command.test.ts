import { spawnSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { bin } from '../fixtures/built.js';
import { programs } from '../fixtures/recorded.js';

test('run prints the output of a host up to its last line', () => {
  const cwd = programs({
    'app.js': "for (let line = 1; line <= 3000; line++) console.log('line', line, '.'.repeat(50));",
    'app.sim.ts': `import { simulation } from 'kelpie-dst';
      export default simulation('prints', async (sim) => void (await sim.host('app', './app.js').finished));`,
  })('.');
  const { stderr, status } = spawnSync(process.execPath, [bin, 'run', '--scenario', './app.sim.ts', '--seed', '1'], {
    cwd,
    encoding: 'utf8',
  });
  expect([status, stderr.trimEnd().split('\n').at(-1)]).toEqual([0, expect.stringContaining('line 3000 ')]);
});
