import { join } from 'node:path';
import { expect, test } from 'vitest';
import { resultOf } from './fixtures/result-of.js';
import { printed, projectWith } from './loader/fixtures/projects.js';

const main = (version: string): string => `
  const fs = require('fs');
  fs.appendFileSync('views/visits', '${version}');
  const read = (path) => fs.readFileSync(path, 'utf8');
  console.log([read('views/page'), read('views/visits'), fs.readdirSync('views'), read('settings'), process.env.A, process.env.B].join(' '));
  require('net').createServer().listen(80);`;

test('a restart from another checkout replaces the files of the program, and keeps its data', async () => {
  const first = join(projectWith({ 'main.cjs': main('1'), 'views/page': 'old', 'views/gone': '' }), 'main.cjs');
  const second = join(projectWith({ 'main.cjs': main('2'), 'views/page': 'new' }), 'main.cjs');
  const logs = await resultOf(async (sim) => {
    const host = sim.host('one', first, { env: { A: 'a', B: 'b' }, files: { settings: 'slow' } });
    await host.listening();
    await host.restart(second, { env: { B: 'c' }, files: { settings: 'fast' } });
    await host.listening();
    await host.stop();
    host.restart();
    await host.listening();
    await host.restart({ env: { A: 'd' } });
    await host.listening();
    return host.logs;
  });
  expect(logs).toEqual([
    'old 1 gone,page,visits slow a b',
    'new 12 page,visits fast a c',
    'new 122 page,visits fast a c',
    'old 1221 gone,page,visits slow d b',
  ]);
});

test('a package stands for another, with its subpaths', async () => {
  const files = {
    'main.cjs': "console.log(require('queue'), require('queue/part'), require('queue-tools'))",
    'node_modules/queue/index.js': 'module.exports = 2',
    'node_modules/queue/part.js': 'module.exports = 2',
    'node_modules/queue-1/index.js': 'module.exports = 1',
    'node_modules/queue-1/part.js': 'module.exports = 1',
    'node_modules/queue-tools/index.js': 'module.exports = 3',
  };
  expect(await printed(files, { modules: { queue: 'queue-1' } })).toEqual(['1 1 3']);
});
