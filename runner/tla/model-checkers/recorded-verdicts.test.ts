/** Starts TLC once for each model, which takes minutes for all. So only the full suite checks more than a sample. */
// @module-tag full
import { expect, test } from 'vitest';
import { isFull } from '../../../src/fixtures/effort.js';
import { tlc } from '../../fixtures/installed-tlc.js';
import { TLC_VERDICTS, verdictOf } from '../../fixtures/tlc-verdicts.js';

const ONE_IN = isFull ? 1 : 50;
const sample = TLC_VERDICTS.filter((_, at) => at % ONE_IN === 0);

test.skipIf(tlc === undefined).each(sample.map((one) => [one.name, one] as const))('%s', async (_, { model, verdict }) => {
  // TLC accepts a model without states, and the adapter refuses it.
  expect(tlc && (await verdictOf(tlc, model))).toBe(verdict === 'holds 0' ? 'error' : verdict);
});
