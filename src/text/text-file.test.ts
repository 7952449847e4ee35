import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { decodeText, EncodingError, parseJson, readLines, readText } from './text-file.js';

const TEXT = '{"name": "Žofie €𝄞",\r\n "next": 1}\n\nlast';
const LINES = ['{"name": "Žofie €𝄞",', ' "next": 1}', '', 'last'];

const utf16 = (text: string, order: 'little' | 'big'): Buffer => {
  const bytes = Buffer.from(text, 'utf16le');
  return order === 'little' ? bytes : bytes.swap16();
};

let folder: string;
beforeAll(() => void (folder = mkdtempSync(join(tmpdir(), 'kelpie-dst-text-'))));
afterAll(() => rmSync(folder, { recursive: true }));

async function linesOf(path: string): Promise<string[]> {
  const lines: string[] = [];
  for await (const line of readLines(path)) lines.push(line);
  return lines;
}

describe.each([
  ['UTF-8', Buffer.from(TEXT)],
  ['UTF-8 with a byte-order mark', Buffer.from(`\ufeff${TEXT}`)],
  ['UTF-16, as Notepad saves it', utf16(`\ufeff${TEXT}`, 'little')],
  ['UTF-16 in the other byte order', utf16(`\ufeff${TEXT}`, 'big')],
])('%s', (name, bytes) => {
  test('is read whole and by lines', async () => {
    const path = join(folder, name);
    writeFileSync(path, bytes);
    expect(await readText(path)).toBe(TEXT);
    expect(await linesOf(path)).toEqual(LINES);
  });
});

test('lines are equal when characters are cut between two reads', async () => {
  const line = '€𝄞'.repeat(30_001);
  for (const [name, bytes] of Object.entries({
    utf8: Buffer.from(`x${line}\n${line}`),
    utf16: utf16(`\ufeffx${line}\n${line}`, 'little'),
  })) {
    writeFileSync(join(folder, name), bytes);
    expect(await linesOf(join(folder, name))).toEqual([`x${line}`, line]);
  }
});

test('an empty file has no text and no lines', async () => {
  writeFileSync(join(folder, 'empty'), '');
  expect(await readText(join(folder, 'empty'))).toBe('');
  expect(await linesOf(join(folder, 'empty'))).toEqual([]);
});

test('bytes of another encoding are refused and never guessed', async () => {
  const latin1 = Buffer.from('"Žofie é"', 'latin1');
  expect(() => decodeText(latin1)).toThrow(EncodingError);
  writeFileSync(join(folder, 'latin1'), latin1);
  await expect(linesOf(join(folder, 'latin1'))).rejects.toThrow(
    'it is not text in UTF-8, or in UTF-16 with a byte-order mark; save it as UTF-8',
  );
  // Cut off in the middle of a character.
  writeFileSync(join(folder, 'cut'), Buffer.from('€').subarray(0, 2));
  await expect(linesOf(join(folder, 'cut'))).rejects.toThrow(EncodingError);
  expect(decodeText(Buffer.from('a€').subarray(0, 3), true)).toBe('a');
});

test('JSON is refused when its nesting could exhaust the stack', () => {
  expect(parseJson(`${'['.repeat(200)}${']'.repeat(200)}`)).toBeInstanceOf(Array);
  expect(() => parseJson(`${'['.repeat(100_000)}${']'.repeat(100_000)}`)).toThrow('values are nested more than 200 levels deep');
  expect(() => parseJson('{')).toThrow(SyntaxError);
});
