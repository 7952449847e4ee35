/** Each file of a store, damaged in each way. Without these checks, several of them end the process with SIGSEGV. */
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { isDamagedEmptyStore } from './file-header.js';
import { LockNote } from './lock-holder.js';
import { openStore, PAGE_BYTES } from './open-store.js';

const BYTES_MAX = 1 << 24;
const KEYS = 300;
const root = mkdtempSync(join(tmpdir(), 'kelpie-damage-'));
const intact = join(root, 'intact');

beforeAll(async () => {
  const store = openStore(intact, BYTES_MAX);
  store.write(() => {
    for (let nth = 0; nth < KEYS; nth++) store.data.putSync(Buffer.from(`key ${nth}`), Buffer.alloc(200));
  });
  await store.close();
  const note = new LockNote(intact);
  note.write();
  note.close();
});
afterAll(() => rmSync(root, { recursive: true }));

const DAMAGES = {
  emptied: (path) => writeFileSync(path, ''),
  deleted: () => {},
  truncated: (path, bytes) => writeFileSync(path, bytes.subarray(0, bytes.length / 2)),
  zeroed: (path, bytes) => writeFileSync(path, bytes.fill(0)),
  overwritten: (path, bytes) => writeFileSync(path, bytes.fill('junk')),
  'overwritten after its first bytes': (path, bytes) => writeFileSync(path, bytes.fill('junk', 32)),
  'overwritten in its middle': (path, bytes) => {
    const at = PAGE_BYTES * Math.floor(bytes.length / PAGE_BYTES / 2);
    writeFileSync(path, bytes.fill('junk', at, Math.min(bytes.length, at + PAGE_BYTES)));
  },
  'a directory': (path) => mkdirSync(path),
  'a broken link': (path) => symlinkSync(join(root, 'no', 'file'), path),
};
const NO_FILES = ['a directory', 'a broken link'];
const LOSSES = ['emptied', 'deleted'];
const CONTENTS = Object.keys(DAMAGES).filter((damage) => !NO_FILES.includes(damage));
const WITHOUT_DATA = ['gate.mdb', 'gate.mdb-lock', 'lock.mdb'];

function damaged(file, damage) {
  const directory = mkdtempSync(join(root, 'store-'));
  cpSync(intact, directory, { recursive: true });
  const path = join(directory, file);
  const bytes = readFileSync(path);
  rmSync(path);
  DAMAGES[damage](path, bytes);
  return directory;
}

async function keysIn(directory) {
  const store = openStore(directory, BYTES_MAX);
  const count = store.write(() => store.data.getKeysCount());
  await store.close();
  return count;
}

const combined = (files, damages) => files.flatMap((file) => damages.map((damage) => [file, damage]));

test.each(combined(WITHOUT_DATA, CONTENTS))('a store opens with its data if %s is %s', async (file, damage) => {
  const directory = damaged(file, damage);
  expect(await keysIn(directory)).toBe(KEYS);
});

test.each(combined(WITHOUT_DATA, NO_FILES))('if %s is %s, the error has a remedy that works', async (file, damage) => {
  const directory = damaged(file, damage);
  await expect(keysIn(directory)).rejects.toThrow(`${join(directory, file)} cannot be used: it is not a regular file; remove it`);
  rmSync(join(directory, file), { recursive: true });
  expect(await keysIn(directory)).toBe(KEYS);
});

test.each(Object.keys(DAMAGES).filter((damage) => !LOSSES.includes(damage)))('data.mdb is refused if it is %s', async (damage) => {
  await expect(keysIn(damaged('data.mdb', damage))).rejects.toThrow(/data\.mdb cannot be used: .*restore the store/);
});

test.each(LOSSES)('a store does not open if data.mdb was %s, until it is deleted as a whole', async (damage) => {
  const directory = damaged('data.mdb', damage);
  await expect(keysIn(directory)).rejects.toThrow(`on purpose, delete ${directory}`);
  await expect(keysIn(directory)).rejects.toThrow('it is missing or empty');
  rmSync(directory, { recursive: true });
  expect(await keysIn(directory)).toBe(0);
});

test('an intact gate stays, since other processes have it open', () => {
  expect(isDamagedEmptyStore(join(intact, 'gate.mdb'))).toBe(false);
});
