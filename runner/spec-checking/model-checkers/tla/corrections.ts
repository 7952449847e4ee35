/** Where the embedded engine computes other values than TLC, and what `parenthesize` writes in their place. */

/** An invariant for configurations without one. The engine would otherwise check definitions whose names look like invariants. */
export const NO_INVARIANT = 'Always_True';

/** The engine rounds towards zero and TLA+ rounds down, so `(0 - 1) % 3` must be 2. TLC also rejects some operands. */
export const REPLACED: ReadonlyMap<string, string> = new Map([
  ['%', 'Floored_Rest'],
  ['\\div', 'Floored_Quotient'],
  ['^', 'Checked_Power'],
]);

/** Integers have 32 bits in TLC, and 64 in the engine. */
export const OVERFLOWING: ReadonlySet<string> = new Set(['+', '-', '*']);
export const CHECKED_INTEGER = 'Checked_Integer';

/**
 * Takes the set of all candidates of a CHOOSE. Both engines take the least number, but they order strings, model values and sets differently.
 * The engine orders Booleans and numbers before all other values, which tells them apart.
 */
export const CHECKED_CHOICE = 'Checked_Choice';

/** For `S \subseteq Nat`. */
export const ALL_AT_LEAST = 'All_At_Least';

/** Appended to every module. A name without a definition stops the engine, but only if a check needs its value. */
export const DEFINITIONS = `${NO_INVARIANT} == TRUE
${CHECKED_INTEGER}(a_) == IF (a_ <= 2147483647) /\\ (a_ >= (0 - 2147483648)) THEN a_ ELSE Refused_Overflow
Checked_Power(a_, b_) == IF (a_ = 0) /\\ (b_ = 0) THEN Refused_Power ELSE IF (b_ > 31) /\\ ((a_ * a_) > 1) THEN Refused_Overflow ELSE Bounded_Power(a_, b_)
Bounded_Power(a_, b_) == IF b_ < 2 THEN a_ ^ b_ ELSE ${CHECKED_INTEGER}(a_ * Bounded_Power(a_, b_ - 1))
${ALL_AT_LEAST}(a_, b_) == \\A c_ \\in a_ : c_ >= b_
Floored_Rest(a_, b_) == IF b_ > 0 THEN ((a_ % b_) + b_) % b_ ELSE Refused_Divisor
Floored_Quotient(a_, b_) == (a_ - (((a_ % b_) + b_) % b_)) \\div b_
${CHECKED_CHOICE}(a_) == IF (Cardinality(a_) < 2) \\/ (\\A b_ \\in a_ : (CHOOSE c_ \\in {b_, 2147483648} : TRUE) = b_) THEN (CHOOSE d_ \\in a_ : TRUE) ELSE Refused_Choice
`;

/** The engine takes these sets for small ranges. So a test of membership becomes a comparison with this least member. */
export const INFINITE_SETS: ReadonlyMap<string, string> = new Map([
  ['Nat', '0'],
  ['Int', '(0 - 9223372036854775807)'],
]);

export const COMPARISONS: ReadonlyMap<string, string> = new Map([
  ['\\in', '>='],
  ['\\notin', '<'],
  ['\\subseteq', ','],
]);

/** For any other use of such a set. */
export const refusedName = (set: string): string => `Refused_${set}`;

/** The engine confuses parameters of equal names when one operator calls another, so each local name gets a number. */
export const localName = (name: string, number: number): string => `${name}_local${number}`;

const infinite = (set: string): string =>
  `the embedded model checker knows the infinite set ${set} only in 'x \\in ${set}'; write a range such as 0..9`;
const REFUSALS: Readonly<Record<string, string>> = {
  Nat: infinite('Nat'),
  Int: infinite('Int'),
  Overflow: 'a number needs more than the 32 bits that TLC has; use smaller numbers',
  Power: '0 ^ 0 has no value',
  Divisor: 'the right side of % must be above 0',
  Choice: 'a CHOOSE has several candidates that are not numbers, and TLC may choose another one; make the choice unique, or use TLC',
};

/** A message of the engine, in the words of the source. */
export const inSourceWords = (message: string): string =>
  message.replace(/undefined variable `Refused_(\w+)`.*/s, (all, name: string) => REFUSALS[name] ?? all).replaceAll(/_local\d+\b/g, '');
