/** TLC alone, without invariants and graphs, must find each known bug of the specs that it follows with real values. */
// @module-tag full
import { expect, test } from 'vitest';
import { draw } from '../runner/cases/draw.js';
import { tlcPlace } from '../runner/fixtures/installed-tlc.js';
import { simulateCase } from '../runner/runs/simulate-case.js';
import { judgeAll } from '../runner/tla/follow/judge.js';
import { violationsOf } from '../runner/tla/follow/judgement.js';
import { RunSpecs } from '../runner/tla/run-specs.js';
import { catalogue } from '../scenarios/kelpie-catalogue.js';
import { simulate } from '../src/sim/simulate.js';
import { mappings } from './index.js';
import { withBug } from '../runner/cases/with-bug.js';

const SCENARIOS = {
  KelpieWAL: ['wal-recovery', 'agent-calls', 'aimed-crashes'],
  KelpieActorState: ['actor-lifecycle', 'failing-commits'],
  KelpieSingleActivation: ['single-activation-race', 'stuck-commits', 'failing-commits', 'without-lease-check'],
};
const SEEDS_MAX = 100;

const bugs = catalogue.bugs.flatMap((bug) => {
  const mapping = mappings.find(({ module, withValues }) => withValues && module === bug.spec?.module);
  return mapping === undefined ? [] : [{ id: bug.id, bug, mapping }];
});

async function rejectionOf(run, scenario, bug, mapping) {
  const specs = new RunSpecs([{ mapping, tracker: undefined }], { tlc: true });
  await simulate(run, {
    scenario: { ...(await withBug(scenario, bug, catalogue)).scenario, invariants: [] },
    faults: catalogue.faults,
    conformance: specs.conformance,
    witnesses: specs.witnesses(false),
  });
  const [judgements] = await judgeAll([specs.steps()], [mapping], { explains: false });
  return judgements.flatMap((judgement) => violationsOf(judgement))[0]?.seen;
}

test.skipIf(tlcPlace === undefined).for(bugs)('TLC finds $id', async ({ bug, mapping }) => {
  const scenarios = catalogue.scenarios.filter(({ id }) => SCENARIOS[mapping.module].includes(id));
  for (let seed = 0; seed < SEEDS_MAX; seed++) {
    for (const scenario of scenarios) {
      const run = { ...draw(seed, scenario, { faults: catalogue.faults }), bug: bug.id };
      // The other judges only choose the runs that are worth a start of TLC.
      if ((await simulateCase(run, catalogue, {})).run.verdict === 'pass') continue;
      if ((await rejectionOf(run, scenario, bug, mapping)) !== undefined) return;
    }
  }
  expect.fail(`TLC accepts ${SEEDS_MAX} seeds of each scenario`);
});
