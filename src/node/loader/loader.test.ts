/** Programs print the same as hosts and in real Node. The first file of each project is its entry. */
import { execFileSync, spawn } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { checkSeeds } from '../../../runner/testing/check-seeds.js';
import { simulation } from '../simulation.js';
import { expectAsInNode } from '../fixtures/as-in-node.js';
import { type Files, printed, printedBy, projectWith } from './fixtures/projects.js';

const attempt = 'const attempt = async (work) => { try { return await work() } catch (error) { return error.code ?? error.name } };';

const PROJECTS: Readonly<Record<string, Files>> = {
  'live bindings': {
    'main.mjs': `import { a, b, c, d, change, f } from './values.mjs'; import * as all from './values.mjs'; import { renamed } from './again.mjs';
      console.log(a, b, c, d, f()); change(); console.log(a, b, c, d, f(), all.a, renamed, Object.keys(all).join(), String(all[Symbol.toStringTag]));`,
    'again.mjs': "export { a as renamed } from './values.mjs'",
    'values.mjs': `export let a = 1, b = a + 1
      export var { c, e: [d = 4] } = { c: 3, e: [] }
      export function f() { return 'first' }
      export function change() { a++; [b] = [b * 10]; for (c of [7, 8]) ; ({ d } = { d: a += 5 }); f = () => 'second'; { let a; a = 0 } return(a)=a }`,
  },
  'a package without package.json does not take the type of the project': {
    'main.js': "import { one } from 'bare'; console.log(one);",
    'package.json': '{ "type": "module" }',
    'node_modules/bare/index.js': 'exports.one = 1;',
  },
  'default exports': {
    'main.mjs': `import a from './a.mjs'; import b from './b.mjs'; import c from './c.mjs'; import d from './d.mjs'; import e, { 'a name' as n } from './e.mjs';
      import f from './f.mjs'; console.log(a.name, a(), b.name, c.name, d, e.name, n, await f().next());`,
    'a.mjs': 'export default function () { return 1 }\n(() => 0)()',
    'b.mjs': 'export default class {}\n[1].map(String)',
    'c.mjs': 'export default (() => 1);',
    'd.mjs': 'export default 1 + 2 // no semicolon',
    'e.mjs': "export default class Note { static self = Note }; const n = 'ä😀'; export { n as 'a name' }",
    'f.mjs': 'export default async function* () { yield 5 }',
  },
  'a circle of ES modules': {
    'main.mjs':
      "import { call } from './b.mjs'; export function early() { return 'hoisted' } export const one = 1, two = call(); console.log(two);",
    'b.mjs': "import { early, one } from './main.mjs'; console.log(early()); export const call = () => one + 1;",
  },
  'export * in a circle, and from CommonJS': {
    'main.mjs':
      "import * as a from './a.mjs'; import { inA, inC, space } from './b.mjs'; console.log(Object.keys(a).filter((name) => name.length < 9).join(), inA, inC, space.inC);",
    'a.mjs': "export * from './b.mjs'; export const inA = 1; export default 0;",
    'b.mjs': "export * from './a.mjs'; export * from './c.cjs'; export * as space from './c.cjs'; export const inB = 2;",
    'c.cjs': "module.exports = require('./d.cjs');",
    'd.cjs': 'exports.inC = 3;',
  },
  'the order of top-level await': {
    'main.mjs': "import './slow.mjs'; import './quick.mjs'; import './after.mjs'; console.log('main');",
    'slow.mjs': "console.log('slow begins'); await new Promise((go) => setTimeout(go, 5)); console.log('slow ends');",
    'quick.mjs': "console.log('quick');",
    'after.mjs': "import './slow.mjs'; for await (const one of [1]) console.log('after', one);",
  },
  'errors of import and require': {
    'main.cjs': `${attempt} (async () => { for (const work of [
      () => require('./none'), () => import('./none.mjs'), () => import('./lacks.mjs'), () => import('./throws.mjs'), () => import('./throws.mjs'),
      () => require('./waits.mjs'), () => require('./broken.json'), () => require('./broken.cjs'), () => require(5), () => require('./flaky.cjs'), () => require('./flaky.cjs'),
    ]) console.log(await attempt(work)) })();`,
    'lacks.mjs': "import { none } from './waits.mjs';",
    'throws.mjs': "console.log('once'); throw new RangeError();",
    'waits.mjs': 'await 0; export {};',
    'broken.json': '{',
    'broken.cjs': 'const = 1',
    'flaky.cjs': "console.log('again'); throw new TypeError();",
  },
  'computed names, the cache, and circles of CommonJS': {
    'main.js': `#!/usr/bin/env node
      const name = './' + 'count'; console.log(require(name), require(name)); delete require.cache[require.resolve(name)]; console.log(require(name));
      exports.early = 1; console.log(require('./folder'), require('./data'), require.main === module, this === exports, module.children.length > 0);
      const process = 'own'; console.log(process); Function('name', 'return import(name)')('node:path').then(({ sep }) => console.log(sep)); return;`,
    'count.js': 'module.exports = globalThis.count = (globalThis.count ?? 0) + 1;',
    'folder/index.js': "module.exports = require('..//main').early;",
    'data.json': '\uFEFF{ "a": 1 }',
  },
  'hooks of require': {
    'main.cjs': `const Module = require('module'); const { require: original } = Module.prototype;
      Module.prototype.require = function (name) { console.log('asked for', name); return original.call(this, name) };
      require.extensions['.txt'] = (module, file) => module._compile('module.exports = ' + JSON.stringify(require('fs').readFileSync(file, 'utf8')), file);
      console.log(require('./outer.cjs'));`,
    'outer.cjs': "module.exports = require('./words.txt');",
    'words.txt': 'some words',
  },
  'a preloaded hook in a package of ES modules': {
    'main.cjs': `const { Module } = require('module'); Module._preloadModules(); Module._preloadModules([__dirname + '/hook.cjs']);
      console.log(require('./query.sql'));`,
    'hook.cjs': "require.extensions['.sql'] = (module, file) => module._compile('module.exports = 7', file);",
    'query.sql': 'select 7',
    'package.json': '{ "type": "module" }',
  },
  'the place and the kind of each file': {
    'main.mjs': `import { createRequire } from 'node:module'; import { relative } from 'node:path'; import { place } from './lib/place.js';
      const require = createRequire(import.meta.url), again = await import('./lib/place.js?again');
      console.log(relative(import.meta.dirname, place), again.place === place, again.url.endsWith('?again'), require('./lib/place.js').place === place);
      console.log(import.meta.resolve('./x.js').endsWith('/x.js'), import.meta.resolve('fs'), typeof __dirname, this);`,
    'lib/place.js': 'export const place = import.meta.filename, url = import.meta.url;',
  },
  'conditions, imports and linked packages': {
    'main.mjs': `import both from 'both'; import own from '#own'; import linked from 'linked'; import hoisted from 'hoisted'; import { createRequire } from 'node:module';
      console.log(both, createRequire(import.meta.url)('both'), own, linked, hoisted);`,
    'package.json': '{ "imports": { "#own": "./own.cjs" } }',
    'own.cjs': "module.exports = 'own';",
    'node_modules/both/package.json': '{ "name": "both", "exports": { "import": "./a.mjs", "require": "./b.js" } }',
    'node_modules/both/a.mjs': "export default 'imported';",
    'node_modules/both/b.js': "module.exports = 'required';",
    'node_modules/linked': { link: '.pnpm/linked@1/node_modules/linked' },
    'node_modules/.pnpm/linked@1/node_modules/linked/index.js': "module.exports = require('inner');",
    'node_modules/.pnpm/linked@1/node_modules/inner/index.js': "module.exports = require('fs').readFileSync(__dirname + '/text', 'utf8');",
    'node_modules/.pnpm/linked@1/node_modules/inner/text': 'beside',
    '../node_modules/hoisted/package.json': '{ "name": "hoisted" }',
    '../node_modules/hoisted/index.js': "module.exports = require('fs').readdirSync(__dirname).join();",
  },
  'names of Node that are imported and never used, and lines without semicolons': {
    'main.mjs':
      "import { chdir, getuid } from 'node:process'; import { runMain } from 'node:module'; export const one = () => {}\n[1].forEach((n) => console.log(n))",
  },
  'a file of environment variables': {
    'main.cjs':
      "process.setSourceMapsEnabled(true); process.env.A = 'kept'; process.loadEnvFile(__dirname + '/.env'); console.log(process.env.A, process.env.B, typeof process.umask());",
    '.env': 'A=1\nB="two words"',
  },
  'global variables': {
    'main.cjs': `globalThis.fetch = () => 'wrapped'; global.settings = 1; sloppy = 2; Object.defineProperty(globalThis, 'fixed', { value: 3 }); globalThis[Symbol.for('s')] = 4;
      console.log(fetch(), settings, globalThis.sloppy, fixed, global[Symbol.for('s')], Object.hasOwn(globalThis, 'Array'), globalThis.process === process);
      delete globalThis.settings; console.log(typeof settings, 'settings' in global, Object.keys(globalThis).includes('sloppy'));`,
  },
};

