/** Sets that only grow: `add` has one element, and `read` returns all. */
import { countComparisons } from '../../core/search-progress.js';
import type { Invocation, Undecided } from '../histories/history.js';
import { type Json, valueText } from '../linearizability/value-text.js';
import {
  byValue,
  callsOf,
  elementsOf,
  END_WITH_A_READ,
  type Finding,
  hasFailed,
  hasSucceeded,
  type Succeeded,
  type WeakChecker,
  type WeakInput,
  withoutRead,
} from './weak-checker.js';

type Adds = readonly [Invocation, ...Invocation[]];

/** The reads that have an element, in the order of their calls. */
interface Sightings {
  readonly value: Json;
  readonly reads: Succeeded[];
  /** The first read that has it more than once. */
  repeated?: { readonly read: Succeeded; copies: number };
}

/** In the order of their calls. */
const readsOf = ({ invocations }: WeakInput): readonly Succeeded[] =>
  callsOf(invocations, 'read')
    .filter(hasSucceeded)
    .sort((a, b) => a.callAt - b.callAt);

const addsOf = ({ invocations }: WeakInput): ReadonlyMap<string, Adds> => byValue(callsOf(invocations, 'add'), ({ call }) => call.value);

/** By the text of each element. Reads repeat the same elements millions of times, so that text is made only once for numbers and strings. */
function sightingsIn(file: string, reads: readonly Succeeded[]): ReadonlyMap<string, Sightings> {
  const byName = new Map<string, Sightings>();
  const byElement = new Map<Json, Sightings>();
  const sightingsOf = (value: Json): Sightings => {
    const name = valueText(value);
    const own = byName.get(name) ?? { value, reads: [] };
    byName.set(name, own);
    if (typeof value !== 'object') byElement.set(value, own);
    return own;
  };
  for (const read of reads) {
    const elements = elementsOf(file, read);
    countComparisons(elements.length);
    for (const value of elements) {
      const own = byElement.get(value) ?? sightingsOf(value);
      if (own.reads.at(-1) !== read) own.reads.push(read);
      else if (own.repeated === undefined) own.repeated = { read, copies: 2 };
      else if (own.repeated.read === read) own.repeated.copies++;
    }
  }
  return byName;
}

const firstToEnd = (some: readonly Succeeded[]): Succeeded | undefined =>
  some.reduce<Succeeded | undefined>((first, one) => (first === undefined || one.answerAt < first.answerAt ? one : first), undefined);

const firstCallOf = (some: readonly Invocation[]): number =>
  some.reduce((first, { callAt }) => Math.min(first, callAt), Number.POSITIVE_INFINITY);

/** What reads should not have of an element, or have twice. Each kind is reported for its first read. */
function surplusOf(name: string, { value, reads, repeated }: Sightings, adds: readonly Invocation[] = []): readonly Finding[] {
  const finding = (kind: Finding['kind'], read: Succeeded | undefined, text: string): readonly Finding[] =>
    read === undefined ? [] : [{ kind, value, text, invocations: [...adds.filter(({ callAt }) => callAt < read.answerAt), read] }];
  const endingBetween = (from: number, to: number): Succeeded | undefined =>
    reads.find(({ answerAt }) => answerAt > from && answerAt <= to);
  const attempted = firstCallOf(adds);
  const possible = firstCallOf(adds.filter((add) => !hasFailed(add)));
  const unacknowledged = adds.some(hasSucceeded) ? undefined : endingBetween(attempted, Number.POSITIVE_INFINITY);
  return [
    ...finding('duplicated', repeated?.read, `${name} is in one read ${repeated?.copies} times`),
    ...finding('unexpected', endingBetween(Number.NEGATIVE_INFINITY, attempted), `${name} was read, but nobody had added it`),
    ...finding('aborted', endingBetween(attempted, possible), `${name} was read, although adding it had failed`),
    ...finding('recovered', unacknowledged, `${name} was read, but never acknowledged`),
  ];
}

const surplusIn = (sightings: ReadonlyMap<string, Sightings>, adds: ReadonlyMap<string, Adds>): readonly Finding[] =>
  [...sightings].flatMap(([name, own]) => surplusOf(name, own, adds.get(name)));

