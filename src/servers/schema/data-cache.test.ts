import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { expect, onTestFinished, test, vi } from 'vitest';
import { cachedData } from './data-cache.js';

const TREE = new Map([
  ['base', undefined],
  ['base/1', Uint8Array.of(1, 2)],
  ['base/2', Uint8Array.of(1, 2)],
  ['empty', new Uint8Array(0)],
  ['last', Uint8Array.of(3)],
]);

test('makes the data once for equal inputs, and again if the file is damaged or cannot be written', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'kelpie-dst-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const make = vi.fn(async () => TREE);
  const madeAfter = async (where: string, input: string): Promise<number> => {
    expect(await cachedData(where, [input], make)).toEqual(TREE);
    return make.mock.calls.length;
  };
  expect([await madeAfter(directory, 'a'), await madeAfter(directory, 'a')]).toEqual([1, 1]);
  const file = join(directory, readdirSync(directory)[0] ?? '');
  writeFileSync(file, 'damaged');
  expect([await madeAfter(directory, 'a'), await madeAfter(directory, 'b'), await madeAfter(join(file, 'below'), 'a')]).toEqual([2, 3, 4]);
});

test('an entry is encrypted', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'kelpie-dst-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  await cachedData(directory, ['madeUpKey'], async () => new Map([['admins', Buffer.from('madeUpKey')]]));
  const [name = '', ...others] = readdirSync(directory);
  const content = readFileSync(join(directory, name));
  expect(others).toEqual([]);
  expect(content.includes('madeUpKey')).toBe(false);
  for (const start of [0, 16]) expect(() => gunzipSync(content.subarray(start))).toThrow('header');
});
