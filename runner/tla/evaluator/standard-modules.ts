/** The operators of the language and of its standard modules, with the errors that they have in TLC. */
import { ModelCheckError } from '../model-checkers/model-check-error.js';
import { NEGATIVE } from '../model-checkers/tla/operators.js';
import type { Atoms } from './atoms.js';
import {
  ANY,
  difference,
  functionOf,
  INT,
  intersection,
  interval,
  isSubset,
  NAT,
  pairsOf,
  STRING,
  sequenceOf,
  sequencesOf,
  setOf,
  subsetsOf,
  union,
  unionOfAll,
} from './collections.js';
import type { Native } from './terms.js';
import {
  Atom,
  asBoolean,
  asFunction,
  asNumber,
  asSequence,
  asSet,
  EvaluationError,
  equals,
  FunctionValue,
  itemAt,
  SetValue,
  shown,
  textOf,
  type Value,
} from './values.js';

export interface StandardModule {
  readonly extended: readonly string[];
  readonly operators: Readonly<Record<string, Native>>;
  /** The short names in TLC's source of the module, in order. A string with the same text is ordered by them, see `atoms.ts`. */
  readonly words: string;
  /** The modules that this source instantiates, whose words TLC reads too. */
  readonly instantiated: readonly string[];
}

type Operator = (...args: Value[]) => Value;

export const INTEGER_MAX = 2 ** 31 - 1;

/** An operator whose parameters are values. */
const plain = (compute: Operator): Native => ({ arities: Array.from({ length: compute.length }, () => 0), compute: () => compute });
const lacking = (...arities: number[]): Native => ({ arities, compute: undefined });

function integer(number: number): number {
  if (number > INTEGER_MAX || number < -INTEGER_MAX - 1)
    throw new EvaluationError('the result overflows the integers of 32 bits that TLC has');
  // Also turns -0 into 0.
  return number | 0;
}

export const LANGUAGE: Readonly<Record<string, Native>> = {
  TRUE: plain(() => true),
  FALSE: plain(() => false),
  BOOLEAN: plain(() => new SetValue([false, true])),
  STRING: plain(() => STRING),
  '~': plain((a) => !asBoolean(a)),
  '<=>': plain((a, b) => asBoolean(a) === asBoolean(b)),
  '=': plain(equals),
  '#': plain((a, b) => !equals(a, b)),
  '\\in': plain((a, b) => asSet(b).has(a)),
  '\\notin': plain((a, b) => !asSet(b).has(a)),
  '\\subseteq': plain((a, b) => isSubset(asSet(a), asSet(b))),
  '\\cup': plain((a, b) => union(asSet(a), asSet(b))),
  '\\cap': plain((a, b) => intersection(asSet(a), asSet(b))),
  '\\': plain((a, b) => difference(asSet(a), asSet(b))),
  SUBSET: plain((a) => subsetsOf(asSet(a))),
  UNION: plain((a) => unionOfAll(asSet(a))),
  DOMAIN: plain((a) => asFunction(a).domain),
  '\\cdot': lacking(0, 0),
};

const NATURALS: StandardModule['operators'] = {
  Nat: plain(() => NAT),
  '+': plain((a, b) => integer(asNumber(a) + asNumber(b))),
  '-': plain((a, b) => integer(asNumber(a) - asNumber(b))),
  '*': plain((a, b) => integer(asNumber(a) * asNumber(b))),
  '^': plain((a, b) => {
    if (asNumber(b) < 0 || (a === 0 && b === 0)) throw new EvaluationError(`${shown(a)} to the power of ${shown(b)} is not defined`);
    return integer(asNumber(a) ** asNumber(b));
  }),
  '\\div': plain((a, b) => {
    if (b === 0) throw new EvaluationError('the divisor is 0');
    return integer(Math.floor(asNumber(a) / asNumber(b)));
  }),
  '%': plain((a, b) => {
    const divisor = asNumber(b);
    if (divisor <= 0) throw new EvaluationError(`the divisor ${divisor} is not positive`);
    return integer(((asNumber(a) % divisor) + divisor) % divisor);
  }),
  '<': plain((a, b) => asNumber(a) < asNumber(b)),
  '>': plain((a, b) => asNumber(a) > asNumber(b)),
  '<=': plain((a, b) => asNumber(a) <= asNumber(b)),
  '>=': plain((a, b) => asNumber(a) >= asNumber(b)),
  '..': plain((a, b) => interval(asNumber(a), asNumber(b))),
};

