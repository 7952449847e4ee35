import { describe, expect, test } from 'vitest';
import type { Checker } from '../../src/core/invariant.js';
import { defineActor } from '../../src/kelpie/actor/define-actor.js';
import type { TraceEvent } from '../../src/core/trace.js';
import { actorModel } from './model.js';

const Counter = defineActor({
  name: 'counter',
  state: () => ({ value: 0 }),
  operations: { add: (ctx, amount: number) => (ctx.state.value += amount), reset: () => null, value: (ctx) => ctx.state.value },
});

const { invariant } = actorModel(Counter, {
  initial: () => 0,
  operations: {
    add: (value, amount) => ({ state: value + amount, answer: value + amount }),
    value: (value) => ({ state: value, answer: value }),
  },
});

type Verdict = ReturnType<NonNullable<Checker['finish']>>;

/** Judges events in the order in which they are given. */
function judgedBy(checker: Checker, events: readonly object[]): Verdict {
  for (const [index, body] of events.entries()) {
    checker.observe({ index, at: index, node: 'c1', incarnation: 1, cause: -1, body } as TraceEvent);
  }
  return checker.finish?.();
}

const judged = (...events: readonly object[]): Verdict => judgedBy(invariant.start(), events);

const call = (operation: string, argument: number | null = null, actor = 'counter:a'): object => ({ actor, operation, argument });
const asks = (op: string, ...args: Parameters<typeof call>): object => ({ type: 'op.invoke', op, client: 'c1', args: call(...args) });
const gets = (op: string, result: number): object => ({ type: 'op.ok', op, result });
const codeAsks = (name: string | null, ...args: Parameters<typeof call>): object => ({
  type: 'code.call',
  by: 'other:b',
  call: name,
  ...call(...args),
});

/** Judges one call of `value` by a model that returns this step. */
function judgedWithStep(step: unknown, result: number | null): Verdict {
  const model = actorModel(Counter, { initial: () => 0, operations: { value: () => step as never } });
  return judgedBy(model.invariant.start(), [asks('1', 'value'), { type: 'op.ok', op: '1', result }]);
}

describe('a model of an actor', () => {
  test('expects no result for an undefined answer, and any without the field', () => {
    expect(judgedWithStep({ state: 0, answer: undefined }, 1)).toBeDefined();
    expect(judgedWithStep({ state: 0, answer: undefined }, null)).toBeUndefined();
    expect(judgedWithStep({ state: 0 }, 1)).toBeUndefined();
  });

  test.each([5, undefined, { state: 0, result: 5 }, { answer: 5 }])('is refused when it returns %j', (step) => {
    expect(() => judgedWithStep(step, 1)).toThrow('value in the model of counter must return { state, answer }');
  });

  test('rejects an operation that the actor does not have', () => {
    const operations = { ad: () => ({ state: 0 }) } as never;
    expect(() => actorModel(Counter, { initial: () => 0, operations })).toThrow('operation ad, but the actor has only add, reset, value');
  });

  test('accepts answers that some order gives', () => {
    expect(judged(asks('1', 'add', 1), asks('2', 'add', 2), gets('2', 2), gets('1', 3), asks('3', 'value'), gets('3', 3))).toBeUndefined();
  });

  test('names the answer that no order gives, and the right one', () => {
    const violation = judged(asks('1', 'add', 1), gets('1', 1), asks('2', 'add', 2), gets('2', 2));
    expect(violation).toMatchObject({ seen: 'c1 gets 2 for add(2) of counter:a, but the model returns 3', event: 3, witnesses: [0] });
  });

  test('judges each actor alone, and ignores operations that it leaves out', () => {
    expect(
      judged(asks('1', 'add', 1), gets('1', 1), asks('2', 'reset'), gets('2', 7), asks('3', 'add', 5, 'counter:b'), gets('3', 5)),
    ).toBeUndefined();
  });

  test('knows that an unanswered call may take effect late or never, and a refused one never does', () => {
    const late = [asks('1', 'add', 1), { type: 'op.info', op: '1', code: 'timeout' }, asks('2', 'value'), gets('2', 0), asks('3', 'value')];
    expect(judged(...late, gets('3', 1))).toBeUndefined();
    expect(judged(...late, gets('3', 0))).toBeUndefined();
    expect(judged(...late, gets('3', 2))).toBeDefined();
    expect(judged(asks('1', 'add', 1), { type: 'op.fail', op: '1', code: 'actor-error' }, asks('2', 'value'), gets('2', 1))).toBeDefined();
  });

  test('counts a call of another actor once, also when the code that made it ran again', () => {
    const twice = [codeAsks('r/0', 'add', 1), { type: 'code.result', call: 'r/0', result: 1 }, codeAsks('r/0', 'add', 1)];
    expect(judged(...twice, asks('1', 'value'), gets('1', 1))).toBeUndefined();
    expect(judged(...twice, asks('1', 'value'), gets('1', 2))).toBeDefined();
    // Calls in hooks have no names.
    expect(judged(codeAsks(null, 'add', 1), codeAsks(null, 'add', 1), asks('1', 'value'), gets('1', 2))).toBeUndefined();
  });
});

describe('rejections', () => {
  const fails = (op: string, code = 'invalid-argument'): object => ({ type: 'op.fail', op, code });
  const add = (value: number, amount: number) => ({ state: value + amount, rejects: value + amount < 0 });
  const strict = actorModel(Counter, { initial: () => 0, operations: { add } }).invariant;
  const lenient = actorModel(Counter, { initial: () => 0, operations: { add, value: (sum) => ({ state: sum }) }, checkRejections: false });

  test.each([
    [[asks('1', 'add', -1), fails('1'), asks('2', 'add', 0), gets('2', 0)], undefined],
    [[asks('1', 'add', 1), asks('2', 'add', -1), gets('1', 1), fails('2')], undefined],
    [[asks('1', 'add', 1), fails('1', 'overloaded')], undefined],
    [[asks('1', 'add', 1), { ...fails('1'), isUnsent: true }], undefined],
    [[asks('1', 'add', 1), gets('1', 1), asks('2', 'add', -1), fails('2')], /gets a rejection for add\(-1\)/],
    [[asks('1', 'add', -1), gets('1', -1)], /the model rejects the call/],
  ])('are checked like results: case %#', (events, seen) => {
    expect(judgedBy(strict.start(), events)).toEqual(seen && expect.objectContaining({ seen: expect.stringMatching(seen) as string }));
  });

  const rejected = ['1', '2', '3'].flatMap((op) => [asks(op, 'add', 1), fails(op)]);
  test.each([
    [rejected.slice(0, 2), ['only-rejected/counter/add']],
    [[...rejected, asks('4', 'value'), gets('4', 0)], ['only-rejected/counter/add']],
    [[...rejected, asks('4', 'add', 1), gets('4', 1)], []],
    [[asks('1', 'add', 1), fails('1', 'overloaded')], []],
  ])('are a caveat with checkRejections: false, if an operation has nothing else: case %#', (events, ids) => {
    const checker = lenient.invariant.start();
    expect(judgedBy(checker, events)).toBeUndefined();
    expect(checker.caveats?.().map(({ id }) => id)).toEqual(ids);
  });
});

test.each([
  [[], true],
  [[asks('1', 'add', 1)], true],
  [[asks('1', 'add', 1), gets('1', 1)], false],
])('a model says if no call has got a response: case %#', (events, isIdle) => {
  const checker = invariant.start();
  judgedBy(checker, events);
  expect(checker.whyIdle?.()).toEqual(isIdle ? expect.stringContaining('The model of counter judged no call') : undefined);
});
