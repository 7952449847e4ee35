import { describe, expect, it } from 'vitest';
import { firstIdOf, unrolled } from './flow.js';
import { execute, NO_DATA, stateOf } from './model.js';

const expected = (steps, seen, more = {}) =>
  execute(NO_DATA, { actor: 'plain:a', run: 'r', version: 0, steps, state: stateOf(NO_DATA, 0), hasResult: true, seen, ...more });
const record = { do: 'record', name: 'pay', value: null, catches: true };

describe('the flow of a program', () => {
  it('gives each pass of a loop its own key', () => {
    const steps = unrolled([
      { do: 'kv.set', key: 'a', value: 1, times: 2 },
      { do: 'kv.list', prefix: '' },
    ]);
    expect(expected(steps, []).seen.at(-1)).toBe('["a/0","a/1"]');
  });

  it('branches on the latest outcome, and passes it on', () => {
    const steps = [record, { do: 'return', value: null, when: 'failed', uses: 1 }];
    expect(expected(steps, ['throws not-found']).seen[1]).toBe('["throws not-found"]');
    expect(expected(steps, ['1']).seen).toEqual(['1', 'skipped']);
  });

  it('throws only in the first runs', () => {
    const errorsIn = (repeats) => expected([{ do: 'throw', what: 'overloaded', runs: 1 }], [], { repeats }).errors;
    expect([0, 1].map(errorsIn)).toEqual([['overloaded'], []]);
  });

  it('takes random values within their ranges, and the size of the state from the model', () => {
    const taken = (from, seen) => expected([{ do: 'take', from }], [seen]).seen[0];
    expect([taken('between', '42'), taken('between', '100'), taken('state', '7')]).toEqual(['42', 'a value within its range', '0']);
  });

  it('recognizes a call under a new id', () => {
    expect(['c1.5/0.2/1', 'c1.5/0/1.1'].map(firstIdOf)).toEqual(['c1.5/0/1', 'c1.5/0/1']);
  });
});
