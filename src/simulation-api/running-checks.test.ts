import { runInThisContext } from 'node:vm';
import { expect, test } from 'vitest';
import { checkSeeds } from '../../runner/testing/check-seeds.js';
import { NotReadyError, type Sim } from './sim.js';
import { simulation } from '../node/simulation.js';

test('a liveness check waits, and its failure says what is missing', async () => {
  const scenario = simulation('counting', async (sim) => {
    let count = 0;
    sim.host('counter', async (host) => {
      for (; count < 3; count++) await host.sleep(20);
    });
    const reaches = (goal: number) => () => count === goal || `the count is ${count}`;
    await sim.eventually('the count is 3', reaches(3), { withinMs: 1_000 });
    await sim.eventually('the count is 4', reaches(4), { withinMs: 1_000 });
  });
  const failure = await checkSeeds(scenario, { seeds: 1 }, {});
  expect(failure?.run.violations).toMatchObject([{ invariant: 'the count is 4', seen: 'the count is 3' }]);
});

test.each<[string, () => unknown, boolean]>([
  ['0', () => 0, true],
  ['null', () => null, true],
  ['NaN', () => Number.NaN, true],
  ['no rows', () => [], true],
  ['rows', () => [{ id: 1 }], true],
  ['1', () => 1, false],
  ['nothing', () => undefined, false],
  ['an assertion', () => expect(1).toBe(1), false],
  ['assertions', () => [1, 2].map((one) => expect(one).toBeGreaterThan(0)), false],
])('an invariant that returns %s', async (_name, check, isRefused) => {
  const scenario = simulation('unclear', (sim) => sim.always('holds', check as never));
  const failure = await checkSeeds(scenario, { seeds: 1 }, {});
  expect(failure?.run.violations[0]?.seen).toEqual(isRefused ? expect.stringContaining('may mean true or false') : undefined);
});

test('a wait for rows is not over while there are none', async () => {
  const scenario = simulation('rows', (sim) => sim.eventually('has rows', (() => []) as never, { withinMs: 100 }));
  expect((await checkSeeds(scenario, { seeds: 1 }, {}))?.run.violations[0]?.seen).toContain('the check returned an empty array');
});

test('a check that is skipped at every moment, or loses a race, is a caveat', async () => {
  const scenario = simulation('skipping', async (sim) => {
    const readyAfter = (ms: number) => () => {
      if (sim.now() < ms) throw new NotReadyError('not yet');
    };
    sim.always('late', readyAfter(50));
    sim.always('never', readyAfter(Infinity));
    await Promise.any(['lost', 'won'].map((name) => sim.eventually(name, () => name === 'won', { withinMs: 1_000 })));
    for (const ms of [100, 100]) await sim.sleep(ms);
  });
  const ids: string[] = [];
  await checkSeeds(scenario, { seeds: 1 }, {}, { onRun: ({ caveats = [] }) => void ids.push(...caveats.map(({ id }) => id)) });
  expect(ids).toEqual(['never-checked/lost', 'never-checked/never']);
});

test.each<[string, (state: { list?: number[] }) => void, (list: number[]) => boolean | void, boolean]>([
  ['fails for false', ({ list }) => void list?.push(1), (list) => list.length === 0, true],
  ['fails for an assertion', ({ list }) => void list?.push(1), (list) => expect(list).toEqual([]), true],
  ['may find its data gone', (state) => void delete state.list, (list) => list.length === 0, false],
])('in the last step of the function, always %s', async (_name, last, check, fails) => {
  const scenario = simulation('last', async (sim) => {
    const state = { list: [] };
    sim.always('empty', () => check(state.list));
    await sim.sleep(10);
    last(state);
  });
  expect((await checkSeeds(scenario, { seeds: 1 }, {}))?.run.violations[0]?.invariant).toBe(fails ? 'empty' : undefined);
});

const tryLock = (): (() => boolean) => () => true;

function unready(sim: Sim): void {
  if (sim.now() < 50) throw new NotReadyError('not yet');
}

