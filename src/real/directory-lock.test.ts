import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { LOCK_NAME, lockDirectory } from './directory-lock.js';

let folder: string;
beforeEach(() => void (folder = mkdtempSync(join(tmpdir(), 'kelpie-lock-'))));
afterEach(() => rmSync(folder, { recursive: true }));

test('a directory belongs to one process until it closes the lock', async () => {
  const first = await lockDirectory(folder, 'node n1');
  await expect(lockDirectory(folder, 'node n2')).rejects.toMatchObject({
    code: 'in-use',
    message: `the data directory ${folder} is in use by node n1; give each node a directory of its own`,
  });
  await first.close();
  expect(readdirSync(folder)).toEqual([]);
  await (await lockDirectory(folder, 'node n2')).close();
});

test('a killed process leaves no lock behind, and of several successors one gets it', async () => {
  const script = `require('node:net').createServer().listen(${JSON.stringify(join(folder, LOCK_NAME))}, () => console.log('ready'))`;
  const child = spawn(process.execPath, ['-e', script], { stdio: ['ignore', 'pipe', 'inherit'] });
  await once(child.stdout, 'data');
  await expect(lockDirectory(folder, 'node n1')).rejects.toThrow('is in use by another process');
  child.kill('SIGKILL');
  await once(child, 'close');
  const settled = await Promise.allSettled([1, 2, 3].map((n) => lockDirectory(folder, `node n${n}`)));
  const locks = settled.filter((one) => one.status === 'fulfilled').map(({ value }) => value);
  expect(locks.length).toBe(1);
  await locks[0]?.close();
});

test('a directory in the place of the lock is named, and stays', async () => {
  mkdirSync(join(folder, LOCK_NAME));
  await expect(lockDirectory(folder, 'node n1')).rejects.toThrow(`${join(folder, LOCK_NAME)} is a directory`);
  expect(readdirSync(folder)).toEqual([LOCK_NAME]);
});

test('a long path can be locked too', async () => {
  const deep = join(folder, 'x'.repeat(120));
  mkdirSync(deep);
  const lock = await lockDirectory(deep, 'node n1');
  await expect(lockDirectory(deep, 'node n2')).rejects.toMatchObject({ code: 'in-use' });
  await lock.close();
});
