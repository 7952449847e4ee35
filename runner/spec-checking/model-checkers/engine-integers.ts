/** Where the integers of the embedded engine differ from those of TLA+, and what `parenthesize` writes in their place. */

/** The engine rounds towards zero and TLA+ rounds down, so `(0 - 1) % 3` must be 2. These operators replace the two of the engine. */
export const DIVISIONS: ReadonlyMap<string, string> = new Map([
  ['%', 'Floored_Rest'],
  ['\\div', 'Floored_Quotient'],
]);

export const DIVISION_DEFINITIONS = `Floored_Rest(a_, b_) == ((a_ % b_) + b_) % b_
Floored_Quotient(a_, b_) == (a_ - (((a_ % b_) + b_) % b_)) \\div b_
`;

/** The engine takes these sets for small ranges. So a test of membership becomes a comparison with this least member. */
export const INFINITE_SETS: ReadonlyMap<string, string> = new Map([
  ['Nat', '0'],
  ['Int', '(0 - 9223372036854775807)'],
]);

export const COMPARISONS: ReadonlyMap<string, string> = new Map([
  ['\\in', '>='],
  ['\\notin', '<'],
]);

/** Any other use of such a set gets a name without a definition. The engine then refuses it only if a check needs its value. */
export const undefinedName = (set: string): string => `Infinite_${set}`;

/** A message of the engine, in the words of the source. */
export const withInfiniteSets = (message: string): string =>
  message.replace(
    /undefined variable `Infinite_(Nat|Int)`.*/s,
    "the embedded model checker knows the infinite set $1 only in 'x \\in $1'; write a range such as 0..9",
  );
