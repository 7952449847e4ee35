/** The weak checkers by name, and the verdict of one on a history. */
import { UsageError } from '../../core/usage-error.js';
import { type Invocation, misread, type Undecided } from '../histories/history.js';
import { hasIndependentKeys, refusePartialKeys, withKeyInResponse, withoutKey } from '../histories/independent-keys.js';
import { bankTotal } from './bank.js';
import { counterBounds } from './counter.js';
import { finalSet, setFull } from './sets.js';
import { totalQueue } from './total-queue.js';
import { uniqueIds } from './unique-ids.js';
import { byValue, FINDING_KINDS, type Finding, type WeakChecker, type WeakInput } from './weak-checker.js';

/** Jepsen's `set`, `counter` and `bank` have a prefix, since those names are models of linearizability here. */
const CHECKERS = {
  'set-full': setFull,
  'total-queue': totalQueue,
  'unique-ids': uniqueIds,
  'jepsen-set': finalSet,
  'jepsen-counter': counterBounds,
  'jepsen-bank': bankTotal,
} as const satisfies Readonly<Record<string, WeakChecker>>;

export type WeakModelName = keyof typeof CHECKERS;
export const WEAK_MODELS = Object.keys(CHECKERS) as readonly WeakModelName[];

/** A weak checker cannot follow a set that shrinks or starts with members. `set-full` checks such a history for linearizability. */
export function isWeak(model: string, { invocations, initial }: Omit<WeakInput, 'file'>): model is WeakModelName {
  if (model === 'set-full') return initial === undefined && invocations.every(({ call }) => call.f !== 'remove');
  return Object.hasOwn(CHECKERS, model);
}

export interface WeakResult {
  readonly verdict: 'yes' | 'no' | 'unknown';
  readonly statement: string;
  /** The worst kinds first. */
  readonly violations: readonly Finding[];
  /** What the guarantee allows, such as a second delivery. */
  readonly allowed: readonly Finding[];
  readonly whyUndecided?: Undecided;
  /** For the models that pass a linearizable history: why this one must not pass even so. */
  readonly whyOrderIsNotEnough: Undecided | undefined;
}

/** The operations of each independent key, without that key. */
function partsOf({ file, invocations }: WeakInput): ReadonlyMap<string, readonly Invocation[]> {
  refusePartialKeys(file, invocations);
  if (!hasIndependentKeys(invocations)) return new Map([['', invocations]]);
  const keyed = invocations.map(withKeyInResponse).map((one) => {
    const { key, event: call } = withoutKey(one.call);
    return { key, invocation: { ...one, call, answer: one.answer && withoutKey(one.answer).event } };
  });
  return new Map([...byValue(keyed, ({ key }) => key).values()].map((own) => [own[0].key, own.map(({ invocation }) => invocation)]));
}

/** Throws UsageError for an operation that the checker does not know, or a value of the wrong type. */
export function checkWeak(model: WeakModelName, input: WeakInput): WeakResult {
  const checker: WeakChecker = CHECKERS[model];
  const { functions, statement, forbids } = checker;
  if (input.initial !== undefined && !checker.takesInitial)
    throw new UsageError(`--initial does not work with the model ${model}, which has only one first state`);
  const strange = input.invocations.find(({ call }) => !functions.includes(call.f))?.call;
  if (strange !== undefined) {
    const message = `field f: this model has no operation ${strange.f}; it has ${functions.join(', ')}; choose another model with --model`;
    throw misread(strange.file ?? input.file, strange.line, message);
  }
  const parts = [...partsOf(input)].map(([key, invocations]) => {
    const own = { ...input, invocations };
    const found = checker.findings(own);
    const inKey = (text: string): string => (key === '' ? text : `in key ${key}, ${text}`);
    const withKey = (why: Undecided | undefined): Undecided | undefined => why && { ...why, reason: inKey(why.reason) };
    return {
      findings: found.map((one) => ({ ...one, text: inKey(one.text) })),
      undecided: withKey(checker.whyUndecided?.(own, found)),
      notExcused: withKey(checker.whyNotExcused?.(own, found)),
      nothingCompared: checker.whyNothingCompared(own, found),
    };
  });
  const findings = parts.flatMap((part) => part.findings).sort((a, b) => FINDING_KINDS.indexOf(a.kind) - FINDING_KINDS.indexOf(b.kind));
  const violations = findings.filter(({ kind }) => forbids.includes(kind));
  const nothingCompared = parts.every((part) => part.nothingCompared) ? parts[0]?.nothingCompared : undefined;
  const common = {
    statement,
    violations,
    allowed: findings.filter(({ kind }) => !forbids.includes(kind)),
    whyOrderIsNotEnough: parts.find((part) => part.notExcused)?.notExcused ?? nothingCompared,
  };
  if (violations.length > 0) return { verdict: 'no', ...common };
  const whyUndecided = parts.find((part) => part.undecided)?.undecided ?? nothingCompared;
  return whyUndecided === undefined ? { verdict: 'yes', ...common } : { verdict: 'unknown', whyUndecided, ...common };
}

/** What a linearizable history has left unchecked, if the weak checker does not accept it. */
export const UNREAD: Undecided = {
  reason: 'some values were never read, so a loss of them would not show',
  remedy: 'End the test with a read or a drain.',
};

const SHOWN_MAX = 3;

/** The first findings in one line. */
export function findingsText(findings: readonly Finding[]): string {
  const shown = findings.slice(0, SHOWN_MAX).map(({ kind, text }) => `${kind}: ${text}`);
  return [...shown, ...(findings.length > SHOWN_MAX ? [`and ${findings.length - SHOWN_MAX} more`] : [])].join('; ');
}
