import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { optionOf, SWITCHES } from '../../src/core/defaults.js';
import { type Config, draw, type SimulationOptions, simulate, simulation } from '../entries/index.js';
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

test('a case runs with the defaults that it was made with', async () => {
  const [old, current] = [diesOnce({}), diesOnce({ defaults: '0.7' })];
  expect((await simulate(CASE_SCHEMA.parse(draw(1, current)), { scenario: old })).run.verdict).toBe('crash');
  expect((await simulate(draw(1, old), { scenario: current })).run.verdict).toBe('pass');
});
