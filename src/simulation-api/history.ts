/** Operations that a simulation records while they run, checked when its function returns. */
import { areTransactions, checkHistory, type HistoryModelName, mayBeLinearizable } from '../checkers/histories/history-models.js';
import { anomalySentences, anomalyTitle, checkTransactionHistory } from '../checkers/histories/transaction-history.js';
import type { ConsistencyModel } from '../checkers/transactions/transaction.js';
import { type HistoryEvent, type Invocation, invocationText, ONLY_UPDATES, type Undecided } from '../checkers/histories/history.js';
import { checkWeak, findingsText, isWeak, UNREAD, type WeakModelName, type WeakResult } from '../checkers/weak/check-weak.js';
import { evidenceOf, hasSucceeded } from '../checkers/weak/weak-checker.js';
import type { Caveat, HistoryEvidence } from '../core/run.js';
import { keyedOperationText } from './keyed-operations.js';
import { isOperationFailed, type JsonValue, type OperationHistory } from './sim.js';

const STEPS_MAX = 5_000_000;
/** Operations shown from the end of the longest valid order. */
const SHOWN_MAX = 6;
const TITLED_MAX = 2;

export interface HistoryViolation {
  /** What does not hold. */
  readonly check: string;
  readonly finding?: string;
  readonly expected: string;
  readonly seen: string;
  /** Replaces `seen` in reports, but not in the trace and in ids. */
  readonly shown?: string;
  /** See `Violation.seenInTitle`. */
  readonly title?: string;
  readonly evidence: HistoryEvidence | undefined;
}

export interface Judgement {
  /** 'unknown' when the search reached its bound. */
  readonly violation?: HistoryViolation | 'unknown' | undefined;
  /** Why a history without a violation shows too little. */
  readonly whyUndecided?: Undecided | undefined;
}

/** An invocation whose answer is still to come. */
type Open = { -readonly [Field in keyof Invocation]: Invocation[Field] };

function copyOf(value: JsonValue): JsonValue {
  if (Array.isArray(value)) return value.map(copyOf);
  if (typeof value !== 'object' || value === null || Object.getPrototypeOf(value) !== Object.prototype) return value;
  return Object.fromEntries(Object.entries(value).map(([key, field]) => [key, copyOf(field)]));
}

/** Its author may believe that it means what our class does. */
export const isNamesake = (error: unknown): boolean =>
  (error as Partial<Error> | undefined)?.name === 'OperationFailed' && !isOperationFailed(error);

export const NAMESAKE: Caveat = {
  id: 'other-operation-failed',
  text: "An operation threw an error named OperationFailed that is not the class of kelpie-dst, so its outcome counts as unknown. If it means that the operation had no effect, throw the OperationFailed that 'kelpie-dst' exports.",
};

export function weakViolation(
  check: string,
  { statement, violations }: Pick<WeakResult, 'statement' | 'violations'>,
): HistoryViolation | undefined {
  const [worst] = violations;
  return worst && { check, finding: worst.kind, expected: statement, seen: findingsText(violations), evidence: evidenceOf(worst) };
}

export class RecordedHistory implements OperationHistory {
  hasMetNamesake = false;
  readonly #model: HistoryModelName;
  readonly #consistency: ConsistencyModel;
  readonly #invocations: Open[] = [];
  readonly #now: (() => number) | undefined;
  #length = 0;

  /** @param now gives each entry the field `timeMs` */
  constructor(model: HistoryModelName, consistency: ConsistencyModel, now?: () => number) {
    this.#now = now;
    this.#model = model;
    this.#consistency = consistency;
  }

  async operation<T extends JsonValue | void>(client: string, f: string, value: JsonValue, work: () => Promise<T>): Promise<T> {
    const event = (type: HistoryEvent['type'], shown: JsonValue): HistoryEvent => ({
      line: ++this.#length,
      type,
      process: client,
      f,
      // The program may change an array or object afterwards.
      value: copyOf(shown),
      fields: this.#now === undefined ? {} : { timeMs: this.#now() },
    });
    const call = event('invoke', value);
    const invocation: Open = { call, answer: undefined, callAt: call.line, answerAt: undefined };
    this.#invocations.push(invocation);
    const end = (type: 'ok' | 'fail', result: JsonValue): void => {
      invocation.answer = event(type, result);
      invocation.answerAt = invocation.answer.line;
    };
    try {
      const result = await work();
      end('ok', result ?? null);
      return result;
    } catch (error) {
      // After any other error the operation stays open: it may have taken effect, or still do so.
      if (isOperationFailed(error)) end('fail', value);
      this.hasMetNamesake ||= isNamesake(error);
      throw error;
    }
  }