/** Of `all`, the last that is not in `present`, and that ended after a position. Both are in the same order. */
function lastAbsentIn(all: readonly Succeeded[], present: readonly Succeeded[], after: number): Succeeded | undefined {
  let last = present.length - 1;
  return all.findLast((read) => {
    if (read !== present[last]) return read.answerAt > after;
    last--;
    return false;
  });
}

/** An element is known from the end of its add or of the first read that has it. Only a read that begins later must have it. */
function fateOf(name: string, adds: Adds, reads: readonly Succeeded[], sightings: Sightings | undefined): readonly Finding[] {
  const [{ call, callAt }] = adds;
  countComparisons(reads.length);
  const present = sightings?.reads.filter(({ answerAt }) => answerAt > callAt) ?? [];
  const lastAbsent = lastAbsentIn(reads, present, callAt);
  const known = firstToEnd(adds.filter(hasSucceeded).concat(present));
  const isStable = (present.at(-1)?.callAt ?? -1) > (lastAbsent?.callAt ?? -1);
  if (known === undefined || lastAbsent === undefined || lastAbsent.callAt < known.answerAt) {
    return isStable ? [] : [{ kind: 'never-read', value: call.value, text: `no read shows whether ${name} was kept`, invocations: adds }];
  }
  const how = known.call.f === 'add' ? 'acknowledged' : 'read';
  const text = `${name} was ${how}, and ${isStable ? 'a later read' : 'the last read'} lacks it`;
  return [{ kind: isStable ? 'stale' : 'lost', value: call.value, text, invocations: [known, lastAbsent] }];
}

const NOTHING_READ: Undecided = { reason: 'no added element was read', remedy: END_WITH_A_READ };

const whyNothingRead = (input: WeakInput, findings: readonly Finding[]): Undecided | undefined =>
  findings.filter(({ kind }) => kind === 'never-read').length === addsOf(input).size ? NOTHING_READ : undefined;

const lastReadOf = (input: WeakInput): Succeeded | undefined =>
  readsOf(input)
    .toSorted((a, b) => a.answerAt - b.answerAt)
    .at(-1);

const SET: Omit<WeakChecker, 'findings' | 'statement' | 'whyNothingCompared'> = {
  functions: ['add', 'read'],
  takesInitial: false,
  forbids: ['lost', 'unexpected', 'aborted', 'duplicated'],
};

/** Follows each element through all reads. */
export const setFull: WeakChecker = {
  ...SET,
  statement: 'every element that was acknowledged or read stays in the set, and reads have no others',
  findings(input) {
    const reads = readsOf(input);
    const adds = addsOf(input);
    const sightings = sightingsIn(input.file, reads);
    return [...[...adds].flatMap(([name, own]) => fateOf(name, own, reads, sightings.get(name))), ...surplusIn(sightings, adds)];
  },
  whyUndecided: whyNothingRead,
  whyNothingCompared: whyNothingRead,
};

/** Judges only the read that ended last. */
export const finalSet: WeakChecker = {
  ...SET,
  statement: 'the last read has every acknowledged element, and only elements that were added',
  findings(input) {
    const adds = addsOf(input);
    const last = lastReadOf(input);
    if (last === undefined) return [];
    const sightings = sightingsIn(input.file, [last]);
    const missing = [...adds].flatMap(([name, own]): Finding[] => {
      const add = firstToEnd(own.filter(hasSucceeded));
      if (add === undefined || sightings.has(name)) return [];
      const shown = { value: add.call.value, invocations: [add, last] };
      return add.answerAt < last.callAt
        ? [{ kind: 'lost', text: `${name} was acknowledged, and the last read lacks it`, ...shown }]
        : [{ kind: 'never-read', text: `no read began after ${valueText(add.call.value)} was acknowledged`, ...shown }];
    });
    return [...missing, ...surplusIn(sightings, adds)];
  },
  whyUndecided: (input, findings) =>
    withoutRead(input) ??
    (findings.some(({ kind }) => kind === 'never-read')
      ? { reason: 'the last read began before an add had ended', remedy: END_WITH_A_READ }
      : undefined),
  whyNothingCompared(input) {
    const last = lastReadOf(input);
    return last !== undefined && elementsOf(input.file, last).length > 0 ? undefined : NOTHING_READ;
  },
};
