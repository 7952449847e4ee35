/** A test or storm whose runs all pass is undecided if a check never had anything to judge. */
import { expect, test } from 'vitest';
import { faults } from '../../faults/index.js';
import { simulation } from '../../src/node/simulation.js';
import { NotReadyError, type SimulationProgram } from '../../src/simulation-api/sim.js';
import { workload } from '../../src/simulation-api/workloads/workload.js';
import { resultOf, SEED_RESULT_SCHEMA } from '../campaigns/storm/seed-result.js';
import { exitCodeOf, Tally } from '../campaigns/storm/tally.js';
import { draw } from '../cases/draw.js';
import { checkSeeds } from '../testing/check-seeds.js';
import { prepareHere, runHere } from '../testing/run-here.js';
import { Unmet } from './unmet.js';

async function stormOf(scenario, seeds: number, catalogue = {}) {
  await prepareHere(scenario);
  const plan = { scenarios: [scenario.id], profile: 'swarm', bug: null, from: 0, seeds, shard: { index: 1, of: 1 } } as const;
  const tally = new Tally(plan.scenarios);
  for (let seed = 0; seed < seeds; seed++) {
    const { run } = await runHere(draw(seed, scenario, { faults }), { scenario, faults });
    tally.add(SEED_RESULT_SCHEMA.parse(resultOf(run, seed)));
  }
  const whole = { scenarios: [scenario], faults, invariants: [], bugs: [], ...catalogue };
  const report = tally.report(plan, whole, { stopped: undefined, wallMs: 1, runs: seeds, commandOf: () => '' });
  return { ...report, code: exitCodeOf(report) };
}

const reading = (type: string) => ({ id: 'sold', statement: 'holds', kind: 'always', eventTypes: [type], start: () => ({ observe() {} }) });
const serves: SimulationProgram = async (sim) => {
  sim.host('bank', (host) => host.handle(() => 1));
  await sim.host('ann', (host) => host.request('bank', 1).catch(() => undefined)).finished;
};
const reads =
  (succeeds: (sim) => boolean): SimulationProgram =>
  async (sim) => {
    const read = () => (succeeds(sim) ? Promise.resolve(null) : Promise.reject(new Error('refused')));
    await sim.history('register').operation('ann', 'read', null, read).catch(String);
  };
function notReady(): never {
  throw new NotReadyError('locked');
}
const withPrevious: SimulationProgram = async (sim) => {
  sim.host('bank', (host) => host.handle(() => 1), { previous: (host) => host.handle(() => 2) });
  await sim.sleep(100);
  sim.rollOut().catch(String);
};
const replica = () => {
  let state = 0;
  return { nodes: ['a'], update: async (value) => void (state += value), read: async () => state };
};

test.each([
  [
    'a history without a result',
    () =>
      simulation(
        's',
        reads(() => false),
      ),
    /No operation of a history succeeded/,
  ],
  ['an invariant that is never ready', () => simulation('s', (sim) => sim.always('stock', notReady)), /'stock' was never checked/],
  ['an invariant without events', () => simulation('s', { invariants: [reading('slod')] }, serves), /'sold' got no event/],
  ['a misspelled host', () => simulation('s', { withoutEffects: { banks: ['kill'] } }, serves), /'banks'.*Did you mean 'bank'/],
  ['a rollout that never ends', () => simulation('s', withPrevious), /ended before its rollout/],
  [
    'a guarantee that cannot fail',
    () => workload('s', { guarantee: 'convergence', faults: 'none', operations: 4 }, replica),
    /only one node/,
  ],
])('%s is undecided from 20 runs on', { tags: 'slow' }, async (name, make, why) => {
  const seeds = name.includes('rollout') ? 40 : 20;
  await expect(checkSeeds(make(), { seeds }, {})).rejects.toThrow(why);
  expect(await stormOf(make(), seeds)).toMatchObject({ code: 3, failed: 0, unjudged: [expect.stringMatching(why)] });
  expect(await checkSeeds(make(), { seeds: 19 }, {})).toBeUndefined();
  const { code, caveats } = await stormOf(make(), 19);
  expect([code, caveats]).toEqual([0, expect.arrayContaining([expect.objectContaining({ text: expect.stringMatching(why) })])]);
});

test('a check that has something to judge in some runs is only a caveat of the others', async () => {
  const { code, caveats } = await stormOf(
    simulation(
      's',
      reads((sim) => sim.random.chance(1, 5)),
    ),
    40,
  );
  expect([code, caveats]).toMatchObject([0, [{ id: 'empty-history' }]]);
});

test('a named fault without a target leaves a storm of 20 runs undecided', async () => {
  const make = () => simulation('s', { faults: ['database/commit-unknown-applied'] }, serves);
  expect(await stormOf(make(), 20)).toMatchObject({ code: 3, unjudged: [expect.stringContaining('had nothing to act on')] });
  expect((await stormOf(make(), 4)).code).toBe(0);
});

test('so does a test with one that no seed can even generate', async () => {
  const scenario = simulation('s', { faults: ['crash/rare-steps'] }, (sim) => sim.sleep(10));
  await expect(checkSeeds(scenario, { seeds: 1 }, {})).rejects.toThrow('crash/rare-steps had nothing to act on');
  for (const faults of ['none', 'swarm'] as const) expect(await checkSeeds(scenario, { seeds: 20, faults }, {})).toBeUndefined();
});

test('an idle invariant of the config counts only in a storm of the whole project', async () => {
  const invariants = [reading('slod')];
  const codeWith = async (isPartial) => (await stormOf(simulation('s', { invariants }, serves), 20, { invariants, isPartial })).code;
  expect([await codeWith(false), await codeWith(true)]).toEqual([3, 0]);
});

test.each([
  ['none', 1],
  ['swarm', 0],
])('a failure of the run before the seeds, with the faults %s, gives a storm the exit code %i', async (faults, code) => {
  let runs = 0;
  const report = await stormOf(
    simulation('s', { faults }, (sim) => sim.assert(runs++ > 0, 'a cold start')),
    2,
  );
  expect([report.code, report.failedBeforeSeeds]).toEqual([code, code === 1 ? [expect.stringContaining('a cold start')] : undefined]);
});

test('a fault that has acted only in failing runs is not reported as idle', async () => {
  const scenario = simulation('stays up', { faults: ['crash/kill-process'] }, async (sim) => {
    let starts = 0;
    const server = (host) => {
      starts++;
      host.handle(() => 1);
    };
    sim.host('server', server, { restart: 'always' });
    await sim.sleep(10_000);
    sim.assert(starts === 1, 'it has restarted');
  });
  await prepareHere(scenario);
  const unmet = new Unmet();
  const runs = [];
  for (let seed = 0; seed < 12; seed++) runs.push((await runHere(draw(seed, scenario, { faults }), { scenario, faults })).run);
  const undisturbed = runs.filter((run) => run.faults.every(({ fired }) => fired === 0));
  const caveats = () => unmet.shortfall({ scenarios: [scenario], shared: [], isTest: false }).caveats.map(({ id }) => id);
  for (const run of undisturbed) unmet.add(run);
  expect(caveats()).toContain('never-happened/faults');
  for (const run of runs.filter(({ verdict }) => verdict !== 'pass')) unmet.add(run);
  expect(caveats()).toEqual([]);
});
