import { expect, test } from 'vitest';
import { FORMER_INVARIANT_IDS } from '../../../src/core/former-fields.js';
import { passedAt } from '../../fixtures/seed-results.js';
import { SEED_RESULT_SCHEMA, type SeedResult } from './seed-result.js';

test.each([...FORMER_INVARIANT_IDS, ['conservation', 'conservation'], [null, null]])(
  'a stored result that broke %s is read as one that broke %s',
  (stored, current) => {
    const result: SeedResult = { ...passedAt(0, 1), verdict: 'violation', signature: 'x', invariant: stored };
    expect(SEED_RESULT_SCHEMA.parse(result)).toEqual({ ...result, invariant: current });
  },
);
