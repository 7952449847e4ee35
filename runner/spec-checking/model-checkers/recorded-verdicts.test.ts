/** Starts TLC once for each model, which takes minutes. */
import { expect, test } from 'vitest';
import { TLC_VERDICTS, verdictOf } from '../../fixtures/tlc-verdicts.js';
import { findTlc, tlcChecker } from './tlc.js';

const tlc = await findTlc().then(tlcChecker, () => undefined);

test.skipIf(tlc === undefined).each(TLC_VERDICTS.map((one) => [one.name, one] as const))('%s', async (_, { model, verdict }) => {
  expect(tlc && (await verdictOf(tlc, model))).toBe(verdict);
});
