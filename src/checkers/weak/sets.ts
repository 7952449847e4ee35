/** Sets that only grow: `add` has one element, and `read` returns all. */
import type { Invocation } from '../histories/history.js';
import { type Json, valueText } from '../linearizability/value-text.js';
import {
  byValue,
  callsOf,
  elementsOf,
  type Finding,
  hasFailed,
  hasSucceeded,
  type Succeeded,
  type WeakChecker,
  type WeakInput,
  withoutRead,
} from './weak-checker.js';

interface Read {
  readonly invocation: Succeeded;
  readonly elements: ReadonlyMap<string, readonly [Json, ...Json[]]>;
}

type Adds = readonly [Invocation, ...Invocation[]];

/** In the order of their calls. */
const readsOf = ({ file, invocations }: WeakInput): readonly Read[] =>
  callsOf(invocations, 'read')
    .filter(hasSucceeded)
    .sort((a, b) => a.callAt - b.callAt)
    .map((invocation) => ({ invocation, elements: byValue(elementsOf(file, invocation), (element) => element) }));

const addsOf = ({ invocations }: WeakInput): ReadonlyMap<string, Adds> => byValue(callsOf(invocations, 'add'), ({ call }) => call.value);

const firstToEnd = (some: readonly Succeeded[]): Succeeded | undefined =>
  some.reduce<Succeeded | undefined>((first, one) => (first === undefined || one.answerAt < first.answerAt ? one : first), undefined);

/** Elements that reads should not have, or have twice. Each is reported once for each kind. */
function surplusIn(reads: readonly Read[], adds: ReadonlyMap<string, Adds>): readonly Finding[] {
  const found = new Map<string, Finding>();
  for (const { invocation, elements } of reads) {
    for (const [name, copies] of elements) {
      const attempts = adds.get(name)?.filter(({ callAt }) => callAt < invocation.answerAt) ?? [];
      const note = (kind: Finding['kind'], text: string): void => {
        const id = `${kind} ${name}`;
        if (!found.has(id)) found.set(id, { kind, value: copies[0], text, invocations: [...attempts, invocation] });
      };
      if (copies.length > 1) note('duplicated', `${name} is in one read ${copies.length} times`);
      if (attempts.length === 0) note('unexpected', `${name} was read, but nobody had added it`);
      else if (attempts.every(hasFailed)) note('aborted', `${name} was read, although adding it had failed`);
      if (attempts.length > 0 && adds.get(name)?.some(hasSucceeded) !== true) note('recovered', `${name} was read, but never acknowledged`);
    }
  }
  return [...found.values()];
}

/** An element is known from the end of its add or of the first read that has it. Only a read that begins later must have it. */
function fateOf(name: string, adds: Adds, allReads: readonly Read[]): readonly Finding[] {
  const [{ call, callAt }] = adds;
  const reads = allReads.filter(({ invocation }) => invocation.answerAt > callAt);
  const present = reads.filter(({ elements }) => elements.has(name)).map(({ invocation }) => invocation);
  const lastAbsent = reads.findLast(({ elements }) => !elements.has(name))?.invocation;
  const known = firstToEnd([...adds.filter(hasSucceeded), ...present]);
  const isStable = (present.at(-1)?.callAt ?? -1) > (lastAbsent?.callAt ?? -1);
  if (known === undefined || lastAbsent === undefined || lastAbsent.callAt < known.answerAt) {
    return isStable ? [] : [{ kind: 'never-read', value: call.value, text: `no read shows whether ${name} was kept`, invocations: adds }];
  }
  const how = known.call.f === 'add' ? 'acknowledged' : 'read';
  const text = `${name} was ${how}, and ${isStable ? 'a later read' : 'the last read'} lacks it`;
  return [{ kind: isStable ? 'stale' : 'lost', value: call.value, text, invocations: [known, lastAbsent] }];
}

const SET: Omit<WeakChecker, 'findings' | 'statement' | 'whyUndecided'> = {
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
    return [...[...adds].flatMap(([name, own]) => fateOf(name, own, reads)), ...surplusIn(reads, adds)];
  },
  whyUndecided: (input, findings) =>
    findings.filter(({ kind }) => kind === 'never-read').length === addsOf(input).size ? 'no added element was read' : undefined,
};

/** Judges only the read that ended last. */
export const finalSet: WeakChecker = {
  ...SET,
  statement: 'the last read has every acknowledged element, and only elements that were added',
  findings(input) {
    const adds = addsOf(input);
    const last = [...readsOf(input)].sort((a, b) => a.invocation.answerAt - b.invocation.answerAt).at(-1);
    if (last === undefined) return [];
    const missing = [...adds].flatMap(([name, own]): Finding[] => {
      const add = firstToEnd(own.filter(hasSucceeded));
      if (add === undefined || last.elements.has(name)) return [];
      const shown = { value: add.call.value, invocations: [add, last.invocation] };
      return add.answerAt < last.invocation.callAt
        ? [{ kind: 'lost', text: `${name} was acknowledged, and the last read lacks it`, ...shown }]
        : [{ kind: 'never-read', text: `no read began after ${valueText(add.call.value)} was acknowledged`, ...shown }];
    });
    return [...missing, ...surplusIn([last], adds)];
  },
  whyUndecided: (input, findings) =>
    withoutRead(input) ?? (findings.some(({ kind }) => kind === 'never-read') ? 'the last read began before an add had ended' : undefined),
};
