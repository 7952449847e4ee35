import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { databaseErrorCode as code } from '../../core/ports.js';
import type { Change } from './change.js';
import { Writer } from './writer.js';

const key = Uint8Array.of(1);
const change: Change = {
  readVersion: undefined,
  reads: [],
  mutations: [{ do: 'set', key, value: key, conflicts: true }],
  writeConflicts: [],
};

test('a thread that cannot open the store fails its batch for certain, and the next batch starts another one', async () => {
  const parent = await mkdtemp(join(tmpdir(), 'kelpie-writer-'));
  const directory = join(parent, 'store');
  await writeFile(directory, 'a file in the way');
  const writer = new Writer({ directory, bytesMax: 2 ** 20 });
  const failure = { code: code.ioError, reason: expect.stringContaining(`${directory} cannot start`) };
  expect(await writer.commit([change, change], 0)).toEqual([failure, failure]);
  await rm(directory);
  expect(await writer.commit([change], 0)).toEqual([{ version: 1 }]);
  await writer.close();
  await rm(parent, { recursive: true });
});
