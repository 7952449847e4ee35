/** What `check-history` prints. */
// @module-tag slow
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, test } from 'vitest';
import { expectTranscript } from '../fixtures/transcript.js';
import { UserProject } from '../fixtures/user-project.js';

const TWO_GRANTS = [0, 1].flatMap((process) =>
  ['invoke', 'ok'].map((type) => `${JSON.stringify({ type, process, f: 'acquire', time: 5 * process })}\n`),
);

const project = new UserProject({ 'lock.jsonl': TWO_GRANTS.join('') });
cpSync(join(import.meta.dirname, '..', 'histories', 'examples'), project.directory, { recursive: true });
afterAll(() => project.remove());

test('accepts EDN with operations that succeed, fail, or have an unknown result', () =>
  expectTranscript(project, 'history-passes', [
    // The failed compare-and-set had no effect, so it is not counted.
    { command: 'kelpie-dst check-history cas.edn --model cas', code: 0, verdict: 'cas.edn: linearizable (4 operations' },
  ]));

test('judges two grants of a lock by its lease', () =>
  expectTranscript(project, 'history-lock', [
    { command: 'kelpie-dst check-history lock.jsonl --model lock', code: 1, verdict: 'not valid as lock' },
    {
      command: 'kelpie-dst check-history lock.jsonl --model lock --lease-ms 1000 --time-unit s',
      code: 3,
      verdict: 'nobody asked for the lock',
    },
    {
      command: 'kelpie-dst check-history lock.jsonl --model lock --lease-ms 1000 --time-unit ms',
      code: 1,
      verdict: 'got the lock while it was taken',
    },
  ]));

test('shows the operation that does not fit, or the flag that raises the bound of the search', { tags: 'full' }, () =>
  expectTranscript(project, 'history-fails', [
    { command: 'kelpie-dst check-history register-stale-read.edn --model register', code: 1, verdict: ': not linearizable' },
    { command: 'kelpie-dst check-history register-stale-read.edn --model register --steps 1', code: 3, verdict: ': unknown' },
  ]),
);

test('names the anomalies of transactions, and the cycle in words', { tags: 'full' }, () =>
  expectTranscript(project, 'history-transactions', [
    { command: 'kelpie-dst check-history write-skew.edn --model list-append', code: 1, verdict: ': not strict-serializable' },
  ]),
);
