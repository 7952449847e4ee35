import { expect, onTestFinished, test, vi } from 'vitest';
import type { Invariant } from '../../src/core/invariant.js';
import { resultOf, SEED_RESULT_SCHEMA } from '../campaigns/storm/seed-result.js';
import { Tally } from '../campaigns/storm/tally.js';
import { defineScenario, draw, faults, simulate, simulation } from '../entries/index.js';
import { catalogue } from '../fixtures/planted-catalogue.js';
import { checkOf } from '../testing/check.js';

const reading = (type: string): Invariant => ({
  id: type,
  statement: 'holds',
  kind: 'always',
  eventTypes: [type],
  start: () => ({ observe: () => undefined }),
});

test('a storm reports an invariant that got no event in any run of any scenario, and a misspelled type beside valid ones', async () => {
  const invariants = [
    reading('sold'),
    reading('slod'),
    { ...reading('oversold'), allowsNoEvents: true },
    { ...reading('mixed'), eventTypes: ['sold', 'othr', 'refunded'] },
  ];
  const scenarios = ['sold', 'other'].map((id) =>
    defineScenario({ id, invariants, client: async ({ tracer, random }) => tracer.emit({ type: random.pick([id, 'none']) }) }),
  );
  const plan = { scenarios: ['sold', 'other'], profile: 'none', bug: null, from: 0, seeds: 8, shard: { index: 1, of: 1 } } as const;
  const tally = new Tally(plan.scenarios);
  for (const scenario of scenarios) {
    for (let seed = 0; seed < plan.seeds; seed++) {
      const { run } = await simulate(draw(seed, scenario, { faults, profile: 'none' }), { scenario, faults });
      tally.add(SEED_RESULT_SCHEMA.parse(resultOf(run, tally.runs)));
    }
  }
  const { caveats } = tally.report(plan, { ...catalogue, scenarios }, { stopped: undefined, wallMs: 1, runs: 16, commandOf: () => '' });
  expect(caveats).toMatchObject([
    { id: 'unseen-event-type/mixed/othr', runs: 8 },
    { id: 'idle-invariant/slod', runs: 16 },
  ]);
});

test('a passing test prints it', async () => {
  const warn = vi.spyOn(console, 'warn').mockReturnValue();
  onTestFinished(() => warn.mockRestore());
  const quiet = simulation('quiet', (sim) => sim.sleep(1));
  await checkOf('check', quiet, { seeds: 2, invariants: [reading('slod')] }, false)({ file: import.meta.filename, again: () => '' });
  expect(warn.mock.calls).toEqual([[expect.stringContaining("caveat in 2 runs: Invariant 'slod' got no event")]]);
});

test('an invariant without start is rejected by its name', async () => {
  const invariants = [{ ...reading('sold'), start: undefined as never }];
  const scenario = defineScenario({ id: 'one', client: () => Promise.resolve(), invariants });
  await expect(simulate(draw(0, scenario, { faults }), { scenario, faults })).rejects.toThrow(
    "start of invariant 'sold' must be a function",
  );
});