test.each(Object.entries(PROJECTS))('as in Node: %s', async (_name, files) => {
  const entry = join(projectWith(files), Object.keys(files)[0] ?? '');
  const real = execFileSync(process.execPath, ['--no-warnings', entry], { encoding: 'utf8', env: {} });
  expect(await printedBy(entry)).toEqual(real.trimEnd().split('\n'));
});

const tsconfig = (compilerOptions: object) => JSON.stringify({ compilerOptions });

test.each(['commonjs', 'esnext'])('experimental decorators have metadata, with module %s', async (module) => {
  const lines = await printed({
    'main.ts': `import './reflect'; import { Kind, Level, Service, Shape } from '@lib/parts';
      const seen = (..._all: unknown[]) => undefined;
      @seen export class Note { static self = Note; @seen kind: Kind; @seen level: Level; @seen shape: Shape; constructor(@seen readonly service: Service) {} }
      console.log(Note.name, Object.keys(new Note(new Service())).join());`,
    'reflect.ts': '(Reflect as any).metadata = (_key: string, type: any) => () => console.log([type].flat()[0].name);',
    'lib/parts.ts': "export enum Kind { A = 'a' } export enum Level { Low } export interface Shape {} export class Service {}",
    'base.json': tsconfig({ experimentalDecorators: true, emitDecoratorMetadata: true, target: 'es2021' }),
    'tsconfig.json': JSON.stringify({ extends: './base.json', compilerOptions: { module, paths: { '@lib/*': ['./lib/*'] } } }),
  });
  expect(lines).toEqual(['String', 'Number', 'Object', 'Service', 'Note service']);
});

