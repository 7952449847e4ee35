/** What TLA+ and its standard modules define, as far as the embedded engine evaluates it as TLC does. */

/**
 * The types of the operands and then of the result, by operator. `a` and `b` stand for any type, `{a}` for a set, `<a>` for a sequence,
 * `[ab]` for a function, and `(ab)` for an operator from `a` to `b`. `*ab` is a pair, and `_` leaves the values of a function open.
 * `B`, `I` and `S` are Booleans, integers and strings. Operators with
 * `?` as their result are refused where a check needs them.
 */
type Signatures = Readonly<Record<string, string>>;

const all = (names: string, signature: string): Signatures => Object.fromEntries(names.split(' ').map((name) => [name, signature]));

/** The name of `-` with one operand. */
export const NEGATIVE = '-.';

export const LANGUAGE: Signatures = {
  ...all('TRUE FALSE', 'B'),
  BOOLEAN: '{B}',
  STRING: '{S}',
  ...all('/\\ \\/ => <=> ~> -+->', 'B B B'),
  ...all('~ ENABLED [] <>', 'B B'),
  UNCHANGED: 'a B',
  ...all('= #', 'a a B'),
  ...all('\\in \\notin', 'a {a} B'),
  '\\subseteq': '{a} {a} B',
  ...all('\\cup \\cap \\', '{a} {a} {a}'),
  '\\X': '{a} {b} {*ab}',
  SUBSET: '{a} {{a}}',
  UNION: '{{a}} {a}',
  DOMAIN: '[a_] {a}',
};

const NATURALS: Signatures = { Nat: '{I}', ...all('+ - * ^ % \\div', 'I I I'), ...all('< > <= >=', 'I I B'), '..': 'I I {I}' };

export const MODULES: ReadonlyMap<string, Signatures> = new Map([
  ['Naturals', NATURALS],
  ['Integers', { ...NATURALS, Int: '{I}', [NEGATIVE]: 'I I' }],
  ['FiniteSets', { Cardinality: '{a} I', IsFiniteSet: '{a} B' }],
  [
    'Sequences',
    {
      Seq: '{a} {<a>}',
      Len: '[I_] I',
      '\\o': '<a> <a> <a>',
      Append: '<a> a <a>',
      Head: '<a> a',
      Tail: '<a> <a>',
      SubSeq: '<a> I I <a>',
      SelectSeq: '<a> (aB) <a>',
    },
  ],
  [
    'TLC',
    {
      ':>': 'a b [ab]',
      '@@': '[ab] [ab] [ab]',
      Print: 'a b b',
      PrintT: 'a B',
      Assert: 'B a B',
      ...all('JavaTime Any', '?'),
      ...all('Permutations RandomElement ToString TLCGet TLCEval', 'a ?'),
      TLCSet: 'a b ?',
      SortSeq: 'a (aaB) ?',
    },
  ],
]);
