import { closeSync, fstatSync, mkdirSync, mkdtempSync, openSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { closeFilesIn } from './close-files.js';

test.each([
  ['on this system', undefined],
  ['without /proc', false],
])('only the files of the home are closed, %s', (_name, hasLinks) => {
  const directory = mkdtempSync(join(tmpdir(), 'kelpie-dst-close-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const home = join(directory, 'home');
  mkdirSync(join(home, 'deep'), { recursive: true });
  symlinkSync(directory, join(home, 'up'));
  const inside = [openSync(home, 'r'), openSync(join(home, 'deep', 'file'), 'w')];
  const outside = openSync(`${home}-other`, 'w');

  closeFilesIn(home, hasLinks);
  for (const fd of inside) expect(() => fstatSync(fd)).toThrow('EBADF');
  expect(fstatSync(outside).isFile()).toBe(true);
  closeSync(outside);
});
