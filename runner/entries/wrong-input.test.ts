/** Without any option, input that cannot act is an error, and a mistake of the program fails its run. */
// @module-tag slow
import assert from 'node:assert';
import { expect, test } from 'vitest';
import { checkedCommand } from '../../src/core/sandbox-command.js';
import { applySwitches } from '../cases/config.js';
import { prepareHere } from '../testing/run-here.js';
import {
  type Config,
  defineConfig,
  defineInvariant,
  defineRaces,
  defineScenario,
  draw,
  redis,
  type Run,
  type Scenario,
  type Sim,
  simulate,
  simulation,
  type SimulationOptions,
  workload,
} from './index.js';
import { kelpieSimulation } from './kelpie-simulation.js';
import { defineActor } from './kelpie.js';

async function runOf(scenario: Scenario): Promise<Run> {
  await prepareHere(scenario);
  return (await simulate(draw(1, scenario, { profile: 'none', chaosMicros: 100_000 }), { scenario })).run;
}

const rest = (sim: Sim): Promise<void> => sim.sleep(100);
const withOptions = (options: object): Scenario => simulation('one', options, rest);
const withFields = (fields: object): Scenario => defineScenario({ id: 'one', client: async () => undefined, ...fields });
const withHost = (options: object): Scenario => simulation('one', async (sim) => void (await sim.host('a', () => 1, options).finished));
const withActor = (fields: object, options = {}): Scenario => {
  const Cart = defineActor({ name: 'cart', state: () => ({}), operations: { look: () => 1 }, ...fields });
  return kelpieSimulation('one', { actors: [Cart], operations: { look: ({ actor }) => actor(Cart, 'a').look() }, ...options });
};
const INVARIANT = { id: 'own', statement: 'It holds.', kind: 'always', start: () => ({ observe: () => undefined }) } as const;

test.each<readonly [string, () => Scenario]>([
  ["'fault'; did you mean 'faults'?", () => withOptions({ fault: 'swarm' })],
  ['failsOnCrash must be true or false, not "no"', () => withOptions({ failsOnCrash: 'no' })],
  ['lossPercent must be 0 or at least 0.1', () => withOptions({ lossPercent: 0.01 })],
  ["did you mean 'eventTypes'?", () => withOptions({ invariants: [defineInvariant({ ...INVARIANT, eventType: [] } as never)] })],
  ['options before the function', () => simulation('one', rest as never, 5_000 as never)],
  ["has no option 'name'", () => withHost({ name: 'mailer' })],
  ["has no option 'strict'", () => withHost({ strict: true })],
  ["does not take the option 'env'", () => withHost({ env: {} })],
  ["restart must be one of 'never'", () => withHost({ restart: 'unless-stopped' })],
  ['machine must name a host', () => withHost({ machine: 'large' })],
  ["redis() has no option 'host'", () => simulation('one', (sim) => void sim.host('r', redis({ host: 'r' } as never)))],
  ["'serializable' would have no effect", () => simulation('one', (sim) => void sim.history('register', { consistency: 'serializable' }))],
  ['must map names', () => withFields({ buggify: ['commit/wait'] })],
  ["did you mean 'downMax'?", () => withFields({ budget: () => ({ downmax: 1 }) })],
  ['version of cart must be a number', () => withActor({ version: 'v1' })],
  ['onActivate of cart must be a function', () => withActor({ onActivate: false })],
])('%s', async (message, make) => {
  await expect((async () => runOf(make()))()).rejects.toThrow(message);
});

test('numbers may be strings', async () => {
  const { verdict, caveats } = await runOf(withOptions({ timeoutMs: '5000', crashesMax: Number.POSITIVE_INFINITY }));
  expect([verdict, caveats]).toEqual(['pass', undefined]);
});

test('a program cannot catch the error for an unknown option', async () => {
  const scenario = simulation('one', async (sim) => {
    await sim.host('a', async (host) => (async () => host.waitFor('a', { timeout: 1 } as never))().catch(() => undefined)).finished;
  });
  await expect(runOf(scenario)).rejects.toThrow("did you mean 'timeoutMs'?");
});

test.each(['env', 'stdin'])('a sandbox command has no field %s', (field) => {
  expect(() => checkedCommand({ program: 'one', timeoutMicros: 1, outputBytesMax: 1, [field]: 'x' })).toThrow(`has no option '${field}'`);
});

test.each<readonly [string, (options: object) => unknown]>([
  ['simulation', withOptions],
  ['workload', (options) => workload('one', { guarantee: 'set', ...options }, () => undefined as never)],
  ['defineConfig', defineConfig],
  ['kelpieSimulation', (options) => withActor({}, options)],
])('%s rejects the options of stored recordings', (_name, define) => {
  expect(() => define({ defaults: '0.10' })).toThrow("has no option 'defaults'");
  expect(() => define({ strict: true })).toThrow("has no option 'strict'");
});

test('defineRaces accepts only the options that stored recordings have', () => {
  const define = (options: object) => () => defineRaces({ app: './app.js', requests: {}, ...options });
  expect(define({ defaults: '0.7', strict: true })).not.toThrow();
  expect(define({ strict: false })).toThrow("has no option 'strict'");
  expect(define({ ignoresNames: true })).toThrow("has no option 'ignoresNames'");
});

const diesOnce = (options: SimulationOptions): Scenario =>
  simulation('worker', options, async (sim) => {
    let starts = 0;
    const worker = (): void => {
      if (++starts === 1) throw new Error('a poisoned message');
    };
    await sim.host('worker', worker, { restart: 'on-failure' }).finished;
  });

test.each<[Config, SimulationOptions, string]>([
  [{}, {}, 'crash'],
  [{}, { failsOnCrash: false }, 'pass'],
  [{ failsOnCrash: false }, {}, 'pass'],
  [{ failsOnCrash: false }, { failsOnCrash: true }, 'crash'],
])('with the config %j and the options %j, a host that dies once gives the verdict %s', async (config, options, expected) => {
  const scenario = diesOnce(options);
  applySwitches(scenario, [config]);
  expect((await runOf(scenario)).verdict).toBe(expected);
});

test.each<[string, (sim: Sim) => Promise<void> | void, string]>([
  [
    'an assertion in a handler',
    async (sim) => {
      sim.host('bank', (host) => host.handle(() => assert.fail('overdrawn')));
      await sim.host('shop', (host) => host.request('bank', 'pay').catch(() => undefined)).finished;
    },
    'violation',
  ],
  ['an error two seconds after the end', () => void setTimeout(() => JSON.parse('{'), 2_000), 'crash'],
])('%s fails the run', async (_what, program, verdict) => {
  expect((await runOf(simulation('one', program))).verdict).toBe(verdict);
});
