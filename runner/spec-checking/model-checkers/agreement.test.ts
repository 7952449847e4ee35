/** The embedded engine gives the verdict of TLC, or none. `recorded-verdicts.test.ts` checks the recorded verdicts against TLC itself. */
// @module-tag slow
import { expect, test } from 'vitest';
import { smallModel } from '../../fixtures/small-models.js';
import { TLC_VERDICTS, verdictOf } from '../../fixtures/tlc-verdicts.js';
import { embeddedChecker } from './embedded.js';

test.each(TLC_VERDICTS.map((one) => [one.name, one] as const))('%s', async (_, { model, verdict, isRefused }) => {
  expect(await verdictOf(embeddedChecker, model)).toBe(isRefused ? 'error' : verdict);
});

test.each([
  ['Inv == TRUE\nInv == FALSE', '', 'M.tla:7:1: Inv is defined twice'],
  ['Inv == x < Limit\nLimit == 1', '', 'M.tla:6:12: Limit is not defined; define it before its first use'],
  ['Inv == Len(<<>>) = 0', '', 'Len is not defined; add Sequences to EXTENDS'],
  ['Limit == 1\nInv == x < Limit', 'CONSTANT Limit = 4', 'M.cfg overrides the definition of Limit'],
  ['Inv == x # "done"', '', "M.tla:6:10: a number may meet a string at '#'"],
  ['Inv == (CHOOSE s \\in {"a", "b"} : TRUE) = "a"', '', 'a CHOOSE has several candidates that are not numbers'],
  ['Inv == 65536 * 65536 > 0', '', 'more than the 32 bits'],
])('a refusal names its reason: %s', async (definitions, config, message) => {
  const model = smallModel(`Init == x = 0\nNext == x' = x\n${definitions}`, `INVARIANT Inv\n${config}`);
  await expect(embeddedChecker.check(model)).rejects.toThrow(message);
});
