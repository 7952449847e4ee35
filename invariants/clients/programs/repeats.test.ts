import { describe, expect, it } from 'vitest';
import { MISMATCH, CALLS_MAX } from './model.js';
import { Repeats } from './repeats.js';
import { thrown } from './values.js';

let events = 0;
const next = () => ({ index: ++events, at: events, node: 'n1', incarnation: 1, body: { type: 'program.step' } });
const certain = (seen) => ({ seen, unsure: false });
const REJECTED = thrown('not-found');

/** Begins runs of one request. */
function request() {
  const repeats = new Repeats();
  return (stored = 'first') => {
    const attempt = repeats.begin(next(), 'the request', { program: [], stored, version: 0 });
    const begins = (content, awaits?) => attempt.begins(next(), content, awaits);
    const gets = (act, seen) => attempt.received(next(), act, certain(seen));
    return {
      attempt,
      begins,
      gets,
      call: (content, seen) => gets(begins(content), seen),
      effect(content) {
        const act = begins(content);
        const violation = attempt.tookEffect(next(), act, true);
        gets(act, '1');
        return violation?.seen;
      },
      take: (from, seen) => attempt.stepEnded(next(), { do: 'take', from }, seen),
      join: (seen) => attempt.stepEnded(next(), { do: 'join' }, seen),
      works: (seen, key?) => attempt.works(next(), { ...certain(seen), key })?.expected,
      recorded: (seen, mayMeetDamage = false) => attempt.recorded(next(), certain(seen), mayMeetDamage)?.expected,
      ends: (outcome = 'ok') => attempt.judge(next(), outcome)?.expected,
    };
  };
}

/** A first run does this, and a second one begins. */
function after(first, stored?) {
  const begin = request();
  first(begin());
  return begin(stored);
}

describe('a repeat', () => {
  it.each(['1', REJECTED])('gets %s again if an earlier run has had an effect after it', (outcome) => {
    const judged = (seen) => {
      const run = after((first) => [first.call('a', outcome), first.effect('b')]);
      run.call('a', seen);
      run.call('b', '1');
      return run.ends();
    };
    expect(judged(outcome)).toBeUndefined();
    expect(judged('2')).toMatch(/^call 1 .* again, since an earlier run has acted on that/);
  });

  it('may get another result for a read that the run with the effect has left out', () => {
    const begin = request();
    const first = begin();
    first.call('a', '1');
    first.begins('b');
    begin().effect('b');
    const judged = (seen) => {
      const run = begin();
      run.call('a', seen);
      run.call('b', '1');
      return run.ends();
    };
    expect(['2', '3'].map(judged)).toEqual([undefined, undefined]);
  });

  it('may get another outcome for a failed call that was the last', () => {
    const run = after((first) => first.call('a', REJECTED));
    run.call('a', '1');
    expect(run.ends()).toBeUndefined();
  });

  it('must fail if it calls something else', () => {
    const judged = (seen, outcome) => {
      const run = after((first) => [first.take('state', '0'), first.effect('a')]);
      run.take('state', '1');
      run.call('b', seen);
      return run.ends(outcome);
    };
    expect(judged(thrown(MISMATCH), MISMATCH)).toBeUndefined();
    expect(judged('1', 'ok')).toMatch(/omits a/);
    expect(judged(thrown(MISMATCH), 'ok')).toMatch(/omits a/);
  });

  it('has no other effect in the place of an earlier one', () => {
    expect(after((first) => first.effect('a')).effect('a')).toBeUndefined();
    expect(after((first) => first.effect('a')).effect('b')).toBe('b takes effect');
  });

  it('must fail if it omits an effect', () => {
    const judged = (calls) => {
      const run = after((first) => [first.effect('a'), first.effect('b')]);
      for (const content of calls) run.call(content, '1');
      return run.ends();
    };
    expect(judged(['a', 'b'])).toBeUndefined();
    expect(judged(['a'])).toMatch(/omits b/);
    expect(judged([])).toMatch(/omits a/);
  });

  it.each([
    ['state', true],
    ['time', false],
    ['int', false],
  ])('may be rejected for another value of %s: %s', (source, mayFail) => {
    const run = after((first) => [first.take(source, '0'), first.call('a', '1')]);
    run.take(source, '1');
    expect(run.attempt.rejects(run.begins('b'), MISMATCH)).toBe(mayFail);
  });

  it('may be rejected for another order of parallel calls only if it does other work beside them', () => {
    const mayFail = (doesOtherWork) => {
      const steps = (run, order) => {
        run.begins('a', 'at-end');
        run.begins('b', 'at-end');
        if (doesOtherWork) run.attempt.stepEnded(next(), { do: 'sleep', micros: 1 }, '"not aborted"');
        run.join(order);
        return run.attempt.rejects(run.begins(`c with ${order}`), MISMATCH);
      };
      return steps(
        after((first) => steps(first, 'ab')),
        'ba',
      );
    };
    expect([true, false].map(mayFail)).toEqual([true, false]);
  });

  it('may read something new, but not before an effect', () => {
    const judged = (last) => {
      const run = after((first) => [first.call('read', '1'), last(first)]);
      run.call('read', '2');
      run.call('b', '1');
      return run.ends();
    };
    expect(judged((first) => first.call('b', '1'))).toBeUndefined();
    expect(judged((first) => first.effect('b'))).toMatch(/gets 1 again/);
  });

  it('is bound to a read of a repeat only by an effect that the repeat has had first', () => {
    const judged = (ofFirstRun, ofSecondRun) => {
      const begin = request();
      ofFirstRun(begin());
      const second = begin();
      second.call('read', '1');
      ofSecondRun(second);
      const third = begin();
      third.call('read', '2');
      third.call('a', '1');
      return third.ends();
    };
    const hasEffect = (run) => run.effect('a');
    expect(judged(hasEffect, (run) => run.call('a', '1'))).toBeUndefined();
    expect(judged(() => undefined, hasEffect)).toMatch(/gets 1 again/);
  });

  it('may leave out a read, and is not rejected for that', () => {
    const run = after((first) => [first.call('read', '1'), first.effect('a')]);
    run.call('a', '1');
    expect([run.attempt.mayFailWith(MISMATCH), run.ends()]).toEqual([false, undefined]);
  });

  it('does not succeed after a drop, or with a failure that it has ignored', () => {
    expect(after((first) => first.attempt.over(next(), 'was dropped')).ends()).toMatch(/since it was dropped/);
    const run = request()();
    run.attempt.ignoredErrors.add('not-found');
    expect([run.ends('not-found'), run.ends()]).toEqual([undefined, expect.stringMatching(/never looked at/)]);
  });

  it('of a hook that has given way may make other calls', () => {
    const run = after((first) => [first.effect('a'), first.attempt.givesWay()]);
    run.call('b', '1');
    expect(run.ends()).toBeUndefined();
  });
});

