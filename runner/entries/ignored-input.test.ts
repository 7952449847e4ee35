/** Input without an effect is one caveat of the runs that it concerns, and an error with `strict`. */
// @module-tag slow
// @own-process A process prints each warning once.
import { afterEach, expect, test, vi } from 'vitest';
import { checkOptions } from '../../src/core/options.js';
import { checkedCommand } from '../../src/core/sandbox-command.js';
import { applyStrictness } from '../cases/config.js';
import { prepareHere } from '../testing/run-here.js';
import {
  defineConfig,
  defineInvariant,
  defineScenario,
  draw,
  redis,
  type Run,
  type Scenario,
  type Sim,
  simulate,
  simulation,
} from './index.js';
import { kelpieSimulation } from './kelpie-simulation.js';
import { defineActor } from './kelpie.js';

const warn = vi.spyOn(console, 'warn').mockImplementation(() => undefined);
afterEach(() => warn.mockClear());

async function runOf(scenario: Scenario): Promise<Run> {
  await prepareHere(scenario);
  return (await simulate(draw(1, scenario, { profile: 'none', chaosMicros: 100_000 }), { scenario })).run;
}

const rest = (sim: Sim): Promise<void> => sim.sleep(100);
const withOptions = (options: object): Scenario => simulation('one', options, rest);
const withFields = (fields: object): Scenario => defineScenario({ id: 'one', client: async () => undefined, ...fields });
const withHosts = (options: object): Scenario =>
  simulation('one', async (sim) => {
    for (const name of ['a', 'b']) await sim.host(name, () => 1, options).finished;
  });
const withActor = (fields: object): Scenario => {
  const Cart = defineActor({ name: 'cart', state: () => ({}), operations: { look: () => 1 }, ...fields });
  return kelpieSimulation('one', { actors: [Cart], nodes: 1, clients: 1, operations: { look: ({ actor }) => actor(Cart, 'a').look() } });
};
const INVARIANT = { id: 'own', statement: 'It holds.', kind: 'always', start: () => ({ observe: () => undefined }) } as const;

test.each<readonly [string, () => Scenario]>([
  ["'fault'; did you mean 'faults'?", () => withOptions({ fault: 'swarm' })],
  ['lossPercent must be 0 or at least 0.1', () => withOptions({ lossPercent: 0.01 })],
  ["did you mean 'eventTypes'?", () => withOptions({ invariants: [defineInvariant({ ...INVARIANT, eventType: [] } as never)] })],
  ['options before the function', () => simulation('one', rest as never, 5_000 as never)],
  ["has no option 'name'", () => withHosts({ name: 'mailer' })],
  ["the option 'env' has no effect", () => withHosts({ env: {} })],
  ["counts as 'on-failure'", () => withHosts({ restart: 'unless-stopped' })],
  ['machine must name a host', () => withHosts({ machine: 'large' })],
  [
    "redis() has no option 'host'",
    () =>
      simulation('one', (sim) =>
        sim
          .host('r', redis({ host: 'r' } as never))
          .listening()
          .then(() => undefined),
      ),
  ],
  [
    "consistency 'serializable' has no effect",
    () => simulation('one', (sim) => void sim.history('register', { consistency: 'serializable' })),
  ],
  ['must map names', () => withFields({ buggify: ['commit/wait'] })],
  ["did you mean 'downMax'?", () => withFields({ budget: () => ({ downmax: 1 }) })],
  ['version of cart must be a number', () => withActor({ version: 'v1' })],
  ['onActivate of cart must be a function', () => withActor({ onActivate: false })],
])('%s', async (message, make) => {
  const { verdict, caveats = [] } = await runOf(make());
  expect(verdict).toBe('pass');
  expect(caveats.filter(({ id }) => id.startsWith('ignored/'))).toMatchObject([{ text: expect.stringContaining(message) }]);

  const strictly = async (scenario: Scenario): Promise<Run> => {
    applyStrictness(scenario, [defineConfig({ strict: true })]);
    return runOf(scenario);
  };
  await expect(strictly(make())).rejects.toMatchObject({ name: 'UsageError', message: expect.stringContaining(message) });
});

test('a correct simulation beside a wrong one has no caveat, and takes numbers as strings', async () => {
  withOptions({ fault: 'swarm' });
  const { verdict, caveats } = await runOf(withOptions({ strict: true, timeoutMs: '5000', crashesMax: Number.POSITIVE_INFINITY }));
  expect([verdict, caveats]).toEqual(['pass', undefined]);
});

test('a program cannot catch the error of strict', async () => {
  const scenario = simulation('one', { strict: true }, async (sim) => {
    await sim.host('a', async (host) => (async () => host.waitFor('a', { timeout: 1 } as never))().catch(() => undefined)).finished;
  });
  await expect(runOf(scenario)).rejects.toThrow("did you mean 'timeoutMs'?");
});

test('a simulation may opt out of the strict config, and gets the caveats of a config', async () => {
  const scenario = withOptions({ strict: false });
  applyStrictness(scenario, [{ strict: true }, defineConfig({ invariant: [] } as never)]);
  expect((await runOf(scenario)).caveats).toMatchObject([{ text: expect.stringContaining("did you mean 'invariants'?") }]);
});

test.each(['env', 'stdin'])('the field %s of a sandbox command gives a warning', (field) => {
  checkedCommand({ program: 'one', timeoutMicros: 1, outputBytesMax: 1, [field]: 'x' });
  expect(warn.mock.calls).toEqual([[expect.stringContaining(`has no option '${field}'`)]]);
});

test('outside of a run, a field gives one warning, and their number is bounded', () => {
  for (const operation of ['add', 'list']) checkOptions(`the call of '${operation}'`, { traceId: 1 }, { requestId: true });
  expect(warn.mock.calls).toEqual([[expect.stringContaining("has no option 'traceId'")]]);
  for (let field = 0; field < 500; field++) checkOptions('a call', { [field]: 1 }, { requestId: true });
  expect(warn.mock.calls.length).toBeLessThanOrEqual(100);
});
