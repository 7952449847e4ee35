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
  [
    'Inv == x # "done"',
    '',
    'M.tla:6:8: cannot evaluate x # "done": the number 0 cannot be compared with the string "done"; the state is x = 0',
  ],
  ['Inv == 65536 * (x + 65536) > 0', '', 'M.tla:6:8: cannot evaluate 65536 * (x + 65536): the result overflows'],
  ['Inv == <<1>>[x] = 1', '', 'M.tla:6:8: cannot evaluate <<1>>[x]: 0 is not in the domain of <<1>>'],
  ['Inv == \\E n \\in Nat : n = x', '', 'M.tla:6:17: cannot evaluate Nat: the set Nat cannot be enumerated'],
  ['RECURSIVE F(_)\nF(n) == 1 + F(n)\nInv == F(x) = 0', '', 'its recursion is too deep, or has no end'],
  ['ASSUME 1 > 2\nInv == TRUE', '', 'M.tla:6:8: the assumption 1 > 2 is false with M.cfg'],
  ['INSTANCE TLC\nInv == Assert(x = 1, "one")', '', 'M.tla:7:8: the assertion Assert(x = 1, "one") fails with "one"'],
  ['INSTANCE TLC\nInv == TLCGet("level") > x', '', 'M.tla:7:8: the embedded model checker lacks TLCGet'],
  ['INSTANCE Json\nInv == TRUE', '', 'M.tla:6:10: the embedded model checker lacks the module Json'],
  ['Both == TRUE /\\ TRUE\nInv == Both!1', '', 'M.tla:7:8: the embedded model checker lacks names of subexpressions'],
  ['Inv == TRUE', 'POSTCONDITION Inv', 'lacks POSTCONDITION Inv'],
])('an error names its place and reason: %s', async (definitions, config, message) => {
  const model = smallModel(`Init == x = 0\nNext == x' = x\n${definitions}`, `INVARIANT Inv\n${config}`);
  await expect(embeddedChecker.check(model)).rejects.toThrow(message);
});
