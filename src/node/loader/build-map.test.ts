import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type BuildOptions, buildSync } from 'esbuild';
import { expect, test } from 'vitest';
import { printedBy, projectWith } from './fixtures/projects.js';

function built(options: BuildOptions = {}): string {
  const root = projectWith({ 'src/main.ts': 'interface Gone {}\n\n\nconsole.log(/\\/app\\S+?:\\d+/.exec(new Error().stack)[0]);' });
  buildSync({ entryPoints: [join(root, 'src/main.ts')], outdir: join(root, 'dist'), sourcemap: true, ...options });
  return root;
}

test.each<BuildOptions>([{}, { sourcemap: 'inline' }, { bundle: true, minify: true }])(
  'a program built with %j has the lines of its source',
  async (options) => expect(await printedBy(join(built(options), 'dist/main.js'))).toEqual(['/app/src/main.ts:4']),
);

test.each([
  ['its map is missing', (root: string) => rmSync(join(root, 'dist/main.js.map'))],
  ['its map is damaged', (root: string) => writeFileSync(join(root, 'dist/main.js.map'), '{"sources":')],
  ['its source is missing', (root: string) => rmSync(join(root, 'src/main.ts'))],
])('a built program keeps its own lines if %s', async (_, damage) => {
  const root = built();
  damage(root);
  expect(await printedBy(join(root, 'dist/main.js'))).toEqual(['/app/dist/main.js:1']);
});

type MapFile = { readonly sources: readonly string[] };

test.each<[string, (map: MapFile) => object]>([
  ['sections', (map) => ({ version: 3, sections: [{ offset: { line: 0, column: 0 }, map }] })],
  ['a source that is no file', (map) => ({ ...map, sources: [...map.sources, 'webpack://shop/webpack/bootstrap'] })],
  ['the URLs of webpack', (map) => ({ ...map, sources: ['webpack://@acme/shop/./src/main.ts?1f0c'] })],
  ['the URLs of Turbopack', (map) => ({ ...map, sources: ['turbopack:///[project]/src/m%61in.ts'] })],
  ['a root', (map) => ({ ...map, sourceRoot: '../src', sources: ['main.ts'] })],
])('a map with %s leads to the source', async (_, change) => {
  const path = join(built(), 'dist/main.js');
  writeFileSync(`${path}.map`, JSON.stringify(change(JSON.parse(readFileSync(`${path}.map`, 'utf8')) as MapFile)));
  expect(await printedBy(path)).toEqual(['/app/src/main.ts:4']);
});
