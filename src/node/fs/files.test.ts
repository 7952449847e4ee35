/** Files of hosts: entry modules and functions use Node's `fs` on the disk of their machine. */
import fs from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import { expect, test } from 'vitest';
import { resultOf } from '../fixtures/result-of.js';

test('an entry module keeps its files over a restart, and finds those it was installed with', async () => {
  const result = await resultOf(async (sim) => {
    const host = sim.host('one', '../fixtures/notes.ts', { files: { 'settings.json': '{"name":"notes"}' } });
    await host.finished;
    host.restart();
    await sim.sleep(1_000);
    return host.logs;
  });
  expect(result).toEqual(['notes in /app has 0 notes', 'notes in /app has 1 notes']);
});

test('a function uses fs on the disk of its own host', async () => {
  const result = await resultOf(async (sim) => {
    const write = async (text: string): Promise<string> => {
      const before = fs.existsSync('/tmp/note') ? 'found' : 'none';
      await writeFile('/tmp/note', text);
      return `${before} ${await readFile('/tmp/note', 'utf8')}`;
    };
    return [await sim.host('ann', () => write('a')).finished, await sim.host('ben', () => write('b')).finished];
  });
  expect(result).toEqual(['none a', 'none b']);
});
