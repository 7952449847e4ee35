/** The embedded engine on small models: every verdict and every error. */
import { describe, expect, test } from 'vitest';
import { checksSmallModels, COUNTER, smallModel } from '../../fixtures/small-models.js';
import { embeddedChecker } from './embedded.js';
import { type ModelCheckErrorCode } from './model-check-error.js';
import { DEFAULT_BOUNDS } from './model-checker.js';

describe('check', () => {
  checksSmallModels(embeddedChecker);

  test('a state without a step is a deadlock, unless the configuration allows it', async () => {
    const stuck = "Init == x = 0\nStep == x < 1 /\\ x' = 1\nNext ==\n    \\/ Step\n";
    expect(await embeddedChecker.check(smallModel(stuck, ''))).toMatchObject({ verdict: 'deadlock', depth: 2 });
    expect(await embeddedChecker.check(smallModel(stuck, 'CHECK_DEADLOCK FALSE\n'))).toMatchObject({ verdict: 'holds', distinctStates: 2 });
  });

  test('a Next that is not a list of actions is checked too, but its steps have no names', async () => {
    const result = await embeddedChecker.check(smallModel("Init == x = 0\nNext == x' = x + 1\nSmall == x < 2", 'INVARIANT Small\n'));
    expect(result).toMatchObject({ verdict: 'violated', depth: 3 });
    expect(result.trace.map(({ action }) => action)).toEqual([null, null, null]);
  });
});

describe('graph', () => {
  test('has all states and labelled steps', async () => {
    const graph = await embeddedChecker.graph(smallModel(COUNTER, ''));
    expect(graph.states.map(({ x }) => x)).toEqual([0, 1, 2, 3, 4, 5]);
    expect(graph.initial).toEqual([0]);
    expect(graph.steps).toBe(5 + 4 + 1);
    expect(
      graph
        .stepsOf(
          3,
          graph.actions.findIndex(({ label }) => label === 'Up(2)'),
        )
        .map((step) => graph.targetOf(step)),
    ).toEqual([5]);
    expect(graph.enabled(5).map((action) => graph.actions[action]?.label)).toEqual(['Reset']);
  });

  test.each([
    ['n \\in {k \\in 1..3 : k % 2 = 1}', ['Set(1)', 'Set(3)']],
    ['n \\in {k + 1 : k \\in 1..2}', ['Set(2)', 'Set(3)']],
    ['n \\in {k \\in 1..3 : k = 1 \\/ k = 2 => k = 2}', ['Set(2)', 'Set(3)']],
    ['r \\in [to : {1}], n \\in {2}', ['Set(2)']],
    ['f \\in [{1} -> {1}], n \\in {2}', ['Set(2)']],
    ['<<m, n>> \\in {1} \\X {2, 3}', ['Set(2)', 'Set(3)']],
  ])('has the steps of \\E %s', async (bounds, labels) => {
    const graph = await embeddedChecker.graph(smallModel(`Init == x = 0\nSet(to) == x' = to\nNext == \\E ${bounds} : Set(n)`, ''));
    expect(graph.actions.map(({ label }) => label)).toEqual(labels);
  });

  test('is rejected for a set that only later states change, because it would allow steps that the spec forbids', async () => {
    const model = smallModel("Init == x = 0\nSet(to) == x' = to\nNext == \\E n \\in {1, 2} \\ {x} : Set(n)", '');
    await expect(embeddedChecker.graph(model)).rejects.toThrow('not a list of actions whose arguments come from constant sets');
  });

  test('is rejected when an invariant fails, because it would be incomplete', async () => {
    await expect(embeddedChecker.graph(smallModel(COUNTER, 'INVARIANT Small\n'))).rejects.toMatchObject({
      code: 'violated',
      message: 'M.cfg: Small fails, so the state graph of M is incomplete',
    });
  });

  test('is rejected when steps have no names', async () => {
    await expect(embeddedChecker.graph(smallModel("Init == x = 0\nNext == x' = x", ''))).rejects.toMatchObject({ code: 'unsupported' });
  });
});

describe('no verdict:', () => {
  const refused: readonly (readonly [string, string, string, ModelCheckErrorCode, RegExp])[] = [
    ['a module that is not TLA+', "Init == x = 0\nNext ==\n    \\/ x' = (1 +", '', 'parse', /^M\.tla:\d+:\d+: /],
    ['an unknown invariant', COUNTER, 'INVARIANT Nope\n', 'config', /M\.cfg: .*Nope/],
    ['a constant without a value', `CONSTANT N\n${COUNTER}`, '', 'config', /M\.cfg: .*N/],
    ['an expression without a value', "Init == x = 0\nNext == x' = 1 % x", '', 'evaluation', /^M\.tla:5:14: cannot evaluate 1 % x: /],
    [
      'a temporal property with a view',
      `${COUNTER}\nLive == <>(x = 5)`,
      'PROPERTY Live\nVIEW Small\n',
      'unsupported',
      /lacks temporal properties with SYMMETRY or VIEW/,
    ],
  ];
  test.each(refused)('%s', async (_, body, config, code, message) => {
    await expect(embeddedChecker.check(smallModel(body, config))).rejects.toMatchObject({
      code,
      message: expect.stringMatching(message) as string,
    });
  });

  const WIDE = smallModel("Init == x = 0\nNext == \\E n \\in 1..3 : x' = (x * 3 + n) % 2000003", '');

  test('more states than the bound', async () => {
    await expect(embeddedChecker.check(WIDE, { bounds: { ...DEFAULT_BOUNDS, states: 1_000 } })).rejects.toMatchObject({
      code: 'states-bound',
    });
  });

  test('more time than the bound', async () => {
    const begun = performance.now();
    await expect(embeddedChecker.check(WIDE, { bounds: { ...DEFAULT_BOUNDS, states: 10_000_000, seconds: 0.5 } })).rejects.toMatchObject({
      code: 'time-bound',
      message: 'the embedded model checker did not finish within 0.5 s; allow more time, or check a smaller model',
    });
    expect(performance.now() - begun).toBeLessThan(10_000);
  });

  test('more memory than the bound, without harm to the process', async () => {
    await expect(embeddedChecker.check(WIDE, { bounds: { states: 10_000_000, seconds: 60, megabytes: 16 } })).rejects.toMatchObject({
      code: 'memory-bound',
      message: 'the embedded model checker needs more than 16 MB; check a smaller model',
    });
  });

  test('aborted before and during the check', async () => {
    const reason = new Error('enough');
    await expect(embeddedChecker.check(WIDE, { signal: AbortSignal.abort(reason) })).rejects.toBe(reason);
    const controller = new AbortController();
    const pending = embeddedChecker.check(WIDE, { signal: controller.signal });
    setTimeout(() => controller.abort(reason), 300);
    await expect(pending).rejects.toBe(reason);
  });
});
