import assert from 'node:assert';
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { optionOf, SWITCHES } from '../../src/core/defaults.js';
import { UsageError } from '../../src/core/usage-error.js';
import { type Config, draw, type Sim, type SimulationOptions, simulate, simulation } from '../entries/index.js';
import { prepareHere } from '../testing/run-here.js';
import { CASE_SCHEMA } from './case-file.js';
import { applyStrictness, defineConfig } from './config.js';

const diesOnce = (options: SimulationOptions) =>
  simulation('worker', options, async (sim) => {
    let starts = 0;
    const worker = (): void => {
      if (++starts === 1) throw new Error('a poisoned message');
    };
    await sim.host('worker', worker, { restart: 'on-failure' }).finished;
  });

test('the manual has the rows of the table', () => {
  const page = readFileSync(new URL('../../docs/reference/defaults.md', import.meta.url), 'utf8');
  expect(page.match(/(?<=^\| `)\w+/gm)).toEqual(SWITCHES);
});

test.each<[Config, SimulationOptions, boolean | undefined]>([
  [{}, {}, undefined],
  [{ defaults: '0.7' }, {}, true],
  [{ defaults: '0.7' }, { defaults: '0.6' }, undefined],
  [{ defaults: '0.7' }, { failsOnCrash: false }, false],
  [{ defaults: '0.7', failsOnCrash: false }, {}, false],
  [{ failsOnCrash: false }, { defaults: '0.7' }, false],
  [{ failsOnCrash: false }, { failsOnCrash: true }, true],
])('with the config %j and the options %j, failsOnCrash is %s', (config, options, expected) => {
  const scenario = diesOnce(options);
  applyStrictness(scenario, [config]);
  expect(optionOf(scenario, 'failsOnCrash')).toBe(expected);
});

test.each(['0.9', '0.7.0', 0.7])('the defaults %j are refused', (defaults) => {
  for (const define of [diesOnce, defineConfig]) expect(() => define({ defaults } as never)).toThrow("must be the string '0.6' or '0.7'");
});

const assertsInHandler = async (sim: Sim): Promise<void> => {
  sim.host('bank', (host) => host.handle(() => assert.fail('overdrawn')));
  await sim.host('shop', (host) => host.request('bank', 'pay').catch(() => undefined)).finished;
};
const throwsLate = (): void =>
  void setTimeout(() => {
    throw new Error('late');
  }, 20);

async function outcomeOf(scenario: ReturnType<typeof simulation>): Promise<{ passes: boolean; caveats: string }> {
  try {
    await prepareHere(scenario);
    const { run } = await simulate(draw(1, scenario), { scenario });
    return { passes: run.verdict === 'pass', caveats: (run.caveats ?? []).map(({ text }) => text).join('\n') };
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    return { passes: false, caveats: '' };
  }
}

test.each<[string, (options: SimulationOptions) => ReturnType<typeof simulation>, SimulationOptions?]>([
  ['an assertion in a handler', (options) => simulation('one', options, assertsInHandler), { failsOnHandlerAssertion: false }],
  ['a crash', diesOnce, { failsOnCrash: false }],
  ['an unknown option', (options) => simulation('one', { ...options, fault: 1 } as never, () => undefined), { strict: false }],
  ['a function as a condition', (options) => simulation('one', options, (sim) => sim.assert(Math.abs, 'exists'))],
  ['an error after the end', (options) => simulation('one', options, throwsLate)],
])('the caveat for %s names the defaults that fail the run', async (_what, make, turnedOff) => {
  const remedy = "defaults: '0.10'";
  expect(await outcomeOf(make({}))).toEqual({ passes: true, caveats: expect.stringContaining(remedy) });
  expect(await outcomeOf(make({ defaults: '0.10' }))).toMatchObject({ passes: false });
  if (turnedOff !== undefined)
    expect(await outcomeOf(make({ defaults: '0.10', ...turnedOff }))).toEqual({
      passes: true,
      caveats: expect.not.stringContaining(remedy),
    });
});

test("with '0.8', an error after two seconds is a caveat, except in a case that 0.9.0 has saved", async () => {
  const scenario = simulation('one', { defaults: '0.8' }, () => void setTimeout(() => JSON.parse('{'), 2_000));
  expect(await outcomeOf(scenario)).toEqual({ passes: true, caveats: expect.stringContaining("defaults: '0.10'") });
  const { lateFailingMicros: _new, ...saved } = CASE_SCHEMA.parse(draw(1, scenario));
  expect((await simulate(saved, { scenario })).run.verdict).toBe('crash');
});

test('a case runs with the defaults that it was made with', async () => {
  const [old, current] = [diesOnce({}), diesOnce({ defaults: '0.7' })];
  expect((await simulate(CASE_SCHEMA.parse(draw(1, current)), { scenario: old })).run.verdict).toBe('crash');
  expect((await simulate(draw(1, old), { scenario: current })).run.verdict).toBe('pass');
});
