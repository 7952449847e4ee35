import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { ensureCurrentBuild } from '../runner/files/current-build.js';
import { isCurrent, readSources, writeStamp } from './build-stamp.js';

function builtCheckout(build = '') {
  const root = mkdtempSync(join(tmpdir(), 'kelpie-dst-stamp-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const write = (path: string, text: string): void => {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), text);
  };
  for (const path of ['src/a.ts', 'src/fixtures/a.ts', 'dist/a.js']) write(path, 'old');
  write('tools/build.js', build);
  // A real build takes longer than a tick of the file system's clock.
  const sources = readSources(root).map(([path, ctimeMs, digest]) => [path, ctimeMs - 1_000, digest]);
  writeStamp(join(root, 'dist'), sources, 'tsconfig.json');
  return { root, write };
}

function startCommand(root: string) {
  const stderr = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
  onTestFinished(() => stderr.mockRestore());
  return { runs: ensureCurrentBuild(root), said: stderr.mock.calls.join('') };
}

test.each([
  ['src/a.ts', 'old', true],
  ['src/a.test.ts', 'new', true],
  ['src/transcripts/a.txt', 'new', true],
  ['README.md', 'new', true],
  ['src/a.ts', 'new', false],
  ['reports/page/style.css', 'new', false],
  ['package-lock.json', 'new', false],
  ['tsconfig.json', 'new', false],
  ['dist/a.js', 'new', false],
])('after %s is written with %s content, the build is current: %s', (changed, content, expected) => {
  const { root, write } = builtCheckout();
  write(changed, content);
  expect(isCurrent(join(root, 'dist'), readSources(root), 'tsconfig.json')).toBe(expected);
});

test.each([
  ['an edit', true, ({ write }) => write('src/a.ts', 'new')],
  ['a deletion', true, ({ root }) => rmSync(join(root, 'src/a.ts'))],
  ['a write of the same content', false, ({ write }) => write('src/a.ts', 'old')],
  ['an edit of a fixture', false, ({ write }) => write('src/fixtures/a.ts', 'new')],
])('after %s, a command rebuilds: %s', (_, rebuilds, change) => {
  const checkout = builtCheckout("require('node:fs').writeFileSync('rebuilt', '')");
  change(checkout);
  const said = rebuilds ? 'kelpie-dst: rebuilding, because src/a.ts has changed\n' : '';
  expect(startCommand(checkout.root)).toEqual({ runs: true, said });
  expect(existsSync(join(checkout.root, 'rebuilt'))).toBe(rebuilds);
});

test('a command does not run the old build if the new one fails', () => {
  const { root, write } = builtCheckout('process.exit(1)');
  write('src/a.ts', 'new');
  expect(startCommand(root)).toEqual({ runs: false, said: expect.stringContaining('the build failed') });
});
