/** Checks complete runs against the specs. */
import { describe, expect, test } from 'vitest';
import type { Mapping } from '../../../src/core/mapping.js';
import { mapping as actorState } from '../../../specs/actor-state/mapping.js';
import type { Case, Run } from '../../../src/core/run.js';
import { type SimulatedCase, simulateCase } from '../../runs/simulate-case.js';
import { find } from '../../cases/catalogue.js';
import { catalogue } from '../../../scenarios/kelpie-catalogue.js';
import { draw } from '../../cases/draw.js';
import type { Catalogue } from '../../../src/core/catalogue.js';
import { DEFAULT_SCENARIO } from '../../cases/built-in.js';

const scenario = find('scenario', catalogue.scenarios, DEFAULT_SCENARIO);

async function simulated(seed: number, parts: Catalogue): Promise<SimulatedCase> {
  const done = await simulateCase(draw(seed, scenario, { faults: parts.faults }), parts, {});
  if (typeof done === 'string') throw new Error(done);
  return done;
}

const without: Catalogue = { ...catalogue, mappings: [] };

/** Reports every successful commit as the start of an invocation. */
const wrong: Mapping = {
  ...actorState,
  start: (instances) =>
    actorState.start({
      ...instances,
      leave: (instance, why) => instances.leave(instance, why),
      see: (instance, observation) =>
        instances.see(
          instance,
          observation.steps[0]?.action === 'CommitDone' ? { key: 'InvokeStart', steps: [{ action: 'InvokeStart' }] } : observation,
        ),
    }),
};

describe('conformance', () => {
  test('does not change a run, with or without a divergence', { tags: 'slow' }, async () => {
    const runs: SimulatedCase[] = [];
    for (const parts of [catalogue, without, { ...catalogue, mappings: [wrong] }]) runs.push(await simulated(1, parts));
    expect(new Set(runs.map(({ run }) => run.traceHash)).size).toBe(1);
    expect(runs.map(({ run }) => run.verdict)).toEqual(['pass', 'pass', 'spec-divergence']);
    expect(runs.map(({ run }) => run.events)).toEqual(Array.from(runs, () => runs[0]?.run.events));
  });

  test('reports the checked steps and states', async () => {
    const { run, conformance } = await simulated(2, catalogue);
    for (const { module } of catalogue.mappings ?? []) {
      const { steps = 0, states = 0, divergences } = run.spec[module] ?? {};
      expect(divergences, module).toBe(0);
      expect(states, module).toBe(conformance.coverage().get(module)?.states.count());
      if (module === 'KelpieActorState') expect(steps).toBeGreaterThan(100);
    }
  });

  test('finds a planted step, and reports its module, instance, state, event and the allowed steps', { tags: 'slow' }, async () => {
    const { run } = await simulated(1, { ...catalogue, mappings: [wrong] });
    const [first] = run.violations;
    expect(run.spec['KelpieActorState']?.divergences).toBeGreaterThan(0);
    expect(first?.invariant).toBe('KelpieActorState');
    expect(first?.seen).toMatch(
      /^InvokeStart by commit\.done, in the instance \S+ with token \d+ on n\d after \d+ steps, the last one CommitSend$/,
    );
    expect(first?.expected).toMatch(
      /^one of CommitDone\(0\), CommitFailed, CommitUnknown, .* in one of the \d+ possible states with .*phase = "Committing".*, and one of several values of /,
    );
  });
});

/** Known bugs in runs without invariants, so that only the spec can find them. */
const MUTANTS = [
  {
    bug: 'racy-claim',
    scenario: 'single-activation-race',
    module: 'KelpieSingleActivation',
    // Two nodes have the actor, which the transactions of the spec do not allow.
    seen: /^((Invoke|WriteSend|Activate) n\d|n\d has claimed) by [a-z]+\.[a-z]+, in the instance \S+ after \d+ steps, the last one /,
    expected: /^one of .*\("n\d"\).*, in (the state|one of the \d+ possible states) with .*phase/,
  },
  {
    bug: 'wal-duplicate-key',
    scenario: 'wal-recovery',
    module: 'KelpieWAL',
    // The log already has the key, so a second request should get the stored result.
    seen: /^Ack k\d by wal\.append, in the instance \S+ pair \d after /,
    expected: /^one of .*\bCrash\b.*, in (the state|one of the \d+ possible states) with .*entries/,
  },
] as const;
/** Not every seed makes the calls that show a bug. */
const MUTANT_SEEDS = 12;

describe('a bug of the runtime', () => {
  test.each(MUTANTS)('$bug is found by the spec $module alone', async ({ bug, scenario: id, module, seen, expected }) => {
    const found = { ...find('scenario', catalogue.scenarios, id), invariants: [] };
    const parts: Catalogue = {
      ...catalogue,
      scenarios: [found],
      mappings: (catalogue.mappings ?? []).filter((mapping) => mapping.module === module),
    };
    const simulatedCase = async (given: Case): Promise<Run> => {
      const done = await simulateCase(given, parts, {});
      if (typeof done === 'string') throw new Error(done);
      return done.run;
    };
    for (let seed = 1; seed <= MUTANT_SEEDS; seed++) {
      const given = draw(seed, found, { faults: parts.faults });
      const run = await simulatedCase({ ...given, bug });
      if (run.verdict !== 'spec-divergence') continue;
      const [first] = run.violations;
      expect(first).toMatchObject({ invariant: module, spec: `${module}!Next` });
      expect(first?.seen).toMatch(seen);
      expect(first?.expected).toMatch(expected);
      expect((await simulatedCase(given)).verdict).toBe('pass');
      return;
    }
    expect.fail(`${module} has not found ${bug} in ${MUTANT_SEEDS} seeds of ${id}`);
  });
});
