import { expect, test } from 'vitest';
import { reportOf, withAcceptance } from './report-of.js';

function reportWith(explored: object, searched = {}) {
  const usual = { tried: { pairs: 1, interleavings: 4 }, notTried: [], notes: [], caveats: [] };
  const whole = { file: 'shop.races.js', unfinished: [], unmatched: [], explored: { ...usual, ...explored }, ...searched };
  return reportOf(whole as never, [], new Map());
}

const rule = (trials: number) => ({ rules: [{ name: 'no negative stock', checks: trials, trials, unchecked: 12 }] });
const untested = (interleavings: number) => ({
  tried: { pairs: 1, interleavings },
  caveats: [{ id: 'races/untested/interleavings', text: '' }],
});

test.each([
  [{ hasNoEffect: true }, 'no request changes what is compared'],
  [rule(0), "the rule 'no negative stock'"],
  [untested(0), 'any race'],
  [{ uncompared: ['data to broker'] }, "'data to broker'"],
])('a search that had nothing to judge is undecided: %j', (explored, why) => {
  expect(reportWith(explored)).toMatchObject({ verdict: 'unknown', notTried: [expect.stringContaining(why)] });
});

test.each([[{}], [rule(1)], [untested(1)], [rule(0), { isShard: true }]])(
  'one that has judged something passes: %j %j',
  (explored, searched?) => {
    expect(reportWith(explored, searched).verdict).toBe('pass');
  },
);

test.each([
  ['repeated-call/pay@call POST api/graphql (pay)', 'known'],
  ['repeated-call/pay@call POST api/graphql', 'known'],
  ['repeated-call/pay@call POST api/graphql (refund)', undefined],
])('the id %s accepts a finding about an operation: %s', (id, reason) => {
  const saved = { finding: { id: 'repeated-call/pay', exactId: 'repeated-call/pay@call POST api/graphql (pay)' } };
  expect(withAcceptance(saved, [saved], new Map([[id, 'known']])).accepted).toBe(reason);
});