test.each([{ files: ['main.ts'] }, { include: ['lib'] }])(
  'paths apply to files that a tsconfig.json with %j does not list',
  async (listed) => {
    const lines = await printed({
      'main.ts': "import { name } from './shared/name'; console.log(name);",
      'shared/name.ts': "export { name } from '@lib/name';",
      'lib/name.ts': "export const name = 'found';",
      'tsconfig.json': JSON.stringify({ ...listed, compilerOptions: { paths: { '@lib/*': ['./lib/*'] } } }),
    });
    expect(lines).toEqual(['found']);
  },
);

test('standard decorators run', async () => {
  const main =
    'const named = (_: unknown, { name }: DecoratorContext) => console.log(name); @named class Note { @named save() {} } export {};';
  expect(await printed({ 'main.ts': main })).toEqual(['save', 'Note']);
});

test('TypeScript that compiles to CommonJS has its interoperation', async () => {
  const lines = await printed({
    'main.ts': "import name, { late } from './name.js'; import other = require('./other'); console.log(name, late, other, __filename);",
    'name.js': "Object.assign(exports, { __esModule: true, default: 'name', late: 'late' });",
    'other.ts': "export = 'other';",
    'tsconfig.json': tsconfig({ module: 'commonjs' }),
  });
  expect(lines).toEqual(['name late other /app/main.ts']);
});

test.each([
  [{}, 'called 1 called'],
  [{ esModuleInterop: true }, 'object 1 called'],
])('with %j, a namespace import of a CommonJS function is as callable as with tsc', async (options, expected) => {
  const lines = await printed({
    'main.ts': `import * as parser from './parser.js'; import plain from './parser.js';
      console.log(typeof parser === 'function' ? parser() : typeof parser, parser.one, plain());`,
    'parser.js': "module.exports = Object.assign(() => 'called', { one: 1 });",
    'tsconfig.json': tsconfig({ module: 'commonjs', ...options }),
  });
  expect(lines).toEqual([expected]);
});

test.each([
  ['main.ts', 'source source'],
  ['main.js', 'build build'],
])('beside both a source and its old build, %s imports %s', async (main, expected) => {
  const lines = await printed({
    [main]: "import a from './price'; import b from './price.js'; console.log(a, b);",
    'price.ts': "export default 'source';",
    'price.js': "export default 'build';",
    'package.json': '{ "type": "module" }',
  });
  expect(lines).toEqual([expected]);
});

