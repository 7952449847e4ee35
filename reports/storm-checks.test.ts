import { expect, test } from 'vitest';
import { resultsOf } from './overview/checks.js';
import { invariantsText } from './overview/sentences.js';
import { stormInvariantsText } from './storm-checks.js';

test('neither a run nor a storm counts the former name of an invariant', () => {
  const results = resultsOf({ judgements: { present: 'holds', former: 'holds' }, formerNames: ['former'], violations: [] });
  expect([results.length, invariantsText(results)]).toEqual([2, '1 invariant holds']);
  expect(stormInvariantsText({ invariants: results.map((result) => ({ ...result, runsExercised: 1, runsViolated: 0 })) })).toBe('1 holds');
});
