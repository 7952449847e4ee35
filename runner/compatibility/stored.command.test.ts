/** What 0fd875a has stored is opened by the commands that opened it then. */
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { copyOf, kelpie } from './fixtures/command.js';

let folder: string;
beforeAll(() => {
  folder = copyOf('0fd875a');
});
afterAll(() => rmSync(folder, { recursive: true }));

const STORM = ['--seeds', '24', '--workers', '1', '--no-shrink', '--bug', 'racy-claim', '--scenario', 'single-activation-race'];

/** A runtime that acts otherwise may break the same invariant by other events. */
test.each(['racy-claim.json', 'kv-write-through.json', 'wal-no-fsync.json', 'wal-no-fsync.min.json', 'agent.json'])(
  'the case %s is run again, and fails as it did',
  (file) => {
    const { code, stdout, stderr } = kelpie(folder, ['replay', join('cases', file)]);
    expect({ code, stderr }).toEqual({ code: 1, stderr: '' });
    expect(stdout).toMatch(/^(reproduced|drifted): /m);
  },
);

/** What a report says of the runs themselves. */
interface Report {
  readonly failures: readonly { readonly seeds: readonly number[] }[];
  readonly faults: readonly { readonly seedsFired: number }[];
  readonly neverReached: readonly string[];
  readonly twins: object;
}
function contentOf(file: string): object {
  const { failures, faults, neverReached, twins } = JSON.parse(readFileSync(join(folder, file), 'utf8')) as Report;
  return {
    failures: failures.map(({ seeds }) => seeds),
    fired: faults.map(({ seedsFired }) => seedsFired),
    neverReached: neverReached.length,
    twins,
  };
}

test('a finished storm is reported again, with the same content', () => {
  const then = contentOf('storm-finished/report.json');
  const { code, stdout, stderr } = kelpie(folder, ['report', 'storm-finished']);
  expect({ code, stderr }).toEqual({ code: 1, stderr: '' });
  expect(stdout).toMatch(/^11 of 24 runs passed, 13 failed$/m);
  expect(contentOf('storm-finished/report.json')).toEqual(then);
});

test('a killed storm is reported, and resumed with the seeds that were left', () => {
  expect(kelpie(folder, ['report', 'storm-killed']).stdout).toMatch(/^7 of 16 runs passed, 9 failed$/m);
  const { code, stdout, stderr } = kelpie(folder, ['storm', ...STORM, '--out', 'storm-killed', '--resume']);
  expect(code).toBe(1);
  // It says that another version began the storm. On a busy machine, it also shows its progress.
  expect(stderr).toMatch(/^kelpie-dst: --resume: The storm began with .*\n(?:\d+ of 24 runs, .*\n)*$/);
  // A runtime that acts otherwise may judge the last eight otherwise.
  expect(stdout).toMatch(/^\d+ of 24 runs passed, \d+ failed$/m);
});

/** Events that a mapping no longer knows would be no observations. */
test.each([
  ['events.jsonl', 77],
  ['cluster-events.jsonl', 1_290],
])('the trace %s is checked against the specs, with each of its %i observations', (file, count) => {
  const { code, stdout, stderr } = kelpie(folder, ['spec', 'trace', file, '--json']);
  expect({ code, stderr }).toEqual({ code: 0, stderr: '' });
  const { rows } = JSON.parse(stdout) as { readonly rows: readonly { readonly observations: number }[] };
  expect(rows.reduce((sum, { observations }) => sum + observations, 0)).toBe(count);
});

test('a trace is checked in a project whose simulations do not load', () => {
  const project = copyOf('0fd875a');
  onTestFinished(() => rmSync(project, { recursive: true }));
  writeFileSync(join(project, 'package.json'), '{}');
  writeFileSync(join(project, 'broken.sim.js'), "throw new Error('broken');");
  const { code, stdout, stderr } = kelpie(project, ['spec', 'trace', 'events.jsonl']);
  expect([code, stdout, stderr]).toEqual([0, expect.stringContaining('all allowed'), expect.stringMatching(/does not load: .*broken/)]);
});
