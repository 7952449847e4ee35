import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { type Files, printed, printedBy, projectWith } from './fixtures/projects.js';

const HOOKS = `
  import { readFile } from 'node:fs/promises';
  let greeting;
  export const initialize = (data) => void (greeting = data);
  export async function resolve(specifier, context, next) {
    if (specifier === 'virtual:greeting') return { url: specifier, shortCircuit: true };
    return next(specifier.replace('~/', './steps/'));
  }
  export async function load(url, context, next) {
    const made = (value) => ({ format: 'module', source: 'export default ' + JSON.stringify(value), shortCircuit: true });
    if (url === 'virtual:greeting') return made(greeting);
    if (url.endsWith('.sql')) return made(await readFile(new URL(url), 'utf8'));
    const loaded = await next(url);
    return url.endsWith('one.mjs') ? { ...loaded, source: String(loaded.source).replace('OLD', 'new') } : loaded;
  }`;

test.each<[string, Files, string]>([
  [
    'hooks resolve, load and change modules',
    {
      'main.mjs': `import { register } from 'node:module';
        register('./hooks.mjs', import.meta.url, { data: 'hello' });
        register('data:text/javascript,export const resolve = (name, context, next) => next(name.replace("first", "~/one.mjs"))');
        console.log((await import('first')).text, (await import('first')) === (await import('./steps/one.mjs')));`,
      'hooks.mjs': HOOKS,
      'steps/one.mjs': `import greeting from 'virtual:greeting'; import sql from './a.sql'; import old from './old.cjs'; import { sep } from 'node:path';
        export const text = [greeting, sql, old, sep, 'OLD'].join();`,
      'steps/a.sql': 'select 1',
      'steps/old.cjs': 'module.exports = 2;',
    },
    'hello,select 1,2,/,new true',
  ],
  [
    'import() in eval gets the module of the process',
    {
      'main.mjs': `import * as own from './a.mjs';
        const name = './a.mjs';
        const indirect = (0, eval)('(url) => import(url)');
        console.log((await eval('import(name)')) === own, (await indirect(import.meta.resolve(name))) === own, eval('"import(a)"'));`,
      'a.mjs': 'export const a = 1;',
    },
    'true true import(a)',
  ],
])('%s', async (_, files, expected) => {
  const entry = join(projectWith(files), 'main.mjs');
  expect(execFileSync(process.execPath, ['--no-warnings', entry], { encoding: 'utf8' }).trim()).toBe(expected);
  expect(await printedBy(entry)).toEqual([expected]);
});

test('tsx and the hooks of other compilers are not run', async () => {
  const exports = { '.': './fails.js', './esm/api': './fails.js', './cjs/api': './fails.js' };
  const files = {
    'main.mjs': `import { register } from 'node:module'; import { tsImport } from 'tsx/esm/api'; import * as cjs from 'tsx/cjs/api';
      register('tsx', import.meta.url);
      console.log((await tsImport('./a.ts', import.meta.url)).a, cjs.require('./a.ts', import.meta.url).a);`,
    'a.ts': 'export const a: number = 1;',
    'node_modules/tsx/package.json': JSON.stringify({ exports }),
    'node_modules/tsx/fails.js': 'throw new Error("it needs a thread")',
  };
  expect(await printed(files)).toEqual(['1 1']);
});
