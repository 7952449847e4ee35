import assert from 'node:assert/strict';
import { constantFrom, nat, string } from 'fast-check';
import { describe, expect, expectTypeOf, test } from 'vitest';
import { faults } from '../../../faults/index.js';
import { callsText } from '../../../reports/calls.js';
import { Unmet } from '../../../runner/runs/unmet.js';
import { checkSeeds, type SeedFailure } from '../../../runner/testing/check-seeds.js';
import { runHere } from '../../../runner/testing/run-here.js';
import type { Caveat, Run } from '../../core/run.js';
import { simulation } from '../../node/simulation.js';
import type { Sim } from '../sim.js';
import type { GeneratedCalls } from './calls.js';

type Program = (calls: GeneratedCalls, sim: Sim) => Promise<unknown>;

const scenarioOf = (program: Program) => simulation('calls', async (sim) => void (await program(sim.calls(), sim)));
const failureOf = (program: Program, seeds = 40) => checkSeeds(scenarioOf(program), { seeds }, {});
const all = (failure: SeedFailure | undefined) => (failure === undefined ? [] : [failure, ...(failure.others ?? [])]);
const seen = (failure: SeedFailure | undefined) => all(failure).map(({ run }) => run.violations[0]?.seen ?? run.reason?.split('\n')[0]);
/** Without the heading and the times. */
const listed = (failure: SeedFailure | undefined) =>
  callsText(failure!.run, failure!.trace)
    .slice(2)
    .map((line) => line.replace(/^ *[\d.]+ ms {2}/, ''));

/** Runs at most `limit` tasks at once. */
function limiter(limit: number, bug?: 'forgets a failure' | 'counts late') {
  let running = 0;
  const waiting: (() => void)[] = [];
  const finish = () => (waiting.length > 0 ? waiting.shift()!() : running--);
  return async <T>(task: () => Promise<T>) => {
    if (running >= limit) await new Promise<void>((resolve) => waiting.push(resolve));
    else if (bug !== 'counts late') running++;
    else queueMicrotask(() => running++);
    const result = task();
    result.then(finish, bug === 'forgets a failure' ? () => {} : finish);
    return result;
  };
}

const ofLimiter =
  (bug?: Parameters<typeof limiter>[1], mayHang: 'run'[] = []): Program =>
  (calls) => {
    const { limit } = calls.options({ limit: [1, 2] });
    const run = limiter(limit, bug);
    const task = calls.callback('task', { atMost: limit, result: (id: number) => id });
    return calls.run({ run: [calls.id, async (id) => assert.equal(await run(() => task(id)), id)] }, { mayHang });
  };

