/** A program that works as a bundle of esbuild prints the same as a host. JavaScript has a caveat exactly if Node treats it otherwise. */
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { buildSync } from 'esbuild';
import { expect, test } from 'vitest';
import { draw } from '../../../runner/cases/draw.js';
import { runHere } from '../../../runner/testing/run-here.js';
import { simulation } from '../simulation.js';
import { type Files, projectWith } from './fixtures/projects.js';

const ALIASES = JSON.stringify({ compilerOptions: { baseUrl: '.', paths: { '@lib/*': ['./lib/*'] } } });
const FILES: Files = {
  'compiled.cjs': "Object.defineProperty(exports, '__esModule', { value: true }); exports.default = () => 'inner'; exports.named = 1;",
  'computed.cjs': 'Object.assign(exports, { one: 1 });',
  'barrel.mjs': "export * from './compiled.cjs'; export * from './computed.cjs'; export { one as renamed } from './computed.cjs';",
  'again.ts': "export { default } from './compiled.cjs';",
  'lib/word.js': "exports.word = 'word';",
  'mail.txt': 'Thank you.',
  'query.sql': 'select 1',
  'page.css': 'a { color: red }',
  'card.module.css': '.title { margin: 0.5em }',
  'view.tsx': 'export const view = 1;',
  'node_modules/field/package.json': '{ "module": "esm.js" }',
  'node_modules/field/esm.js': 'export default 1;',
  'node_modules/source/package.json': '{ "main": "index.ts" }',
  'node_modules/source/index.ts': "export * from './part';",
  'node_modules/source/part.ts': 'export const part: number = 1;',
};

async function hosted(entry: string): Promise<{ readonly output: string; readonly hasCaveat: boolean }> {
  let output = '';
  const scenario = simulation('bundled', async (sim) => {
    const host = sim.host('one', entry);
    await host.finished;
    output = host.logs.join('\n');
  });
  const { run } = await runHere(draw(0, scenario, { faults: [] }), { scenario, faults: [] });
  expect(run.reason).toBeUndefined();
  return { output, hasCaveat: run.caveats !== undefined };
}

const outputInNode = (file: string): string => spawnSync(process.execPath, [file], { encoding: 'utf8', env: {} }).stdout.trimEnd();

test.each<readonly [string, string, Files?]>([
  ['main.ts', "import greet from './compiled.cjs'; console.log(greet())"],
  ['main.ts', "import greet from './again'; console.log(typeof greet)"],
  ['main.ts', "import * as all from './compiled.cjs'; console.log(all.default())"],
  ['main.ts', "import('./compiled.cjs').then(({ default: greet }) => console.log(greet()))"],
  ['main.ts', "import * as all from './computed.cjs'; console.log({ ...all }.one)"],
  ['main.ts', "import { part } from 'source'; import { view } from './view.jsx'; console.log(part, view)"],
  ['main.mts', "import all from './compiled.cjs'; console.log(typeof all)"],
  ['main.js', "import greet from './compiled.cjs'; console.log(greet())"],
  ['main.mjs', "import { one } from './computed.cjs'; console.log(one)"],
  ['main.mjs', "import * as all from './computed.cjs'; console.log(all.one)"],
  ['main.mjs', "import { one, renamed } from './barrel.mjs'; console.log(one, renamed)"],
  ['main.mjs', "console.log(require('./computed.cjs').one, __dirname.length > 0, require.main === module)"],
  ['main.mjs', "import one from 'field'; console.log(one)"],
  ['main.mjs', "import mail from './mail.txt'; console.log(mail)"],
  ['main.cjs', "console.log(require('./mail.txt'))"],
  [
    'main.mjs',
    "import a from './query.sql' with { type: 'text' }; import b from './query.sql' with { type: 'bytes' }; console.log(a, b[0])",
  ],
  ['main.mjs', "import './page.css'; import names from './card.module.css'; console.log(names)"],
  ['main.mjs', "import one from 'data:text/javascript,export default 1'; console.log(one)"],
  ['main.mjs', 'const named = (_, { name }) => console.log(name); @named class Note {}'],
  ['main.mjs', "{ using one = { [Symbol.dispose]: () => console.log('closed') } }"],
  ['main.js', "import { word } from './lib/word.js'; console.log(word)", { 'package.json': '{ "type": "commonjs" }' }],
  ['main.mjs', "import { word } from '@lib/word.js'; console.log(word)", { 'tsconfig.json': ALIASES }],
  ['main.cjs', "console.log(require('@lib/word'), require('lib/word'))", { 'jsconfig.json': ALIASES }],
])('as in a bundle: %s %s', { tags: 'slow' }, async (...[name, source, more]) => {
  const root = projectWith({ ...FILES, ...more, [name]: source });
  const entry = join(root, name);
  const outfile = join(root, 'bundle.cjs');
  buildSync({ entryPoints: [entry], outfile, bundle: true, platform: 'node', target: 'node26', logLevel: 'silent' });
  const output = outputInNode(outfile);
  expect(output).not.toBe('');
  expect(await hosted(entry)).toEqual({ output, hasCaveat: name.endsWith('js') && outputInNode(entry) !== output });
});

test.each([
  ['main.ts', "import all from './compiled.cjs'; console.log((all as any).default())", 'inner'],
  ['main.ts', "import all from './compiled.cjs'; const { named } = all; console.log(named)", '1'],
  ['main.js', "import all from './compiled.cjs'; console.log(typeof all)", 'object'],
  ['main.mjs', "console.log(typeof require === 'undefined' || require('fs'))", 'true'],
  ['main.mjs', "const { dirname: __dirname } = import.meta; console.log(__dirname) // require('x')", '/app'],
  ['lib/index.js', "console.log('index')", 'index'],
])('a program for Node stays as it is: %s %s', async (name, source, output) => {
  const entry = join(projectWith({ ...FILES, [name]: source }), name.replace('/index.js', ''));
  expect(await hosted(entry)).toEqual({ output, hasCaveat: false });
});
