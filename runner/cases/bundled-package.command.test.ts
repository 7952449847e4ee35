// @module-tag slow
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { dirname, join, posix } from 'node:path';
import { expect, it } from 'vitest';
import { bin, built } from '../fixtures/built.js';
import { withSourceFiles } from '../runs/source-frames.js';

it('an error in the bundled code has a stack that names source files', () => {
  const program = `const { draw } = await import(${JSON.stringify(built('runner/cases/draw.js'))}); try { draw(); } catch (error) { console.log(error.stack); }`;
  const stack = (...flags: readonly string[]): string =>
    spawnSync(process.execPath, [...flags, '--input-type=module', '--eval', program], { encoding: 'utf8' }).stdout;
  const places = (text: string) => text.match(/\/runner\/cases\/draw\.ts:\d+/g);
  expect(places(stack())).toBeNull();
  expect(places(withSourceFiles(stack()))).toEqual(places(stack('--enable-source-maps')) ?? 'frames of draw.ts');
});

it.each([
  ['fetch.cjs', ['undici']],
  ['foundationdb.cjs', ['fdb-tuple', 'foundationdb']],
  ['reports/page/assets/page.js', ['@noble/hashes']],
])('%s begins with the notices of its packages', (path, packages) => {
  const notices = readFileSync(join(dirname(bin), '..', path), 'utf8').matchAll(/^\/\*! (\S+) \S+, MIT licence\n[^*]*Copyright/gm);
  expect([...notices].map(([, name]) => name)).toEqual(expect.arrayContaining(packages));
});

it('the package has its manual and the sources of its maps, and no test support', { tags: 'full' }, () => {
  const root = join(dirname(bin), '..', '..');
  const { stdout } = spawnSync('npm', ['pack', '--dry-run', '--json', '--ignore-scripts'], {
    cwd: root,
    encoding: 'utf8',
    maxBuffer: 2 ** 26,
  });
  const files = new Set((JSON.parse(stdout) as { files: { path: string }[] }[])[0]?.files.map(({ path }) => path));
  const sources = [...files]
    .filter((path) => path.endsWith('.js.map'))
    .flatMap((path) =>
      (JSON.parse(readFileSync(join(root, path), 'utf8')) as { sources: string[] }).sources.map((one) => posix.join(path, '..', one)),
    );
  expect([files.has('docs/README.md'), sources.length > 0]).toEqual([true, true]);
  expect(sources.filter((path) => !files.has(path))).toEqual([]);
  expect([...files].filter((path) => /\.test[.-]|^(?!examples\/).*\.sim\.|fixtures\/|^(?:dist\/)?(?:tools|bench)\//.test(path))).toEqual(
    [],
  );
});

it.each(['index', 'real', 'kelpie', 'kelpie-simulation'])(
  'bundling renames no function or class of the entry %s',
  { tags: 'full' },
  async (entry) => {
    const exported = Object.values(await import(built(`runner/entries/${entry}.js`))).filter((one) => typeof one === 'function');
    expect(exported.length).toBeGreaterThan(0);
    expect(exported.map(({ name }) => name).filter((name) => /\d$/.test(name))).toEqual([]);
  },
);

const script = (code: string): string => `data:text/javascript,${encodeURIComponent(code)}`;
const NAMES_MODULES = script(`import { writeSync } from 'node:fs';
  export function load(url, context, next) { writeSync(2, url + '\\n'); return next(url, context); }`);

it('a run that passes loads few files', () => {
  const hook = script(`import { register } from 'node:module'; register(${JSON.stringify(NAMES_MODULES)});`);
  const args = ['--import', hook, bin, 'run', '--scenario', 'wal-recovery', '--seed', '1'];
  const { status, stderr } = spawnSync(process.execPath, args, { encoding: 'utf8' });
  const files = stderr.split('\n').filter((line) => line.startsWith('file:') && !line.includes('/node_modules/'));
  expect(status).toBe(0);
  expect(new Set(files).size).toBeLessThan(210);
});
