/**
 * Contract of this directory: checkers for guarantees that are weaker than linearizability, after those of Jepsen (`jepsen.checker`). They
 * search for no order, so they always finish. Each lists what happened to the values of a history.
 */
import type { HistoryEvidence } from '../../core/run.js';
import { type HistoryEvent, type Invocation, invocationText, misread, type Undecided } from '../histories/history.js';
import { type Json, valueText } from '../linearizability/value-text.js';

/**
 * `aborted`: present although its operation failed. `recovered`: present, but never acknowledged. `stale`: missing from a read that began
 * after it was known to exist, and back later.
 */
export const FINDING_KINDS = [
  'lost',
  'unexpected',
  'aborted',
  'duplicated',
  'out-of-bounds',
  'wrong-total',
  'negative',
  'stale',
  'recovered',
  'never-read',
] as const;
export type FindingKind = (typeof FINDING_KINDS)[number];

export interface Finding {
  readonly kind: FindingKind;
  readonly value: Json;
  /** What happened, as a clause. */
  readonly text: string;
  /** The operations that show it. The last one contradicts the others. */
  readonly invocations: readonly Invocation[];
}

export interface WeakInput {
  /** Names the history in errors. */
  readonly file: string;
  readonly invocations: readonly Invocation[];
  /** The state before the first operation. */
  readonly initial?: Json | undefined;
}

export interface WeakChecker {
  /** The operations that it knows. */
  readonly functions: readonly string[];
  readonly takesInitial: boolean;
  /** What must hold, as a clause. */
  readonly statement: string;
  /** Findings of other kinds are only reported. */
  readonly forbids: readonly FindingKind[];
  /** Throws UsageError for a value of the wrong type. */
  findings(input: WeakInput): readonly Finding[];
  /** Why a key without a violation lacks what the check needs. One such key leaves the history undecided. */
  whyUndecided?(input: WeakInput, findings: readonly Finding[]): Undecided | undefined;
  /** Why a system that breaks the guarantee would give the same results for a key. The history is undecided if that holds for all keys. */
  whyNothingCompared(input: WeakInput, findings: readonly Finding[]): Undecided | undefined;
  /** For a key that is linearizable: why its violations may be real nevertheless. */
  whyNotExcused?(input: WeakInput, findings: readonly Finding[]): Undecided | undefined;
}

export interface Succeeded extends Invocation {
  readonly answer: HistoryEvent;
  readonly answerAt: number;
}

export const hasSucceeded = (invocation: Invocation): invocation is Succeeded => invocation.answer?.type === 'ok';
export const hasFailed = ({ answer }: Invocation): boolean => answer?.type === 'fail';
export const callsOf = (invocations: readonly Invocation[], f: string): readonly Invocation[] =>
  invocations.filter(({ call }) => call.f === f);

export const END_WITH_A_READ = 'End the test with a read that succeeds.';

export const withoutRead = ({ invocations }: WeakInput): Undecided | undefined =>
  callsOf(invocations, 'read').some(hasSucceeded) ? undefined : { reason: 'no read succeeded', remedy: END_WITH_A_READ };

export const wrongValue = (file: string, event: HistoryEvent, expected: string): Error =>
  misread(event.file ?? file, event.line, `field value of ${event.f} is ${valueText(event.value).slice(0, 60)}; it must be ${expected}`);

/** The elements that a read or a drain has returned. `nil` has none. */
export function elementsOf(file: string, { answer }: Succeeded): readonly Json[] {
  if (answer.value === null) return [];
  if (Array.isArray(answer.value)) return answer.value as readonly Json[];
  throw wrongValue(file, answer, 'a list or a set');
}

/** Groups items by the contents of a value. */
export function byValue<Item>(items: readonly Item[], valueOf: (item: Item) => Json): Map<string, [Item, ...Item[]]> {
  const groups = new Map<string, [Item, ...Item[]]>();
  for (const item of items) {
    const text = valueText(valueOf(item));
    const group = groups.get(text);
    if (group === undefined) groups.set(text, [item]);
    else group.push(item);
  }
  return groups;
}

const TEXT_LENGTH_MAX = 80;
const DRAWN_MAX = 12;

export function evidenceOf({ invocations, text }: Finding): HistoryEvidence {
  const drawn = [...new Set(invocations)].slice(-DRAWN_MAX);
  return {
    part: '',
    operations: drawn.map((one) => ({
      client: one.call.process,
      text: invocationText(one).slice(0, TEXT_LENGTH_MAX),
      begin: one.callAt,
      ...(one.answerAt === undefined ? {} : { end: one.answerAt }),
    })),
    stuck: drawn.length - 1,
    isWeak: true,
    reasons: [`${text}.`],
  };
}