  /** The position that the next operation begins at. */
  get nextPosition(): number {
    return this.#length + 1;
  }

  get invocations(): readonly Invocation[] {
    return this.#invocations;
  }

  /** Every model allows a history without a result. Faults can cause one, and so can a client that never works. */
  get hasResult(): boolean {
    return this.#invocations.some(hasSucceeded);
  }

  /** What it is checked for. */
  get check(): string {
    if (isWeak(this.#model, this)) return this.#model;
    return areTransactions(this.#model, this.#invocations) ? this.#consistency : 'linearizability';
  }

  /** Checks the operations so far. */
  judge(): Judgement {
    const model = this.#model;
    const name = `the history of a ${model}`;
    if (isWeak(model, this)) return this.#judgeWeak(model, name);
    return areTransactions(model, this.#invocations) ? this.#judgeTransactions(name) : this.#judgeOrder(name);
  }

  #judgeWeak(model: WeakModelName, name: string): Judgement {
    const weak = checkWeak(model, { file: name, invocations: this.#invocations });
    const mayPass = weak.verdict === 'no' && mayBeLinearizable(model, weak);
    if (mayPass && checkHistory(model, name, this.#invocations, STEPS_MAX).result.verdict === 'yes')
      return { whyUndecided: weak.whyOrderIsNotEnough ?? UNREAD };
    return { violation: weakViolation(this.check, weak), whyUndecided: weak.whyUndecided };
  }

  #judgeOrder(name: string): Judgement {
    const checked = checkHistory(this.#model, name, this.#invocations, STEPS_MAX);
    const { result } = checked;
    if (result.verdict !== 'no') return withoutViolation(result.verdict, checked.hasCompared);
    const order = result.prefix.slice(-SHOWN_MAX).map((operation) => checked.invocationOf(operation));
    const stuck = checked.invocationOf(result.stuck);
    const plain = checked.hasKeys ? inWordsWithKey : inWords;
    const latest = order.slice(-TITLED_MAX).map(plain);
    const violation = {
      check: this.check,
      expected: 'an order of the operations that gives every response',
      seen: impossible(inWords(stuck), order.map(inWords)),
      ...(checked.hasKeys && { shown: impossible(plain(stuck), order.map(plain)) }),
      title: impossible(plain(stuck), order.length > TITLED_MAX ? ['...', ...latest] : latest),
      evidence: checked.evidence,
    };
    return { violation };
  }

  #judgeTransactions(name: string): Judgement {
    const { result, hasCompared, invocationOf, evidence } = checkTransactionHistory(
      name,
      this.#invocations,
      {
        consistency: this.#consistency,
        stepsMax: STEPS_MAX,
        initial: null,
      },
      this.#model,
    );
    const [worst] = result.anomalies;
    if (worst === undefined) return withoutViolation(result.verdict, hasCompared);
    const transactions = worst.transactions.map((index, at) => `T${at + 1} is ${inWords(invocationOf(index))}`);
    const violation = {
      check: this.check,
      finding: worst.name,
      expected: `transactions without the anomalies that ${this.#consistency} forbids`,
      seen: [`${anomalyTitle(worst)}.`, ...anomalySentences(worst), `${transactions.join('; ')}.`].join(' '),
      evidence,
    };
    return { violation };
  }
}

const withoutViolation = (verdict: string, hasCompared: boolean): Judgement =>
  verdict === 'unknown' ? { violation: 'unknown' } : { whyUndecided: hasCompared ? undefined : ONLY_UPDATES };

const impossible = (stuck: string, order: readonly string[]): string =>
  `${stuck} is impossible ${order.length === 0 ? 'at the beginning' : `after ${order.join(', ')}`}`;

const inWords = (invocation: Invocation): string => `${invocation.call.process}: ${invocationText(invocation)}`;

function inWordsWithKey(invocation: Invocation): string {
  const { call, answer } = invocation;
  const text = keyedOperationText(call.f, call.value, answer?.value);
  return text === undefined ? inWords(invocation) : `${call.process}: ${text}${answer === undefined ? ' without a response' : ''}`;
}
