/** Every counterexample leads the runtime with the bug to the same violation, and the correct runtime to none. */
// @module-tag slow
import { describe, expect, test } from 'vitest';
import { invariants } from '../../../invariants/index.js';
import { bugs } from '../../../scenarios/bugs/index.js';
import { mappings } from '../../../specs/index.js';
import { fullOnly } from '../../../src/fixtures/effort.js';
import { readSpecs, type Spec, type SpecConfig } from '../model-checkers/spec-catalogue.js';
import { knownBugOf, replaySpec, type SpecReplay } from './replay.js';
import { players } from '../../../scenarios/counterexamples/index.js';

const specs = readSpecs();

function specOf(module: string): Spec {
  const spec = specs.find((one) => one.module === module);
  if (spec === undefined) throw new Error(`there is no ${module}`);
  return spec;
}

function configOf({ bugs: configs, module }: Spec, variant: string): SpecConfig {
  const config = configs.find((one) => one.variant === variant);
  if (config === undefined) throw new Error(`${module} has no ${variant}`);
  return config;
}

async function replay(module: string, variant: string, changes: { readonly bugs?: typeof bugs } = {}): Promise<SpecReplay> {
  const spec = specOf(module);
  const config = configOf(spec, variant);
  const bug = knownBugOf(changes.bugs ?? bugs, spec, config);
  const player = players.find((one) => one.module === module);
  if (bug === undefined || player === undefined) throw new Error(`${config.name} cannot be replayed`);
  return replaySpec(spec, config, bug, player, { invariants, mappings });
}

const NO_REASON = /(?:)/;

/** Where the correct runtime departs from the counterexample, and why; null when it takes all steps without a violation. */
const PAIRS: readonly (readonly [module: string, variant: string, departsAt: string | null, why: RegExp])[] = [
  ['KelpieActorState', 'WriteThrough', null, NO_REASON],
  ['KelpieActorState', 'StateOnlyCommit', null, NO_REASON],
  ['KelpieActorState', 'NoRollback', null, NO_REASON],
  ['KelpieActorState', 'DeactivateHeals', null, NO_REASON],
  ['KelpieActorState', 'KeptBuffer', null, NO_REASON],
  ['KelpieActorState', 'UnknownAsFailure', 'Rollback(0)', /finds that the commit succeeded/],
  ...fullOnly(
    ['KelpieSingleActivation', 'RacyClaim', 'ClaimCommit("n2", 1, 0)', /rejects the commit \(1020\)/],
    ['KelpieSingleActivation', 'NoFencing', 'WriteApply("n1", 0, 0)', /rejects the commit \(1020\)/],
    ['KelpieSingleActivation', 'RacyLeaseExpiry', 'LeaseExpires(1, 1)', /does not consider the lease of n1 expired/],
    ['KelpieSingleActivation', 'BlindRelease', null, NO_REASON],
    ['KelpieSingleActivation', 'ClaimLeak', null, NO_REASON],
    ['KelpieWAL', 'AckBeforeSync', 'Ack("k1", 1, 0)', /acknowledges nothing before the sync/],
    ['KelpieWAL', 'ApplyBeforeSync', 'Apply("k1", 1, 0)', /applies nothing while the sync of its log is held/],
    ['KelpieWAL', 'NoReplay', 'Recovered', /replays k1 first/],
    ['KelpieWAL', 'PartialRecovery', 'Recovered', /replays k2 first/],
    ['KelpieWAL', 'PrematureComplete', 'Complete("k1", 1, 0)', /waits for the effect of k1 before it marks the entry/],
    ['KelpieWAL', 'DuplicateIdempotency', null, NO_REASON],
    ['KelpieWAL', 'ReusedId', null, NO_REASON],
    ['KelpieWAL', 'ReusedIdZombie', null, NO_REASON],
  ),
];

describe.each(PAIRS)('%s/%s', (module, variant, departsAt, why) => {
  test('leads the runtime with the bug to the same violation, and the correct one to none', async () => {
    const { counterexample, buggy, shown, correct, faults } = await replay(module, variant);
    expect(faults).toEqual([]);
    expect(buggy.departure).toBeUndefined();
    expect(buggy.steps.map(({ action }) => action)).toEqual(counterexample);
    expect(shown).not.toEqual([]);
    expect({ violations: correct.violations, divergences: correct.divergences }).toEqual({ violations: [], divergences: [] });
    expect(correct.departure?.action ?? null).toBe(departsAt);
    expect(correct.departure?.why ?? '').toMatch(why);
  });
});

test('every bug configuration of these modules has a known bug, and is replayed here', { tags: 'full' }, () => {
  const configs = players.flatMap(({ module }) => specOf(module).bugs.map((config) => ({ module, config })));
  for (const { module, config } of configs) {
    expect({ config: config.name, bug: knownBugOf(bugs, specOf(module), config)?.id }).toEqual({
      config: config.name,
      bug: expect.any(String) as string,
    });
  }
  const named = configs.map(({ module, config }) => `${module}/${config.variant}`);
  expect(PAIRS.map(([module, variant]) => `${module}/${variant}`).sort()).toEqual(named.sort());
});

test('every action of a player exists in its module', { tags: 'full' }, () => {
  for (const { module, actions } of players) {
    for (const action of actions) expect(specOf(module).source).toMatch(new RegExp(`^${action}(\\([\\w, ]+\\))? ==`, 'm'));
  }
});

test('a counterexample with an action that the player does not have is rejected', { tags: 'full' }, async () => {
  const spec = specOf('KelpieSingleActivation');
  const player = players.find((one) => one.module === spec.module);
  const [bug] = bugs;
  if (player === undefined || bug === undefined) throw new Error('there is nothing to replay');
  const config = configOf(spec, 'RacyClaim');
  await expect(replaySpec(spec, config, bug, { ...player, actions: ['ClaimRead'] }, { invariants, mappings })).rejects.toThrow(
    'the player of KelpieSingleActivation cannot make ClaimCommit("n1", 1, 0) happen',
  );
});

test('a known bug without a defect is reported: it does not follow the counterexample, or violates nothing', { tags: 'full' }, async () => {
  const harmless = (config: string): typeof bugs => [
    { id: 'harmless', summary: 'no bug', spec: { module: 'KelpieSingleActivation', config }, edits: [] },
  ];
  const departed = await replay('KelpieSingleActivation', 'RacyClaim', { bugs: harmless('RacyClaim') });
  expect(departed.faults).toEqual([
    'the runtime with harmless does not follow the counterexample: at ClaimCommit("n2", 1, 0), the database rejects the commit (1020)',
  ]);
  const kept = await replay('KelpieSingleActivation', 'BlindRelease', { bugs: harmless('BlindRelease') });
  expect(kept.faults).toEqual([
    'the runtime with harmless takes every step, but violates neither ConsistentHolder nor the spec KelpieSingleActivation',
  ]);
});

test('two replays have the same events', { tags: 'full' }, async () => {
  const [first, second] = [await replay('KelpieSingleActivation', 'NoFencing'), await replay('KelpieSingleActivation', 'NoFencing')];
  expect(second.buggy.trace).toEqual(first.buggy.trace);
});

test('two configurations with the same defect have the same known bug', { tags: 'full' }, () => {
  const wal = specOf('KelpieWAL');
  expect(knownBugOf(bugs, wal, configOf(wal, 'ReusedIdZombie'))?.id).toBe('wal-reused-id');
  const others = bugs.filter(({ id }) => id !== 'wal-reused-id');
  expect(knownBugOf(others, wal, configOf(wal, 'ReusedIdZombie'))).toBeUndefined();
});
