/** `replay` and `shrink` reject saved cases that cannot run. case-check.test.ts has the table of mistakes. */
// @module-tag slow
import { readdirSync } from 'node:fs';
import { beforeAll, expect, test } from 'vitest';
import type { Case, FaultDraw } from '../../src/core/run.js';
import { counterProject } from '../fixtures/counter-project.js';
import { expectTranscript } from '../fixtures/transcript.js';
import { vitestCommand } from '../testing/runner-command.js';
import type { CaseFile } from './case.js';

const project = counterProject();

let drawn: Case;
beforeAll(() => {
  drawn = (JSON.parse(project.run('kelpie-dst run --seed 7 --fault network/loss --json').stdout) as { readonly case: Case }).case;
});

function save(name: string, fields: Pick<CaseFile, 'case'> & Partial<CaseFile>): void {
  const saved: CaseFile = {
    format: 'kelpie-dst-case',
    version: 1,
    expected: { verdict: 'violation', invariant: 'counted-once', signature: 'counted-once', traceHash: '0'.repeat(16) },
    reproduce: `npx kelpie-dst replay ${name}`,
    ...fields,
  };
  project.write({ [name]: JSON.stringify(saved) });
}

const withFaults = (change: (fault: FaultDraw) => Partial<FaultDraw>): Case => ({
  ...drawn,
  faults: drawn.faults.map((fault) => ({ ...fault, ...change(fault) })),
});

test('replay and shrink name the mistake in a case, and leave no files behind', async () => {
  const module = './kelpie-dst.config.ts';
  save('rate.json', { module, case: withFaults(({ params }) => ({ params: { ...params, rate: { numerator: 3, denominator: 2 } } })) });
  save('typo.json', { module, case: withFaults(({ label }) => ({ id: 'network/los', label: label.replace('loss', 'los') })) });
  const before = readdirSync(project.directory);
  await expectTranscript(project, 'cannot-run', [
    { command: 'kelpie-dst replay rate.json', code: 2, verdict: "the case in 'rate.json' cannot run" },
    { command: 'kelpie-dst shrink typo.json', code: 2, verdict: "the case in 'typo.json' cannot run" },
  ]);
  expect(readdirSync(project.directory)).toEqual(before);
});

test('replay says how to run a case that only its test can open', () => {
  save('saved.json', { case: { ...drawn, scenario: 'in-a-test' }, reproduce: vitestCommand('a.test.ts', ['in a test'], 7) });
  return expectTranscript(project, 'only-its-test', [
    { command: 'kelpie-dst replay saved.json', code: 2, verdict: 'only the test that saved' },
  ]);
});
