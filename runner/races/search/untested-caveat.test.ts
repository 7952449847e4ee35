import { expect, test } from 'vitest';
import { Lane } from '../running/lane.js';
import { Runs } from '../running/runs.js';
import { Tally } from './tally.js';

function caveatsAfter(counts: string[], untested: string[]) {
  const tally = new Tally();
  tally.add({ suspicions: [], counts, untested, excuses: [], leads: [], notTried: [], participants: [] });
  return tally.report(new Lane(new Runs({} as never)), []).caveats.map(({ id }) => id);
}

test('a kind gets a caveat if half of its trials have tested nothing', () => {
  expect(caveatsAfter(['job'], ['job'])).toEqual(['races/untested/job']);
  expect(caveatsAfter(['job', 'job'], ['job'])).toEqual([]);
});