const isString = (value: Value): value is Atom => value instanceof Atom && value.kind === 'string';

/** An operator on sequences that TLC also applies to strings. */
function onSequences(
  arity: number,
  compute: <Item>(items: readonly Item[], others: readonly Value[], itemsOf: (value: Value) => readonly Item[]) => readonly Item[],
): Native {
  const charactersOf = (value: Value): readonly string[] => {
    if (isString(value)) return value.text.split('');
    throw new EvaluationError(`${shown(value)} is not a string`);
  };
  return {
    arities: Array.from({ length: arity }, () => 0),
    compute:
      (atoms: Atoms) =>
      (first: Value, ...others: Value[]) =>
        isString(first)
          ? atoms.string(compute(charactersOf(first), others, charactersOf).join(''))
          : sequenceOf(compute(asSequence(first), others, asSequence)),
  };
}

function nonEmpty<Item>(items: readonly Item[]): readonly Item[] {
  if (items.length === 0) throw new EvaluationError('the sequence is empty');
  return items;
}

const SEQUENCES: StandardModule['operators'] = {
  Seq: plain((items) => sequencesOf(asSet(items))),
  Len: plain((items) => (isString(items) ? items.text : asSequence(items)).length),
  '\\o': onSequences(2, (items, others, itemsOf) => items.concat(itemsOf(itemAt(others, 0)))),
  Append: plain((items, item) => sequenceOf([...asSequence(items), item])),
  Head: plain((items) => itemAt(nonEmpty(asSequence(items)), 0)),
  Tail: onSequences(1, (items) => nonEmpty(items).slice(1)),
  SubSeq: onSequences(3, (items, ends) => {
    const [first = 0, last = 0] = ends.map(asNumber);
    if (first > last) return [];
    if (first < 1 || last > items.length) throw new EvaluationError(`${first}..${last} is not within a sequence of length ${items.length}`);
    return items.slice(first - 1, last);
  }),
  SelectSeq: {
    arities: [0, 1],
    compute: () => (items: Value, test: Operator) => sequenceOf(asSequence(items).filter((item) => asBoolean(test(item)))),
  },
};

function permutationsOf(items: readonly Value[]): readonly (readonly Value[])[] {
  if (items.length === 0) return [[]];
  return items.flatMap((first, at) => permutationsOf(items.toSpliced(at, 1)).map((rest) => [first, ...rest]));
}

/** One more would be over three million functions. */
const PERMUTED_MAX = 9;

/** An `Assert` is false, which ends a search with any engine. */
export class FalseAssertion extends EvaluationError {}

const TLC: StandardModule['operators'] = {
  ':>': plain((key, value) => new FunctionValue(new SetValue([key]), [value])),
  '@@': plain((a, b) => functionOf([...pairsOf(asFunction(a)), ...pairsOf(asFunction(b))])),
  Print: plain((_shown, value) => value),
  PrintT: plain((_shown) => true),
  Assert: plain((condition, message) => {
    if (asBoolean(condition)) return true;
    throw new FalseAssertion(shown(message));
  }),
  Permutations: plain((members) => {
    const set = asSet(members);
    if (set.size > PERMUTED_MAX)
      throw new ModelCheckError('unsupported', `the embedded model checker lacks Permutations of over ${PERMUTED_MAX} values`);
    return new SetValue(permutationsOf(set.items).map((values) => new FunctionValue(set, values)));
  }),
  SortSeq: {
    arities: [0, 2],
    // An insertion sort, because the result for an operator that is no strict order depends on the algorithm.
    compute: () => (items: Value, isBefore: Operator) => {
      const sorted: Value[] = [];
      for (const item of asSequence(items)) sorted.splice(sorted.findLastIndex((other) => !asBoolean(isBefore(item, other))) + 1, 0, item);
      return sequenceOf(sorted);
    },
  },
  ToString: { arities: [0], compute: (atoms) => (value: Value) => atoms.string(textOf(value)) },
  TLCEval: plain((value) => value),
  Any: plain(() => ANY),
  JavaTime: lacking(),
  RandomElement: lacking(0),
  TLCGet: lacking(0),
  TLCSet: lacking(0, 0),
};

