import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { checkSeeds } from '../../runner/testing/check-seeds.js';
import type { Scenario } from '../core/scenario.js';
import { simulation, workload } from '../node/simulation.js';
import type { SimulationOptions } from './sim.js';

type Work = () => unknown;

/** Each calls the work, and tolerates its errors as far as it can. */
const PLACES: Readonly<Record<string, (work: Work, options: SimulationOptions) => Scenario>> = {
  'a generated call': (work, options) =>
    simulation('call', options, (sim) => {
      const calls = sim.calls();
      return calls.run({ use: [calls.id, (id) => id > 1 && work()] });
    }),
  'a handler': (work, options) =>
    simulation('handler', options, async (sim) => {
      sim.host('server', (host) => host.handle(async () => void (await work())));
      await sim.host('client', async (host) => {
        await host.waitFor('server');
        await host.request('server', null).catch(String);
      }).finished;
    }),
  // A follower may throw errors of its own.
  'an operation': (work, options) =>
    workload('operation', { guarantee: 'counter', faults: 'none', everyNode: false, durationMs: 500, ...options }, () => {
      let sum = 0;
      return {
        nodes: ['a', 'b'],
        add: async (amount, { node }) => void (node === 'b' ? await work() : (sum += amount)),
        read: async () => sum,
      };
    }),
};

async function outcomeOf(scenario: Scenario): Promise<string> {
  const failure = await checkSeeds(scenario, { seeds: 2 }, {});
  return failure === undefined ? 'it passes' : (failure.run.violations[0]?.seen ?? String(failure.run.reason));
}

const wrapped =
  (work: Work, wrap = (cause: unknown): Error => new Error('outer', { cause: new Error('inner', { cause }) })): Work =>
  async () => {
    try {
      await work();
    } catch (error) {
      throw wrap(error);
    }
  };
const parses: Work = () => JSON.parse('{');
const asserts: Work = () => assert.ok(false, 'two holders');
const throwing = (error: Error) => () => Promise.reject(error);

describe.each(Object.entries(PLACES))('%s', (_place, scenarioOf) => {
  test.each<[string, Work, RegExp]>([
    ['a SyntaxError of the engine', parses, /JSON/],
    ['a RangeError of the engine', () => new Date(Number.NaN).toISOString(), /Invalid time value/],
    ['an error of an operator', () => 1n / 0n, /Division by zero/],
    ['an error of Node', () => Buffer.from(1 as never), /first argument must be/],
    ['a missing file', () => readFileSync('/tmp/none'), /ENOENT/],
    ['a deep cause', wrapped(parses), /JSON/],
    ['a part of an AggregateError', wrapped(parses, (error) => new AggregateError([new Error('other'), error], 'all')), /JSON/],
    ['a wrapped assertion', wrapped(asserts), /two holders/],
  ])('fails the run with %s', async (_name, work, message) => expect(await outcomeOf(scenarioOf(work, {}))).toMatch(message));

  const cyclic = new Error('cyclic');
  cyclic.cause = cyclic;

  test.each<[string, Work, SimulationOptions]>([
    ['an error of its own', throwing(new Error('full')), {}],
    ['a SyntaxError of its own', wrapped(throwing(new SyntaxError('no query'))), {}],
    ['a cycle of causes', throwing(cyclic), {}],
    ['a refused connection', () => fetch('http://localhost:1234'), {}],
    ['an abort', () => AbortSignal.abort().throwIfAborted(), {}],
    ['an error that a disturbance may have provoked', parses, { lossPercent: 0.1 }],
    ['a cause that mayThrow selects', wrapped(parses), { mayThrow: ({ name }) => name === 'SyntaxError' }],
    ['a wrapper that mayThrow selects', wrapped(parses), { mayThrow: ({ message }) => message === 'outer' }],
    ['any error with mayThrow', parses, { mayThrow: true }],
  ])('may throw %s', async (_name, work, options) => expect(await outcomeOf(scenarioOf(work, options))).toBe('it passes'));

  test.each<SimulationOptions>([{ mayThrow: true }, { mayThrow: ({ message }) => message === 'outer' }])(
    'must not wrap a programming error, even with %j',
    async (options) =>
      expect(
        await outcomeOf(
          scenarioOf(
            wrapped(() => (undefined as never as Date).getTime()),
            options,
          ),
        ),
      ).toMatch(/getTime/),
  );

  test.each<SimulationOptions>([{ mayThrow: true }, { lossPercent: 0.1 }])('must not wrap an assertion, even with %j', async (options) => {
    expect(await outcomeOf(scenarioOf(wrapped(asserts), options))).toMatch(/two holders/);
  });
});

test('a failed callback provokes the errors of generated calls', async () => {
  const scenario = simulation('provoked', (sim) => {
    const calls = sim.calls();
    const load = calls.callback('load', { result: () => '{}' });
    return calls.run({ get: async () => JSON.parse(await load().catch(() => '')) });
  });
  expect(await checkSeeds(scenario, { seeds: 30 }, {})).toBeUndefined();
});

test('an operation must work at every node in the end', async () => {
  const brokenUntil = (ms: number) =>
    workload('cas', { guarantee: 'register', faults: 'none', durationMs: 500 }, (sim) => {
      const values = new Map();
      return {
        nodes: ['a', 'b'],
        read: async (key) => values.get(key) ?? null,
        write: async (key, value) => void values.set(key, value),
        async cas(key, expected, value, { node }) {
          if (node === 'b' && sim.now() < ms) throw new Error('no such route');
          return values.get(key) === expected && Boolean(values.set(key, value));
        },
      };
    });
  expect(await outcomeOf(brokenUntil(Number.POSITIVE_INFINITY))).toMatch(/^cas always throws at b; .*no such route/);
  expect(await outcomeOf(brokenUntil(20_000))).toBe('it passes');
});
