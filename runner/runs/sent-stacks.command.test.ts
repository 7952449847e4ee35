import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { programs } from '../fixtures/recorded.js';

const CLI = join(import.meta.dirname, '../../dist/runner/cli.js');

test('the error page of express, which has a stack, is the same in another process', () => {
  const cwd = programs({
    'app.js': `const late = () => new Promise((_, reject) => setTimeout(() => reject(new Error('late')), 5));
      require('express')()
        .get('/timer', late)
        .get('/promise', async () => { await null; await (async () => { await null; throw new Error('later'); })(); })
        .listen(80);`,
    'app.sim.ts': `import { simulation } from 'kelpie-dst';
      export default simulation('errors', async (sim) => {
        await sim.host('app', './app.js').listening();
        const page = (path: string) => fetch('http://app/' + path).then((response) => response.text());
        const pages = await sim.host('client', async () => [await page('timer'), await page('promise')]).finished;
        sim.assert(pages.every((text) => text.includes('app.js')), 'a page has no stack');
      });`,
  })('.');
  const args = [CLI, 'run', '--scenario', './app.sim.ts', '--seed', '1', '--check-determinism'];
  expect(spawnSync(process.execPath, args, { cwd, encoding: 'utf8' }).stdout).toContain('verdict pass');
});