type Counts = readonly (readonly [Value, number])[];

const countsOf = (bag: Value): Counts => pairsOf(asFunction(bag)).map(([member, count]) => [member, asNumber(count)]);
const copiesIn = (member: Value, bag: Value): number => asNumber(asFunction(bag).at(member) ?? 0);

/** Adds up the counts of equal members, and leaves out those that have none. */
function bagOf(counts: Counts): FunctionValue {
  const members = setOf(counts.map(([member]) => member));
  const positions = new FunctionValue(members, members.items);
  const sums = members.items.map(() => 0);
  for (const [member, count] of counts) {
    const at = positions.positionOf(member);
    sums[at] = itemAt(sums, at) + count;
  }
  return functionOf(sums.flatMap((sum, at) => (sum > 0 ? [[itemAt(members.items, at), integer(sum)] as const] : [])));
}

const BAGS: StandardModule['operators'] = {
  IsABag: plain((bag) => bag instanceof FunctionValue && bag.values.every((count) => typeof count === 'number' && count > 0)),
  BagToSet: plain((bag) => asFunction(bag).domain),
  SetToBag: plain((set) => bagOf(asSet(set).items.map((member) => [member, 1]))),
  BagIn: plain((member, bag) => copiesIn(member, bag) > 0),
  EmptyBag: plain(() => sequenceOf([])),
  CopiesIn: plain(copiesIn),
  '\\oplus': plain((a, b) => bagOf([...countsOf(a), ...countsOf(b)])),
  '\\ominus': plain((a, b) => bagOf(countsOf(a).map(([member, count]) => [member, count - copiesIn(member, b)]))),
  BagUnion: plain((bags) => bagOf(asSet(bags).items.flatMap(countsOf))),
  '\\sqsubseteq': plain((a, b) => countsOf(a).every(([member, count]) => count <= copiesIn(member, b))),
  SubBag: plain((bag) => {
    let subBags: readonly Counts[] = [[]];
    for (const [member, most] of countsOf(bag))
      subBags = subBags.flatMap((counts) => Array.from({ length: most + 1 }, (_, count): Counts => [...counts, [member, count]]));
    return setOf(subBags.map(bagOf));
  }),
  BagOfAll: {
    arities: [1, 0],
    compute: () => (map: Operator, bag: Value) => bagOf(countsOf(bag).map(([member, count]) => [map(member), count])),
  },
  BagCardinality: plain((bag) => integer(countsOf(bag).reduce((sum, [, count]) => sum + count, 0))),
};

export const STANDARD_MODULES: ReadonlyMap<string, StandardModule> = new Map(
  Object.entries<StandardModule>({
    Naturals: { extended: [], instantiated: [], operators: NATURALS, words: 'Nat a b n' },
    Integers: {
      extended: ['Naturals'],
      instantiated: [],
      operators: { Int: plain(() => INT), [NEGATIVE]: plain((a) => integer(-asNumber(a))) },
      words: 'Int a 0',
    },
    Reals: {
      extended: ['Integers'],
      instantiated: [],
      operators: { Real: lacking(), '/': lacking(0, 0), Infinity: lacking() },
      words: 'Real a b m i r',
    },
    Sequences: { extended: [], instantiated: ['Naturals'], operators: SEQUENCES, words: 'Seq S 1 n Nat Len s t i e Head Tail m Test F 0' },
    FiniteSets: {
      extended: [],
      instantiated: ['Naturals', 'Sequences'],
      operators: { IsFiniteSet: plain((set) => asSet(set).isEnumerable), Cardinality: plain((set) => integer(asSet(set).size)) },
      words: 'S seq Seq s n 1 Len CS T 0 x',
    },
    TLC: {
      extended: [],
      instantiated: ['Naturals', 'Sequences', 'FiniteSets'],
      operators: TLC,
      words: 'out val v n Nat i d e x f g S w s Op Perm p 1 Len j Any a b',
    },
    // Only proofs use its operators.
    TLAPS: { extended: [], instantiated: [], operators: {}, words: '' },
    Bags: {
      extended: ['TLC'],
      instantiated: ['Naturals'],
      operators: BAGS,
      words: 'B n Nat 0 S e 1 B1 B2 d Sum f DSum elt x y i r s RSB BB F',
    },
  }),
);
