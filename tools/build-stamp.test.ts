import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { isCurrent, sourceDigest, writeStamp } from './build-stamp.js';

test.each([
  ['src/a.ts', 'old', true],
  ['src/a.test.ts', 'new', true],
  ['README.md', 'new', true],
  ['src/a.ts', 'new', false],
  ['reports/page/style.css', 'new', false],
  ['package-lock.json', 'new', false],
  ['tsconfig.json', 'new', false],
  ['dist/a.js', 'new', false],
])('after %s is written with %s content, the build is current: %s', (changed, content, expected) => {
  const root = mkdtempSync(join(tmpdir(), 'kelpie-dst-stamp-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const write = (path: string, text: string): void => {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), text);
  };
  for (const path of ['src/a.ts', 'dist/a.js']) write(path, 'old');
  writeStamp(join(root, 'dist'), sourceDigest(root, 'tsconfig.json'));
  write(changed, content);
  expect(isCurrent(join(root, 'dist'), sourceDigest(root, 'tsconfig.json'))).toBe(expected);
});
