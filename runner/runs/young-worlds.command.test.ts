// @module-tag slow
import { execFileSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import { fullOnly } from '../../src/fixtures/effort.js';

const SURVIVORS = fileURLToPath(new URL('../fixtures/survivors.js', import.meta.url));
/** Room for a whole run, so that no collection happens during it. V8 begins to remember closures at once, and so is done after a few runs. */
const FLAGS = [
  '--expose-gc',
  '--min-semi-space-size=128',
  '--max-semi-space-size=128',
  '--no-allocation-site-pretenuring',
  '--no-opt',
  '--no-lazy-feedback-allocation',
  '--initial-old-space-size=1000',
];

// CONTRIBUTING.md names what keeps a run in memory.
it.each([...fullOnly('kelpie-cluster'), 'replaced-nodes', ...fullOnly('sandbox-pools')])(
  'a minor collection frees a finished run of %s',
  (scenario) => {
    expect(Number(execFileSync(process.execPath, [...FLAGS, SURVIVORS, scenario], { encoding: 'utf8' }))).toBeLessThan(0.3);
  },
);
