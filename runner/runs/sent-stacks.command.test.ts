// @module-tag slow
import { spawnSync } from 'node:child_process';
import { renameSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { programs } from '../fixtures/recorded.js';

const CLI = join(import.meta.dirname, '../../dist/runner/cli.js');

const FILES = {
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
};

const run = (cwd: string, ...flags: string[]): string =>
  spawnSync(process.execPath, [CLI, 'run', '--scenario', './app.sim.ts', '--seed', '1', ...flags], { cwd, encoding: 'utf8' }).stdout;

test('the error page of express, which has a stack, is the same in another process', { tags: 'full' }, () => {
  expect(run(programs(FILES)('.'), '--check-determinism')).toContain('verdict pass');
});

test('it is the same in another directory', { tags: 'full' }, () => {
  const [here, there] = [programs(FILES)('.'), programs(FILES)('.')];
  const moved = `${there} (a longer name)`;
  renameSync(there, moved);
  const [one, other] = [here, moved].map((cwd) => JSON.parse(run(cwd, '--json')) as { verdict: string; traceHash: string });
  renameSync(moved, there);
  expect(other).toMatchObject({ verdict: 'pass', traceHash: one?.traceHash });
});

test('a crash is reported with the real path', () => {
  const cwd = programs({ ...FILES, 'app.js': "const error = new Error('early'); console.log(error.stack); throw error;" })('.');
  expect(run(cwd)).toContain(`${join(cwd, 'app.js')}:1:`);
});