it('a run fails with too-large exactly if it exceeds the limit of calls', () => {
  const withCalls = (count) => {
    const run = request()();
    for (let made = 0; made < count; made++) run.gets(run.begins('a', 'at-end'), thrown('overloaded'));
    return [run.attempt.mayFailWith('too-large'), run.ends()];
  };
  expect(withCalls(CALLS_MAX)).toEqual([false, undefined]);
  expect(withCalls(CALLS_MAX + 1)).toEqual([true, expect.stringMatching(/fails with too-large/)]);
});

describe('a record', () => {
  const again = (outcome) => {
    const run = after((first) => [first.begins('pay'), first.works(outcome), first.recorded(outcome)]);
    run.begins('pay');
    return run;
  };

  it('runs its function again only after an error', () => {
    expect(again(REJECTED).works('2')).toBeUndefined();
    expect(again('1').works('2')).toMatch(/does not run its function again/);
  });

  it('has one key in all runs, which no other has', () => {
    const keyed = (content, key) => {
      const run = after((first) => [first.begins('pay'), first.works(REJECTED, 'k1')]);
      run.begins(content);
      return run.works('1', key);
    };
    expect([keyed('pay', 'k1'), keyed('mail', 'k2')]).toEqual([undefined, undefined]);
    expect([keyed('pay', 'k2'), keyed('mail', 'k1')]).toEqual([expect.stringMatching(/k1 again/), expect.stringMatching(/of its own/)]);
  });

  it('without an input fails exactly on another state, unless an operator has retried it', () => {
    const judged = (stored, isRetried = false) => {
      const records = (run) => run.attempt.begins(next(), 'pay', undefined, true);
      const run = after((first) => [records(first), first.works('1'), first.recorded('1')], stored);
      records(run);
      run.recorded('1');
      if (isRetried) run.attempt.retried();
      return [run.attempt.mayFailWith(MISMATCH), run.ends()];
    };
    expect([judged('first'), judged('other', true)]).toEqual([
      [false, undefined],
      [true, undefined],
    ]);
    expect(judged('other')[1]).toMatch(/has no input, and the state has changed/);
  });

  it('gives only what its function has returned', () => {
    expect(again('1').recorded('1')).toBeUndefined();
    expect(again('1').recorded('2')).toMatch(/gets what its function has returned or thrown: 1/);
  });

  it('fails with corrupted only while stored data is damaged', () => {
    expect(again('1').recorded(thrown('corrupted'), true)).toBeUndefined();
    expect(again('1').recorded(thrown('corrupted'))).toMatch(/gets what its function/);
  });
});
