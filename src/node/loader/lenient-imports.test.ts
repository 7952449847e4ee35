/** A run has a caveat for an import exactly if real Node refuses it. */
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { draw } from '../../../runner/cases/draw.js';
import { runHere } from '../../../runner/testing/run-here.js';
import type { ProgramOptions } from '../../core/environment.js';
import { simulation } from '../simulation.js';
import { type Files, projectWith } from './fixtures/projects.js';

const FILES: Files = {
  'package.json': JSON.stringify({ type: 'module', imports: { '#short': './a', '#full': './a.js' } }),
  'a.js': '',
  'a b.js': '',
  'linked.js': { link: 'a.js' },
  script: '',
  'typed.ts': '',
  'view.jsx': '',
  'data.json': '{ "version": 1 }',
  'routes/index.js': '',
  'node_modules/plain/package.json': '{ "main": "lib" }',
  'node_modules/plain/lib.js': '',
  'node_modules/plain/sub/index.js': '',
  'node_modules/mainless/index.js': '',
  'node_modules/@scope/mainless/index.js': '',
  'node_modules/mapped/package.json': '{ "exports": { "./x": "./x.js", "./all/*": "./*" } }',
  'node_modules/mapped/x.js': '',
};

async function caveatsOf(entry: string, options?: ProgramOptions): Promise<readonly string[]> {
  const scenario = simulation('imports', async (sim) => void (await sim.host('one', entry, options).finished));
  const { run } = await runHere(draw(0, scenario, { faults: [] }), { scenario, faults: [] });
  expect(run.reason).toBeUndefined();
  return run.caveats?.map(({ text }) => text) ?? [];
}

test.each([
  ...[
    './a.js',
    './a',
    './a.js?again',
    './a%20b.js',
    './a.js#part',
    './linked.js',
    './script',
    './typed.js',
    './view.jsx',
    './routes',
    './routes/',
    './data.json',
  ].map((name) => `import '${name}'`),
  ...[
    'plain',
    'plain/lib',
    'plain/lib.js',
    'plain/sub',
    'plain/package.json',
    'mainless',
    '@scope/mainless',
    'mapped/x',
    '#full',
    'fs',
  ].map((name) => `import '${name}'`),
  "import './data.json' with { type: 'json' }",
  "import './data.json' assert { type: 'json' }",
  "export { default } from './data.json' with { type: 'json' }",
  "import { version } from './data.json' with { type: 'json' }",
  "import * as data from './data.json' with { type: 'json' }",
  "export { version } from './data.json' with { type: 'json' }",
  "export * from './a'",
  "await import('./a')",
  "await import('./data.json')",
  "await import('./data.json', { with: { type: 'json' } })",
  "await import(new URL('./a.js', import.meta.url))",
  "import.meta.resolve('plain/package.json')",
])('%s', { tags: 'slow' }, async (source) => {
  const entry = join(projectWith({ ...FILES, 'main.js': source }), 'main.js');
  expect(await caveatsOf(entry)).toHaveLength(spawnSync(process.execPath, [entry]).status === 0 ? 0 : 1);
});

test('the caveat names the file and the import, and TypeScript gets none', async () => {
  const root = projectWith({ ...FILES, 'main.ts': "import './a'; import './data.json'; import './b';", 'b.js': "import './routes';" });
  expect(await caveatsOf(join(root, 'main.ts'))).toEqual([
    "/app/b.js imports './routes', which loads here but not in Node. Unless the program runs through tsx or a bundler, name the file index.js in full.",
  ]);
});

test('replaced modules and files of the host get none', async () => {
  const root = projectWith({ ...FILES, 'main.js': "import 'stripe'; import 'plain'; import './given.js';" });
  const modules = { stripe: join(root, 'view.jsx'), plain: join(root, 'data.json') };
  expect(await caveatsOf(join(root, 'main.js'), { modules, files: { 'given.js': '' } })).toEqual([]);
});
