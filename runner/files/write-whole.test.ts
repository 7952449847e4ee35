import { execFileSync } from 'node:child_process';
import { chmodSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { probeWritable, writeWhole } from './write-whole.js';

let folder: string;
let path: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'kelpie-dst-whole-'));
  path = join(folder, 'file');
  writeFileSync(path, 'before');
});
afterEach(() => rmSync(folder, { recursive: true }));

test('follows a link, and keeps the permissions', async () => {
  chmodSync(path, 0o660);
  symlinkSync(path, join(folder, 'link'));
  await writeWhole(join(folder, 'link'), ['af', 'ter']);
  expect([readFileSync(path, 'utf8'), statSync(path).mode & 0o777]).toEqual(['after', 0o660]);
});

test('changes nothing when the content fails halfway', async () => {
  function* content(): Generator<string> {
    yield 'half';
    throw new Error('no more');
  }
  await expect(writeWhole(path, content())).rejects.toThrow('no more');
  expect([readdirSync(folder), readFileSync(path, 'utf8')]).toEqual([['file'], 'before']);
});

test('writes into a pipe instead of replacing it', async () => {
  const pipe = join(folder, 'pipe');
  execFileSync('mkfifo', [pipe]);
  const read = readFile(pipe, 'utf8');
  await probeWritable(pipe, 'trace');
  await writeWhole(pipe, ['af', 'ter']);
  expect([await read, statSync(pipe).isFIFO()]).toEqual(['after', true]);
});