describe('the checks', () => {
  test('accept a correct limiter', async () => {
    expect(await failureOf(ofLimiter(), 100)).toBeUndefined();
  });

  test('reject a call that never settles, unless it may hang', async () => {
    const failure = await failureOf(ofLimiter('forgets a failure'));
    expect(seen(failure)).toEqual([expect.stringMatching(/^#\d run never settles/)]);
    expect(await failureOf(ofLimiter('forgets a failure', ['run']))).toBeUndefined();
  });

  test('give a slow call the time of withinMs', async () => {
    const slow = (withinMs: number) => failureOf((calls, sim) => calls.run({ slow: () => sim.sleep(8_000) }, { withinMs }), 3);
    expect(await slow(9_000)).toBeUndefined();
    expect(seen(await slow(700))).toEqual([expect.stringContaining('still pending after 700 ms')]);
  });

  test('reject a callback above its limit', async () => {
    expect(seen(await failureOf(ofLimiter('counts late')))).toEqual(['2 calls of task run at once, and the limit is 1']);
  });

  test.each([
    ['waits', undefined],
    ['returns no promise', undefined],
    ['does not wait', 'close resolves while save is still running'],
    ['leaves a timer', 'save is called after close has resolved'],
  ])('judge a close that %s', async (how, problem) => {
    const failure = await failureOf((calls) => {
      const save = calls.callback('save', { mayFail: false });
      const closed = calls.listener('closed');
      const saving: Promise<void>[] = [];
      const close = () => {
        setTimeout(how === 'leaves a timer' ? save : closed, 3_000);
        return how === 'returns no promise' ? undefined : Promise.all(how === 'does not wait' ? [] : saving);
      };
      return calls.run({ add: () => void saving.push(Promise.resolve().then(save)) }, { close });
    });
    expect(seen(failure)).toEqual(problem === undefined ? [] : [problem]);
  });

  test.each<[string, () => Error, boolean]>([
    ['an Error', () => new Error('full'), false],
    ['a failed fetch', () => new TypeError('fetch failed', { cause: 'reset' }), false],
    ['a TypeError', () => new TypeError('no function'), true],
    ['a RangeError', () => new RangeError('too deep'), true],
    ['a ReferenceError', () => new ReferenceError('undefined'), true],
  ])('judge a call that fails with %s', async (_name, errorOf, fails) => {
    const failure = await failureOf((calls) => calls.run({ get: [calls.id, (id) => (id === 2 ? Promise.reject(errorOf()) : id)] }), 5);
    expect(seen(failure)).toEqual(fails ? [expect.stringContaining(`get fails with ${String(errorOf())}`)] : []);
  });

  test.each<[string, (calls: GeneratedCalls, check: () => void) => () => unknown]>([
    ['onCall', (calls, onCall) => calls.callback('hook', { onCall })],
    ['result', (calls, result) => calls.callback('hook', { result })],
    ['an async result', (calls, check) => calls.callback('hook', { result: () => Promise.resolve().then(check) })],
    ['a listener', (calls, check) => calls.listener('hook', check)],
  ])('see an assertion in %s, although the code under test swallows errors', async (_name, hookOf) => {
    const failure = await failureOf((calls) => {
      const hook = hookOf(calls, () => expect('wrong').toBe('right'));
      return calls.run({ swallow: () => Promise.resolve().then(hook).catch(String) });
    }, 5);
    expect(seen(failure)).toEqual([expect.stringContaining("expected 'wrong' to be 'right'")]);
  });
});

describe('a test that checks nothing', () => {
  test.each<[string, Program, RegExp]>([
    [
      'a method always fails',
      (calls) => calls.run({ get: () => Promise.reject(new Error('not connected')) }),
      /No call of the method 'get' succeeded/,
    ],
    ['nothing adds a handle', (calls) => calls.run({ open: () => 1, use: [calls.handles(), () => 1] }), /method 'use' succeeded/],
    ['run is not awaited', async (calls) => void calls.run({ get: () => 1 }), /calls.run came to its end in no run/],
  ])('is undecided if %s', async (_name, program, message) => {
    await expect(failureOf(program, 20)).rejects.toThrow(message);
  });

  test('is not told to await calls.run if its runs end at a failure', async () => {
    const unmet = new Unmet();
    const scenario = scenarioOf((calls, sim) => calls.run({ get: () => sim.assert(false, 'a bug') }));
    await checkSeeds(scenario, { seeds: 2 }, {}, { onRun: (run) => unmet.add(run) });
    expect(unmet.shortfall({ scenarios: [scenario], shared: [], isTest: false }).caveats).toEqual([]);
  });

  test('has a caveat for a callback that nothing calls', async () => {
    const caveats: Caveat[] = [];
    const scenario = scenarioOf(async (calls) => {
      calls.callback('validate');
      await calls.run({ get: () => 1 });
    });
    await checkSeeds(scenario, { seeds: 3 }, {}, { onCaveat: (caveat) => caveats.push(caveat) });
    expect(caveats).toMatchObject([{ text: expect.stringContaining("'validate' was called in no run") }]);
  });
});

test.each<[Program, string]>([
  [(calls) => calls.run({}), 'needs at least one method'],
  [(calls) => calls.run({ get: [calls.id] as never }), "'get' must be a function, or a list that ends with one"],
  [(calls) => calls.run({ get: [[1, 2], () => 1] as never }), "argument 1 of 'get' must be an arbitrary"],
  [(calls) => calls.run({ acquire: () => 1 }, { mayHang: ['aquire' as never] }), "did you mean 'acquire'?"],
  [(calls) => calls.run({ get: () => 1 }, { within: 5 } as never), "did you mean 'withinMs'?"],
  [(calls) => calls.run({ get: () => 1 }, { mayThrow: true } as never), 'mayThrow is an option of the test'],
  [(calls) => calls.run({ get: () => 1 }, { longestWaitMs: -1 }), 'longestWaitMs must be a number from 0'],
  [(calls) => calls.run({ get: () => 1 }, { close: Promise.resolve() as never }), 'close must be a function'],
  [(calls) => calls.run({ get: () => 1 }).then(() => calls.run({ get: () => 1 })), 'calls.run was called twice'],
  [async (calls) => calls.options({ max: 2 as never }), "'max' needs a list of values"],
  [async (calls) => calls.callback('task', (() => 1) as never), 'write { result: yourFunction }'],
  [async (calls) => calls.callback('task', { style: 'sync' as never }), "style must be 'promise', 'mixed' or 'node'"],
  [async (calls) => calls.callback('task', { atMost: Number.NaN }), 'atMost must be a number'],
])('wrong input %# is rejected', async (program, message) => {
  await expect(failureOf(program, 1)).rejects.toThrow(message);
});

test('seeds reach every ingredient', async () => {
  const reached = new Set<string>();
  const failure = await failureOf((calls) => {
    reached.add(`option ${calls.options({ mode: ['a', 'b'] }).mode}`);
    let isInside = false;
    const mixed = calls.callback('mixed', { style: 'mixed', reentrant: true });
    const node = calls.callback<[], number>('node', { style: 'node', result: () => 7 });
    const held = calls.handles<number>(() => reached.add('given back'));
    return calls.run({
      mixed() {
        if (isInside) reached.add('nested');
        isInside = true;
        try {
          const result = mixed();
          reached.add(result === undefined ? 'returns at once' : 'returns a promise');
          return result;
        } catch {
          reached.add('throws at once');
        } finally {
          isInside = false;
        }
      },
      node: () => node((error, value) => reached.add(error === null ? `node gives ${value}` : 'node fails')),
      hold: [calls.id, (id) => held.add(id)],
      take: [held, (id) => reached.add(held.items.includes(id) ? 'still held' : 'taken')],
      wait: [calls.signal, (signal) => (signal.aborted ? reached.add('aborted') : (signal.onabort = () => reached.add('aborts')))],
    });
  });
  expect(failure).toBeUndefined();
  expect([...reached].sort()).toEqual([
    'aborted',
    'aborts',
    'given back',
    'nested',
    'node fails',
    'node gives 7',
    'option a',
    'option b',
    'returns a promise',
    'returns at once',
    'taken',
    'throws at once',
  ]);
});

test('a loop that polls a callback lets time pass', async () => {
  const failure = await failureOf(async (calls) => {
    const poll = calls.callback('poll', { mayFail: false });
    const state = { isOpen: true };
    const polling = (async () => {
      while (state.isOpen) await poll();
    })();
    await calls.run(
      { look: () => 1 },
      {
        async close() {
          state.isOpen = false;
          await polling;
        },
      },
    );
  }, 20);
  expect(failure).toBeUndefined();
});

describe('a failure', () => {
  /** A key that is set twice with a large value breaks. */
  const ofStore =
    (more: Record<string, () => unknown> = {}): Program =>
    (calls) => {
      const keys = new Set<string>();
      return calls.run({
        ...more,
        set: [
          constantFrom('a', 'b'),
          nat(1_000),
          (key, value) => {
            assert(!keys.has(key) || value < 500, `${key} is broken`);
            keys.add(key);
          },
        ],
        clear: () => keys.clear(),
      });
    };

  test('shrinks to the calls that matter, and lists them', async () => {
    const failure = await failureOf(ofStore());
    expect(all(failure)).toHaveLength(1);
    expect(listed(failure).join('\n').replaceAll(/\bb\b/g, 'a').split('\n')).toEqual([
      "#1 set('a', 0)",
      '    #1 set returns',
      "#2 set('a', 500), right after #1",
      '    #2 set fails with AssertionError: a is broken',
    ]);
    expect(failure?.trace.length).toBeGreaterThan(4);
  });

  test('shrinks its options and callbacks', async () => {
    expect(listed(await failureOf(ofLimiter('forgets a failure')))).toEqual([
      'options { limit: 1 }',
      '#1 run(1)',
      '    task(1) is called',
      '    task fails with Error: a generated failure of task',
      '#2 run(2), right after #1',
      '    #1 run fails with Error: a generated failure of task',
    ]);
  });

  test('names a signal, a handle and a call inside a callback', async () => {
    const failure = await failureOf((calls, sim) => {
      const held = calls.handles<{ signal: AbortSignal }>();
      const changed = calls.listener('changed');
      let isChanging = false;
      return calls.run({
        open: [calls.signal, (signal) => (signal.throwIfAborted(), held.add({ signal }))],
        change: () => ((isChanging = true), changed(), (isChanging = false)),
        use: [held, ({ signal }) => sim.assert(!(isChanging && signal.aborted), 'used too late')],
      });
    }, 200);
    const text = listed(failure).join('\n');
    expect(text).toMatch(/^#1 open\(signal\)$/m);
    expect(text).toMatch(/^abort the signal of #1, right after #1$/m);
    expect(text).toMatch(/^#3 use\(the result of #1\), inside changed$/m);
  });

  test('means the same calls after the table has gained a method', async () => {
    const { run } = (await failureOf(ofStore()))!;
    const { run: again } = await runHere(run.case, { scenario: scenarioOf(ofStore({ size: () => 0 })), faults });
    expect(again.traceHash).toBe(run.traceHash);
  });

  test.each<[string, Program]>([
    ["the table has no method 'set'", (calls) => calls.run({ put: () => 1 })],
    ["'set' has other arguments now", (calls) => calls.run({ set: [calls.id, () => 1] })],
    ["an arbitrary of 'set' has changed", (calls) => calls.run({ set: [constantFrom('a'), constantFrom(1), () => 1] })],
  ])('no longer fits if %s', async (why, program) => {
    const { run } = (await failureOf(ofStore()))!;
    const { run: again } = await runHere(run.case, { scenario: scenarioOf(program), faults });
    expect(again.violations[0]?.seen).toContain(why);
  });

  test('is reported once for each check, whatever its values and its path', async () => {
    const runs: Run[] = [];
    const scenario = scenarioOf((calls, sim) => {
      const notify = (key: string) => sim.assert(key.length < 2, `the key ${key} is too long`);
      return calls.run({
        set: [string(), (key) => notify(key)],
        remove: [string(), (key) => notify(key)],
        count: [nat(9), (count) => expect(count).toBeLessThan(8)],
      });
    });
    const failures = all(await checkSeeds(scenario, { seeds: 60 }, {}, { onRun: (run) => runs.push(run) }));
    expect(failures.map(({ run }) => run.violations[0]!.seen.slice(0, 7)).sort()).toEqual(['expecte', 'the key']);
    expect(runs).toHaveLength(60);
    expect(failures[0]!.share!.failing + failures[1]!.share!.failing).toBe(runs.filter(({ verdict }) => verdict !== 'pass').length);
  });

  test('is the same unhandled rejection, wherever the callback was called', async () => {
    const failure = await failureOf((calls) => {
      const save = calls.callback('save');
      return calls.run({ add: () => void save(), remove: () => void save() });
    });
    expect(seen(failure)).toEqual([expect.stringContaining('a generated failure of save')]);
    expect(listed(failure)).toContain('    save fails with Error: a generated failure of save');
  });
});

test('several hosts call at once, each with its own plan', async () => {
  const scenario = simulation('counter', async (sim) => {
    let stored = 0;
    let added = 0;
    sim.host('server', (host) => host.handle((value) => (value === null ? stored : (stored = Number(value)))));
    const clients = ['ann', 'ben'].map((name) =>
      sim.host(name, (host) => {
        let turn: Promise<unknown> = Promise.resolve();
        const add = async () => void (await host.request('server', Number(await host.request('server', null)) + 1), added++);
        return sim.calls().run({ add: () => (turn = turn.then(add)) });
      }),
    );
    await Promise.all(clients.map(({ finished }) => finished));
    sim.assert(stored === added, `${added} were added, and the count is ${stored}`);
  });
  const failure = await checkSeeds(scenario, { seeds: 20 }, {});
  expect(failure?.run.case.calls).toMatchObject({ ann: { calls: [{ method: 'add' }] }, ben: { calls: [{ method: 'add' }] } });
  expect(listed(failure).slice(0, 2)).toEqual([
    expect.stringMatching(/^(ann|ben) {2}#1 add/),
    expect.stringMatching(/^(ann|ben) {2}#2 add/),
  ]);
});

test('each argument has the type of what generates it', async () => {
  const failure = await failureOf((calls) => {
    expectTypeOf(calls.options({ mode: ['fifo', 'lifo'] })).toEqualTypeOf<{ mode: 'fifo' | 'lifo' }>();
    const held = calls.handles<Date>();
    held.add(new Date(0));
    return calls.run({
      all: [nat(), calls.signal, held, (...args) => expectTypeOf(args).toEqualTypeOf<[number, AbortSignal, Date]>()],
      first: [string(), calls.id, (key) => expectTypeOf(key).toBeString()],
      none: () => 1,
    });
  }, 1);
  expect(failure).toBeUndefined();
});
