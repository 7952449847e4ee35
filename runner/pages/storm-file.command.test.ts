// @module-tag slow
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { bin } from '../fixtures/built.js';
import { programs } from '../fixtures/recorded.js';

test('the page of a storm has no path of this machine', () => {
  const pathOf = programs({
    'app.sim.ts': `import { simulation } from 'kelpie-dst';
      const file = process.cwd() + '/data';
      export default simulation('fails', async (sim) => sim.assert(false, 'cannot read ' + file));`,
  });
  spawnSync(process.execPath, [bin, 'storm', '--scenario', './app.sim.ts', '--seeds', '1', '--no-shrink', '--out', 'found'], {
    cwd: pathOf('.'),
  });
  const page = readFileSync(pathOf('found/index.html'), 'utf8');
  expect([page.includes('cannot read ./data'), page.includes(pathOf('.'))]).toEqual([true, false]);
});
