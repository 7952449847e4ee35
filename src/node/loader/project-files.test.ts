import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { resultOf } from '../fixtures/result-of.js';
import { printed, printedBy, projectWith } from './fixtures/projects.js';

const FS =
  "const fs = require('fs'), read = (path) => { try { return fs.readFileSync(path, 'utf8') } catch (error) { return error.code } };";

test('a program reads its project, and what it changes stays on its host', async () => {
  const root = projectWith({
    'main.js': `${FS} console.log(read('.env'), fs.readdirSync('views').join());
      fs.appendFileSync('.env', '!'); fs.renameSync('views', 'pages'); fs.rmSync('pages/a'); fs.writeFileSync('new', '');
      console.log(read('.env'), read('views/b'), read('pages/a'), read('pages/b'), fs.readdirSync('.').join());`,
    '.env': 'A=1',
    'views/a': 'a',
    'views/b': 'b',
    '.git/HEAD': '',
  });
  expect(await printedBy(join(root, 'main.js'))).toEqual(['A=1 a,b', 'A=1! ENOENT ENOENT b .env,main.js,new,package.json,pages']);
  expect([readFileSync(join(root, '.env'), 'utf8'), readdirSync(join(root, 'views'))]).toEqual(['A=1', ['a', 'b']]);
});

test('nothing outside the project is visible, also not through links', async () => {
  const lines = await printed({
    'main.js': `${FS} for (const path of ['inside', 'outside', 'above/secret', '../secret', '/up1/secret', 'circle/main.js', 'broken']) console.log(read(path));`,
    text: 'text',
    '../secret': 'secret',
    inside: { link: 'text' },
    outside: { link: '../secret' },
    above: { link: '..' },
    circle: { link: '.' },
    broken: { link: 'none' },
  });
  expect(lines).toEqual(['text', ...Array.from({ length: 6 }, () => 'ENOENT')]);
});

test('the program of a package reads the project that has installed it', async () => {
  const files = { 'node_modules/server/main.js': `${FS} console.log(read('a'))`, 'node_modules/server/package.json': '{}', a: 'a' };
  expect(await printed(files)).toEqual(['a']);
});

test('the client that Prisma generates is visible, and caches beside it are not', async () => {
  const main = `${FS} console.log(read('node_modules/.prisma/client/schema.prisma'), read('node_modules/.cache/a'))`;
  const files = { 'main.js': main, 'node_modules/.prisma/client/schema.prisma': 'schema', 'node_modules/.cache/a': 'a' };
  expect(await printed(files)).toEqual(['schema ENOENT']);
});

test('the option files wins, and leaves the rest of a folder', async () => {
  const files = { 'main.js': `${FS} console.log(read('config/a'), read('config/b'))`, 'config/a': 'a', 'config/b': 'b' };
  expect(await printed(files, { files: { 'config/a': 'given' } })).toEqual(['given b']);
});

test('a removed file stays removed after a restart, and the others stay', async () => {
  const root = projectWith({
    'main.js': `${FS} console.log(read('a'), read('b')); fs.rmSync('a', { force: true }); fs.fsyncSync(fs.openSync('.')); setInterval(() => {}, 1000);`,
    a: 'a',
    b: 'b',
  });
  const lines = await resultOf(async (sim) => {
    const host = sim.host('one', join(root, 'main.js'));
    await sim.sleep(1_000);
    host.crash();
    host.restart();
    await sim.sleep(1_000);
    return host.logs;
  });
  expect(lines).toEqual(['a b', 'ENOENT b']);
});
