/** What the commands print for a system with planted bugs. */
// @module-tag slow
import { test } from 'vitest';
import { counterProject, LOSING_SEED } from '../fixtures/counter-project.js';
import { expectTranscript } from '../fixtures/transcript.js';

const project = counterProject();

test('run explains a failure', () =>
  expectTranscript(project, 'run-fails', [
    { command: `kelpie-dst run --seed ${LOSING_SEED} --bug no-sync`, code: 1, verdict: 'verdict violation' },
  ]));

test('run --verbose adds the case, the statistics and the events', { tags: 'full' }, () =>
  expectTranscript(project, 'run-verbose', [
    { command: `kelpie-dst run --seed ${LOSING_SEED} --bug no-sync --verbose`, code: 1, verdict: 'verdict violation' },
  ]),
);

test('run says what a pass has checked', { tags: 'full' }, () =>
  expectTranscript(project, 'run-passes', [
    { command: 'kelpie-dst run --seed 42 --profile none --sim-time 1s', code: 0, verdict: 'verdict pass' },
    { command: 'kelpie-dst run --seed 42 --profile none --sim-time 1s --verbose', code: 0, verdict: 'verdict pass' },
  ]),
);

test('replay runs a seed twice', { tags: 'full' }, () =>
  expectTranscript(project, 'replay', [
    { command: 'kelpie-dst replay 8', code: 0, verdict: 'reproduced: pass again' },
    { command: 'kelpie-dst replay 8 --bug counts-retries', code: 1, verdict: 'reproduced: counted-once again' },
    { command: 'kelpie-dst replay nowhere.json --bug no-sync', code: 2, verdict: '--bug cannot be used with the file' },
  ]),
);

test('storm groups its failures, and report prints them again', { tags: 'full' }, () =>
  expectTranscript(project, 'storm', [
    { command: 'kelpie-dst storm --seeds 10 --bug no-sync --workers 1 --no-shrink --out found', code: 1, verdict: '1. count-survives' },
    { command: 'kelpie-dst report found', code: 1, verdict: '1. count-survives' },
  ]),
);

test('shrink stops at its bound, and rejects a seed that passes and a path that it cannot write', { tags: 'full' }, () =>
  expectTranscript(project, 'shrink', [
    {
      command: `kelpie-dst shrink ${LOSING_SEED} --bug no-sync --runs 1 --workers 1 --out bounded.json`,
      code: 1,
      verdict: 'a bound was reached, so a smaller case may exist',
    },
    { command: 'ls bounded.json', code: 0, verdict: 'bounded.json' },
    { command: `kelpie-dst shrink ${LOSING_SEED}`, code: 2, verdict: 'passes, so there is nothing to shrink' },
    { command: `kelpie-dst shrink ${LOSING_SEED} --bug no-sync --out nowhere/x.json`, code: 2, verdict: 'cannot be written' },
  ]),
);

test('explore finds a bug, exhausts its depth, and stops at its bound on runs', { tags: 'full' }, () =>
  expectTranscript(project, 'explore', [
    { command: 'kelpie-dst explore --bug counts-retries --workers 1', code: 1, verdict: 'verdict violation' },
    { command: 'kelpie-dst explore --depth 5 --workers 1', code: 0, verdict: '  exhausted: no schedule' },
    { command: 'kelpie-dst explore --runs 3 --workers 1', code: 3, verdict: 'not exhausted, so undecided' },
  ]),
);
