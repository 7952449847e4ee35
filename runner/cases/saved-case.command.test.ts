/** `replay` and `shrink` reject saved cases that cannot run, name the mistake, and leave no files behind. */
// @module-tag slow
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import type { Case, FaultDraw } from '../../src/core/run.js';
import { find } from './catalogue.js';
import { catalogue } from '../../scenarios/kelpie-catalogue.js';
import { draw } from './draw.js';
import type { CaseFile } from './case.js';
import { bin } from '../fixtures/built.js';
import { vitestCommand } from '../testing/runner-command.js';

const drawn = draw(7, find('scenario', catalogue.scenarios, 'kelpie-cluster'), { faults: catalogue.faults, only: ['disk/read-fail'] });

let folder: string;
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'kelpie-dst-saved-case-'));
});
afterAll(() => rmSync(folder, { recursive: true }));

/** The case with each of its faults changed. */
const withFaults = (change: (fault: FaultDraw) => Partial<FaultDraw>): Case => ({
  ...drawn,
  faults: drawn.faults.map((fault) => ({ ...fault, ...change(fault) })),
});

describe.each(['replay', 'shrink'])('%s ends with exit code 2 and explains a case', (command) => {
  test.each<readonly [string, Case, string]>([
    [
      'with a parameter out of range',
      withFaults(({ params }) => ({ params: { ...params, rate: { numerator: 3, denominator: 2 } } })),
      'the parameters of fault \'disk/read-fail#1\' are wrong: rate must be a rate {numerator, denominator} of integers with 0 <= numerator <= denominator, 1 <= denominator, not {"numerator":3,"denominator":2}',
    ],
    [
      'with an unknown fault',
      withFaults(({ label }) => ({ id: 'disk/read-fial', label: label.replace('read-fail', 'read-fial') })),
      "there is no fault 'disk/read-fial'; did you mean 'disk/read-fail'",
    ],
    [
      'with a fault that its scenario cannot have',
      { ...drawn, scenario: 'zombie-owner', knobs: {}, choices: {} },
      "fault 'disk/read-fail' needs disk, which scenario 'zombie-owner' does not have; 'kelpie-dst list scenarios --json' shows what each scenario offers",
    ],
    [
      'with an unknown knob',
      { ...drawn, knobs: { ...drawn.knobs, leaseMicro: 1 } },
      "the case sets knob 'leaseMicro', which scenario 'kelpie-cluster' does not have; did you mean 'leaseMicros'?",
    ],
    [
      'with a knob out of range',
      { ...drawn, knobs: { ...drawn.knobs, hops: 99 } },
      "the case sets knob 'hops' to 99, and it must be an integer from 1 to 3",
    ],
    [
      'with an unknown buggify point',
      { ...drawn, choices: { 'commit/wai': 4 } },
      "the case enables buggify point 'commit/wai', which scenario 'kelpie-cluster' does not have; did you mean 'commit/wait' or 'commit/late'?",
    ],
  ])('%s', (_, run, says) => {
    const saved: CaseFile = {
      format: 'kelpie-dst-case',
      version: 1,
      case: run,
      expected: { verdict: 'violation', invariant: 'conservation', signature: 'conservation', traceHash: '0'.repeat(16) },
      reproduce: 'npx kelpie-dst replay saved.json',
    };
    writeFileSync(join(folder, 'saved.json'), JSON.stringify(saved));
    const { status, stdout, stderr } = spawnSync(process.execPath, [bin, command, 'saved.json'], { cwd: folder, encoding: 'utf8' });
    expect({ status, stdout }).toEqual({ status: 2, stdout: '' });
    expect(stderr).toContain(`kelpie-dst: the case in 'saved.json' cannot run: ${says}`);
    expect(stderr).toContain(
      "Correct it in the file; if another version of kelpie-dst saved it, find the failure again with 'kelpie-dst storm --out DIR'",
    );
    // A message without a stack.
    expect(stderr).not.toMatch(/^\s+at /m);
    expect(readdirSync(folder)).toEqual(['saved.json']);
  });
});

test('replay says how to run a case that only its test can open', () => {
  const saved: CaseFile = {
    format: 'kelpie-dst-case',
    version: 1,
    case: { ...drawn, scenario: 'in-a-test' },
    expected: { verdict: 'violation', invariant: 'assert', signature: 'assert', traceHash: '0'.repeat(16) },
    reproduce: vitestCommand('a.test.ts', ['in a test'], 7),
  };
  writeFileSync(join(folder, 'saved.json'), JSON.stringify(saved));
  const { status, stderr } = spawnSync(process.execPath, [bin, 'replay', 'saved.json'], { cwd: folder, encoding: 'utf8' });
  expect(status).toBe(2);
  expect(stderr).toMatch(/only the test that saved 'saved.json' can run it.*option keep/);
});
