/** What `run` and `explore` print for a user's own simulations. */
// @module-tag slow
import { afterAll, test } from 'vitest';
import { LOST_UPDATE_FILES } from '../fixtures/lost-update.js';
import { expectTranscript } from '../fixtures/transcript.js';
import { UserProject } from '../fixtures/user-project.js';

const project = new UserProject({
  ...LOST_UPDATE_FILES,
  'package.json': '{}',
  'sim/broken.ts': 'export const a = 1;\nexport const = 2;\n',
});
afterAll(() => project.remove());

const LOST = "--scenario './sim/counter.sim.ts#lost-update'";
const KEPT = "--scenario './sim/counter.sim.ts#kept-update'";

test('run shows the lines of the code that led to a failure, and how to repeat it', () =>
  expectTranscript(project, 'own-run-fails', [{ command: `kelpie-dst run ${LOST} --seed 0`, code: 1, verdict: '\nthe counter is 1\n' }]));

test('run agrees with another process', { tags: 'full' }, () =>
  expectTranscript(project, 'own-run-passes', [
    { command: `kelpie-dst run ${KEPT} --seed 5 --check-determinism`, code: 0, verdict: 'the same hash in another process' },
  ]),
);

test('run rejects a module that is missing, does not compile, or lacks one scenario to run', { tags: 'full' }, () =>
  expectTranscript(project, 'own-run-rejects', [
    { command: 'kelpie-dst run --scenario ./sim/none.ts', code: 2, verdict: 'does not exist' },
    { command: 'kelpie-dst run --scenario ./sim/broken.ts', code: 2, verdict: 'does not compile' },
    { command: 'kelpie-dst run --scenario ./sim/clients.ts', code: 2, verdict: 'exports no simulation and no scenario' },
    { command: 'kelpie-dst run --scenario ./sim/counter.sim.ts', code: 2, verdict: 'takes one scenario, and there are 2' },
    { command: "kelpie-dst run --scenario './sim/counter.sim.ts#found'", code: 2, verdict: "there is no scenario 'found'" },
  ]),
);

test('explore tries every schedule', { tags: 'full' }, () =>
  expectTranscript(project, 'own-explore', [
    { command: `kelpie-dst explore ${KEPT} --workers 1`, code: 0, verdict: '  exhausted: no schedule' },
    { command: `kelpie-dst explore ${LOST} --workers 1`, code: 1, verdict: 'the counter is 1' },
  ]),
);
