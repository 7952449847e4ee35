import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { readShard, type StoredShard, writeShard } from './shard-file.js';

test('a step that was stored only as text is read with its fields, and any other as it is', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'shard-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const old = { request: 'like #2', text: 'calls mail: POST /send' };
  const current = { request: '', text: 'app is killed', kind: 'event' };
  const sightings = [{ confirmed: { finding: { steps: [old, current] } } }, { trial: 'unconfirmed' }];
  await writeShard(directory, { searched: { file: 'shop.races.js' }, sightings } as unknown as StoredShard);
  expect((await readShard(directory)).sightings).toEqual([
    { confirmed: { finding: { steps: [{ ...old, name: 'like', kind: 'call', peer: 'mail', subject: 'POST /send' }, current] } } },
    { trial: 'unconfirmed' },
  ]);
});