test('a host may get other modules, and a replacement gets the original', async () => {
  const root = projectWith({
    'main.mjs': "import stripe from 'stripe'; import mail from './mail.mjs'; import os from 'node:os'; console.log(stripe, mail, os);",
    'mail.mjs': "export default 'real mail';",
    'fake.mjs': "export default 'fake';",
    'wrapped.mjs': "import mail from './mail.mjs'; export default 'wrapped ' + mail;",
  });
  const modules = { stripe: join(root, 'fake.mjs'), os: join(root, 'fake.mjs'), [join(root, 'mail.mjs')]: join(root, 'wrapped.mjs') };
  expect(await printedBy(join(root, 'main.mjs'), { modules })).toEqual(['fake wrapped real mail fake']);
});

test('modules on the disk of the host are loaded', async () => {
  const main = `require('fs').writeFileSync('/tmp/made.js', 'module.exports = 3'); console.log(require('./a.json'), require('./b'), require('/tmp/made'));`;
  expect(await printed({ 'main.js': main, 'a.json': '0' }, { files: { 'a.json': '1', 'b.json': '2' } })).toEqual(['1 2 3']);
});

test('a module may be a named pipe', async () => {
  const root = projectWith({ 'main.cjs': "console.log(require('./piped.cjs'))" });
  execFileSync('mkfifo', ['piped.cjs'], { cwd: root });
  const writer = spawn('sh', ['-c', 'echo module.exports = 1 > piped.cjs'], { cwd: root });
  expect(await printedBy(join(root, 'main.cjs')).finally(() => writer.kill())).toEqual(['1']);
});

test('transformed files are cached by their content', async () => {
  const files = { 'main.ts': "console.log('a' as string)", 'node_modules/.keep': '' };
  const root = projectWith(files);
  await printedBy(join(root, 'main.ts'));
  const cache = join(root, 'node_modules', '.cache');
  expect(readdirSync(cache, { recursive: true }).filter((name) => String(name).endsWith('.json'))).toHaveLength(1);
  expect(await printed({ ...files, 'main.ts': "console.log('b' as string)", 'node_modules/.cache': { link: cache } })).toEqual(['b']);
});

test.each([
  ['main.ts', '\nconst a: = 1', /main\.ts' does not compile: .*main\.ts:2:/],
  ['main.mjs', '\nexport const = 1', /main\.mjs' does not compile: .*main\.mjs:2:/],
  ['main.cjs', '\nconst = 1', /main\.cjs' does not compile: .*main\.cjs:2/],
  ['main.mjs', "import 'node:fs';\n\nthrow new Error('here')", /main\.mjs:3:/],
  ['main.cjs', "\n\nrequire('stripe')", /Cannot find module 'stripe'[\s\S]*main\.cjs:3:/],
])('an error in %s names its line', async (name, text, reason) => {
  const entry = join(projectWith({ [name]: text }), name);
  const scenario = simulation('tried', async (sim) => void (await sim.host('one', entry).finished));
  const said = await checkSeeds(scenario, { seeds: 1 }, {}).then((failure) => failure?.run.reason, String);
  expect(said).toMatch(reason);
  expect(said?.startsWith('UsageError')).toBe(reason.source.includes('does not compile'));
});

test('a decorator directly after a brace has metadata', async () => {
  const lines = await printed({
    'main.ts':
      '(Reflect as any).metadata = (_: string, type: any) => () => console.log(type.name); const d = () => {}; class A{@d p: string}',
    'tsconfig.json': tsconfig({ experimentalDecorators: true, emitDecoratorMetadata: true }),
  });
  expect(lines).toEqual(['String']);
});

test('a module is found beside the file of a call site', async () => {
  const main = `Error.prepareStackTrace = (_, [site]) => site.getFileName();
    console.log(require(require('path').join(new Error().stack, '../other.cjs')) === require('./other.cjs'));`;
  expect(await printed({ 'main.cjs': main, 'other.cjs': '' })).toEqual(['true']);
});

test('arguments become strings, as those of spawn do', async () =>
  expect(await printed({ 'main.cjs': 'console.log(typeof process.argv[2])' }, { args: [3 as never] })).toEqual(['string']));

test('what package.json does not export has the error code of Node', () =>
  expectAsInNode({
    'main.cjs': `(async () => { for (const name of ['p/hidden.js', 'p/package.json', 'p/outside', 'p/gone', '#none', 'none']) {
      try { require(name) } catch ({ code }) { console.log(name, code, await import(name).catch((error) => error.code)) } } })()`,
    'package.json': '{ "imports": {} }',
    'node_modules/p/package.json': '{ "exports": { "./outside": "../x.js", "./gone": "./gone.js" } }',
    'node_modules/p/hidden.js': '',
  }));