const WITHIN = { withinMs: 100 };
test.each<[string, (sim: Sim) => unknown, RegExp | undefined]>([
  ['eventually awaits its check', (sim) => sim.eventually('late', () => sim.sleep(5).then(() => sim.now() > 50), WITHIN), undefined],
  ['eventually fails for a promise of false', (sim) => sim.eventually('never', async () => false, WITHIN), /^it did not happen$/],
  [
    'eventually counts the time of its check',
    (sim) => sim.eventually('slow', () => sim.sleep(60).then(() => sim.now() > 200), WITHIN),
    /did not happen/,
  ],
  ['eventually fails for undefined', (sim) => sim.eventually('never', () => undefined, WITHIN), /the check returned undefined/],
  [
    'eventually accepts the end of complaints',
    (sim) => sim.eventually('done', () => (sim.now() < 50 ? 'early' : undefined), WITHIN),
    undefined,
  ],
  [
    'eventually takes a locked database for no complaint',
    (sim) => sim.eventually('done', () => unready(sim), WITHIN),
    /returned undefined/,
  ],
  ['eventually refuses a function from elsewhere', (sim) => sim.eventually('locked', (() => tryLock()) as never, WITHIN), /call it first/],
  ['eventually refuses a function in its check', (sim) => sim.eventually('done', (() => () => false) as never, WITHIN), /call it first/],
  ['assert refuses a function from elsewhere', (sim) => sim.assert(tryLock(), 'locked'), /call it first/],
  ['always refuses a promise', (sim) => sim.always('holds', (async () => false) as never), /cannot wait for a promise/],
  ['assert refuses a function', (sim) => sim.assert(() => false, 'holds'), /call it first/],
  [
    'assert refuses a function with a block',
    (sim) =>
      sim.assert(() => {
        return false;
      }, 'holds'),
    /call it first/,
  ],
  ['sometimes refuses a function', (sim) => sim.sometimes('goal', (() => false) as never), /call it first/],
  ['assert refuses a promise', (sim) => sim.assert(Promise.resolve(false), 'holds'), /await it first/],
])('%s', async (_name, check, seen) => {
  const scenario = simulation('checked', async (sim) => {
    await check(sim);
    await sim.sleep(10);
  });
  const failure = await checkSeeds(scenario, { seeds: 1 }, {});
  expect(failure?.run.violations[0]?.seen).toEqual(seen && expect.stringMatching(seen));
  expect(failure === undefined).toBe(seen === undefined);
});

test('a coverage goal is reached without a condition or with a truthy one, and not with undefined', async () => {
  const scenario = simulation('goals', (sim) => {
    sim.sometimes('omitted');
    sim.sometimes('truthy', 2 as never);
    sim.sometimes('undefined', undefined);
  });
  const runs: unknown[] = [];
  await checkSeeds(scenario, { seeds: 1 }, {}, { onRun: ({ sometimes }) => void runs.push(sometimes) });
  expect(runs).toEqual([{ omitted: 1, truthy: 1, undefined: 0 }]);
});

test.each<[string, (body) => unknown, string | undefined]>([
  ['reads a property of undefined', (body) => body.missing.field, 'TypeError: Cannot read properties'],
  ['calls what is no function', (body) => body.trim(), 'TypeError: body.trim is not a function'],
  ['uses an unknown name', () => runInThisContext('missing'), 'ReferenceError'],
  ['rejects its input', () => Promise.reject(new TypeError('cents must be a string')), undefined],
])('a request handler that %s', async (_name, handler, seen) => {
  const scenario = simulation('expecting', async (sim) => {
    sim.host('server', (host) => host.handle(handler as never));
    await sim.host('client', (host) => host.request('server', 2).catch(() => undefined)).finished;
  });
  const failure = await checkSeeds(scenario, { seeds: 1 }, {});
  expect(failure?.run.violations[0]?.seen).toEqual(seen && expect.stringContaining(`the request handler of 'server' threw ${seen}`));
});

test.each<[string[], (sim: Sim) => unknown]>([
  [['empty-array/assert'], (sim) => sim.assert([], 'has rows')],
  [[], (sim) => sim.assert([1], 'has rows')],
  [['host-not-awaited'], (sim) => sim.host('client', (host) => host.sleep(5))],
  [[], (sim) => sim.host('client', () => undefined).finished],
])('a check that tests nothing has the caveats %j: case %#', async (expected, check) => {
  const scenario = simulation('vacuous', async (sim) => void (await check(sim)));
  const ids: string[] = [];
  await checkSeeds(scenario, { seeds: 1 }, {}, { onRun: ({ caveats = [] }) => void ids.push(...caveats.map(({ id }) => id)) });
  expect(ids).toEqual(expected);
});

test('an assertion without a message fails the run even if its error is caught', async () => {
  const scenario = simulation('caught', (sim) => {
    expect(() => sim.assert(false, undefined as never)).toThrow();
  });
  const failure = await checkSeeds(scenario, { seeds: 1 }, {});
  expect(failure?.run.violations).toMatchObject([{ seen: expect.stringContaining('needs a message') }]);
});

test.each([
  [() => Promise.reject(new Error('refused')), ['empty-history']],
  [() => Promise.resolve(), ['never-checked/linearizability']],
])('a history is a caveat if it has compared nothing', async (write, expected) => {
  const scenario = simulation('history', (sim) =>
    sim
      .history('register')
      .operation('ann', 'write', 1, write)
      .catch(() => undefined),
  );
  const ids: string[] = [];
  await checkSeeds(scenario, { seeds: 1 }, {}, { onRun: ({ caveats = [] }) => void ids.push(...caveats.map(({ id }) => id)) });
  expect(ids).toEqual(expected);
});

test.each<[RegExp, (sim: Sim) => unknown]>([
  [/needs withinMs/, (sim) => sim.eventually('done', () => false, undefined as never)],
  [/sleep takes milliseconds/, (sim) => sim.host('client', (host) => host.sleep('1s' as never)).finished],
  [/knows no model/, (sim) => sim.history('regster' as never)],
])('a wrong use of sim is a usage error, and no bug of the system: %s', async (message, use) => {
  const scenario = simulation('misused', async (sim) => void (await use(sim)));
  await expect(checkSeeds(scenario, { seeds: 1 }, {})).rejects.toMatchObject({
    name: 'UsageError',
    message: expect.stringMatching(message) as string,
  });
});
