/** What can be seen on one platform. `.ci/platforms` compares the runs of several. */
import dns from 'node:dns';
import fs from 'node:fs';
import os from 'node:os';
import { getSystemErrorMap } from 'node:util';
import zlib from 'node:zlib';
import { expect, onTestFinished, test } from 'vitest';
import { withRealPaths, withSeenPaths } from '../../sim/hosts/stack-paths.js';
import { printed } from '../loader/fixtures/projects.js';
import { DNS_HINTS, FILE_FLAGS, translateFlags } from './constants.js';
import { withUnixHeader } from './gzip-header.js';
import { FS_CONSTANTS, osMembers } from './modules.js';
import { LINUX, REAL } from './platform-facts.js';
import { SYSTEM_ERRORS } from './system-errors.js';

test.runIf(process.platform === 'linux' && process.arch === 'x64')('the constants are those of x64 Linux', () => {
  expect(FS_CONSTANTS).toEqual(fs.constants);
  expect(osMembers(() => LINUX)).toMatchObject({ constants: os.constants });
  expect(dns).toMatchObject(DNS_HINTS);
  expect(SYSTEM_ERRORS).toEqual(getSystemErrorMap());
});

test('flags are translated where two platforms swap their values', () => {
  const arm64 = { ...FILE_FLAGS, O_DIRECT: FILE_FLAGS.O_DIRECTORY, O_DIRECTORY: FILE_FLAGS.O_DIRECT };
  expect(translateFlags(arm64.O_DIRECTORY | arm64.O_RDWR, arm64, FILE_FLAGS)).toBe(FILE_FLAGS.O_DIRECTORY | FILE_FLAGS.O_RDWR);
});

test('only a native package, and what it calls, sees the real platform', async () => {
  const before = { ...REAL };
  onTestFinished(() => void Object.assign(REAL, before));
  Object.assign(REAL, { platform: 'darwin', arch: 'arm64' });
  const lines = await printed({
    'main.js': `const probe = require('probe');
      console.log(probe());
      console.log(require('native').binary);
      console.log(require('native').call(() => probe()));`,
    'node_modules/probe/package.json': '{ "name": "probe" }',
    'node_modules/probe/index.js': "module.exports = () => process.platform + ' ' + require('os').arch();",
    'node_modules/native/package.json': '{ "name": "native", "optionalDependencies": { "native-darwin-arm64": "1" } }',
    'node_modules/native/index.js': "exports.binary = require('probe')(); exports.call = (back) => back();",
  });
  expect(lines).toEqual(['linux x64', 'darwin arm64', 'linux x64']);
});

test.each([
  ['npm', 'node_modules/thrower', {}],
  ['a workspace', '../node_modules/thrower', {}],
  [
    'pnpm',
    'node_modules/.pnpm/thrower@1/node_modules/thrower',
    { 'node_modules/thrower': { link: '.pnpm/thrower@1/node_modules/thrower' } },
  ],
])('a stack does not show the layout of %s', async (_name, directory, links) => {
  const lines = await printed({
    'main.js': "console.log(require('thrower')().split('\\n')[1]);",
    [`${directory}/index.js`]: '\nmodule.exports = () => new Error().stack;',
    ...links,
  });
  expect(lines).toEqual([expect.stringContaining('(/app/node_modules/thrower/index.js:2:24)')]);
});

test('call sites and file URLs name the simulated disk', async () => {
  const lines = await printed({
    'main.js': "console.log(require('caller'), typeof new Error().stack, require('url').pathToFileURL('a/').href);",
    'node_modules/caller/index.js': `const usual = Error.prepareStackTrace;
      Error.prepareStackTrace = (error, sites) => sites;
      module.exports = new Error().stack[0].getFileName();
      Error.prepareStackTrace = usual;`,
  });
  expect(lines).toEqual(['/app/node_modules/caller/index.js string file:///app/a/']);
});

test.each(['C:\\my shop\\a.js', 'file:///C:/my%20shop/a.js'])('a stack hides %s, and a report gets it back', (path) => {
  const seen = withSeenPaths(`    at buy (${path}:1:2)`, () => '/app/a.js');
  expect(seen).toBe('    at buy (/app/a.js:1:2)');
  expect(withRealPaths(seen)).toBe('    at buy (C:\\my shop\\a.js:1:2)');
});

test('gzip of Windows gets the header of Linux', () => {
  const bytes = withUnixHeader(zlib.gzipSync('text').fill(10, 9, 10)) as Buffer;
  expect(bytes.toString('hex', 0, 10)).toBe('1f8b0800000000000003');
  expect(zlib.gunzipSync(bytes).toString()).toBe('text');
});

test('util.getCallSites has only frames of the program, on the simulated disk', async () => {
  const lines = await printed({
    'main.mjs': `import { getCallSites } from 'node:util';
      const where = () => getCallSites().map((site) => site.scriptName + ':' + site.lineNumber);
      console.log(...where());`,
  });
  expect(lines).toEqual(['/app/main.mjs:2 /app/main.mjs:3']);
});

test('evaluated code and paths of Windows name no real directory', async () => {
  const lines = await printed({
    'main.js': `Error.prepareStackTrace = (error, [site]) => site.getEvalOrigin();
      console.log(eval('new Error().stack'));
      console.log(require('path').win32.toNamespacedPath('a'));`,
  });
  expect(lines).toEqual([expect.stringContaining('(/app/main.js'), '\\app\\a']);
});
