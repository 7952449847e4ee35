/** Commands take every flag of 0fd875a, end as they ended then, and their JSON documents still have every field. */
import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { fullOnly } from '../../src/fixtures/effort.js';
import { copyOf, kelpie } from './fixtures/command.js';
import { type Fields, fieldsOf, lostFields } from './fixtures/fields.js';

interface Recorded {
  readonly command: string;
  readonly code: number;
  /** What the flags bring about. */
  readonly shows?: object;
  readonly fields: Fields;
}
const read = (file: string): unknown => JSON.parse(readFileSync(join(import.meta.dirname, '0fd875a', file), 'utf8'));
const documents = read('documents.json') as readonly Recorded[];

let folder: string;
beforeAll(() => {
  folder = copyOf('0fd875a');
});
afterAll(() => rmSync(folder, { recursive: true }));

test.each(['run.json', 'run-failed.json', 'storm.json'])('the document %s of then has no field that is not recorded', (file) => {
  const alike = documents.filter(({ command }) => command.startsWith(file.replace(/\W.*/, '')));
  expect(lostFields(fieldsOf(read(file)), Object.assign({}, ...alike.map(({ fields }) => fields)) as Fields)).toEqual([]);
});

/** Results of then that were wrong, with the exit code of the right one. */
const CORRECTED: Readonly<Record<string, number>> = {
  // The run violates an invariant of the spec, although the spec allows each of its steps.
  'spec trace cases/wal-no-fsync.min.json --module wal --json': 1,
};

/** A seed of Kelpie may give another run in each release. These end as the recorded ones did, and so have their fields. */
const SAME_ENDING: Readonly<Record<string, string>> = {
  'run --scenario wal-recovery --seed 0 --bug wal-no-fsync --json': 'run --scenario wal-recovery --seed 1 --bug wal-no-fsync --json',
};

/** They take most of the time, and CI leaves them out. */
const FULL_ONLY = ['spec', 'storm', 'replay', 'shrink', 'explore', 'bugs', 'doctor'];
const commands = documents
  .flatMap((document) => (FULL_ONLY.some((name) => document.command.startsWith(`${name} `)) ? fullOnly(document) : document))
  .map((document) => [document.command, document] as const);

/** In this order, because some read what others have written. */
test.each(commands)('%s', (command, { code, shows, fields }) => {
  const ended = kelpie(folder, (SAME_ENDING[command] ?? command).split(' '));
  expect(ended.code, ended.stderr).toBe(CORRECTED[command] ?? code);
  const document: unknown = JSON.parse(ended.stdout);
  expect(lostFields(fields, fieldsOf(document))).toEqual([]);
  expect(document).toMatchObject(shows ?? {});
});

/** Flags that would take long or need more than this machine may have, and those that take one of several words. */
test.each([
  ['storm --all --fail-fast --shrink --seeds missing', "--seeds 'missing'"],
  ['storm --queue missing --queue-name nightly', 'redis://host:port'],
  ['storm --from-git', 'git'],
  ['spec check wal --engine tlc --tlc-jar missing.jar', 'missing.jar'],
  ['spec trace events.jsonl --engine both --tlc-jar missing.jar --walk missing', 'missing'],
  ['spec install-tlc --from missing.jar --json', 'missing.jar'],
  ['run --profile missing', 'none, calm, swarm, all, beyond-budget'],
  ['run --strategy missing', 'random, pct, pos'],
  ['spec check --engine missing', 'embedded, tlc, both'],
  ['check-history history.edn --model missing', 'register, cas, kv, list-append, set, ledger, agent'],
  ['list missing', 'scenarios, faults, invariants, specs, bugs'],
])('%s is refused for its value: %s', (command, says) => {
  const { code, stdout, stderr } = kelpie(folder, command.split(' '));
  expect({ code, stdout }).toEqual({ code: 2, stdout: '' });
  expect(stderr).toContain(says);
});
