/** Operations that a simulation records while they run, checked when its function returns. */
import { areTransactions, checkHistory, type HistoryModelName } from '../checkers/histories/history-models.js';
import { anomalySentences, anomalyTitle, checkTransactionHistory } from '../checkers/histories/transaction-history.js';
import type { ConsistencyModel } from '../checkers/transactions/transaction.js';
import { type HistoryEvent, type Invocation, invocationText } from '../checkers/histories/history.js';
import type { HistoryEvidence } from '../core/run.js';
import type { JsonValue, OperationHistory } from './sim.js';

const STEPS_MAX = 5_000_000;
/** Operations shown from the end of the longest valid order. */
const SHOWN_MAX = 6;

export interface HistoryViolation {
  /** What does not hold. */
  readonly check: string;
  readonly expected: string;
  readonly seen: string;
  readonly evidence: HistoryEvidence | undefined;
}

/** An invocation whose answer is still to come. */
type Open = { -readonly [Field in keyof Invocation]: Invocation[Field] };

function copyOf(value: JsonValue): JsonValue {
  if (Array.isArray(value)) return value.map(copyOf);
  if (typeof value !== 'object' || value === null || Object.getPrototypeOf(value) !== Object.prototype) return value;
  return Object.fromEntries(Object.entries(value).map(([key, field]) => [key, copyOf(field)]));
}

export class RecordedHistory implements OperationHistory {
  readonly #model: HistoryModelName;
  readonly #consistency: ConsistencyModel;
  readonly #invocations: Open[] = [];
  #length = 0;

  constructor(model: HistoryModelName, consistency: ConsistencyModel) {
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
      fields: {},
    });
    const call = event('invoke', value);
    const invocation: Open = { call, answer: undefined, callAt: call.line, answerAt: undefined };
    this.#invocations.push(invocation);
    const result = await work();
    // An operation that rejects stays open: it may have taken effect, or still do so.
    invocation.answer = event('ok', result ?? null);
    invocation.answerAt = invocation.answer.line;
    return result;
  }

  /** Every model allows a history without a result. Faults can cause one, and so can a client that never works. */
  get hasResult(): boolean {
    return this.#invocations.some(({ answer }) => answer !== undefined);
  }

  /** What it is checked for. */
  get check(): string {
    return areTransactions(this.#model, this.#invocations) ? this.#consistency : 'linearizability';
  }

  /** Why the operations fit no order; undefined when they fit one, and 'unknown' when the search reached its bound. */
  violation(): HistoryViolation | 'unknown' | undefined {
    const name = `the history of a ${this.#model}`;
    if (areTransactions(this.#model, this.#invocations)) return this.#anomaly(name);
    const checked = checkHistory(this.#model, name, this.#invocations, STEPS_MAX);
    const { result } = checked;
    if (result.verdict !== 'no') return result.verdict === 'unknown' ? 'unknown' : undefined;
    const order = result.prefix.slice(-SHOWN_MAX).map((operation) => inWords(checked.invocationOf(operation)));
    const before = order.length === 0 ? 'at the beginning' : `after ${order.join(', ')}`;
    return {
      check: this.check,
      expected: 'an order of the operations that gives every response',
      seen: `${inWords(checked.invocationOf(result.stuck))} is impossible ${before}`,
      evidence: checked.evidence,
    };
  }

  #anomaly(name: string): HistoryViolation | 'unknown' | undefined {
    const { result, invocationOf, evidence } = checkTransactionHistory(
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
    if (worst === undefined) return result.verdict === 'unknown' ? 'unknown' : undefined;
    const transactions = worst.transactions.map((index, at) => `T${at + 1} is ${inWords(invocationOf(index))}`);
    return {
      check: this.check,
      expected: `transactions without the anomalies that ${this.#consistency} forbids`,
      seen: [`${anomalyTitle(worst)}.`, ...anomalySentences(worst), `${transactions.join('; ')}.`].join(' '),
      evidence,
    };
  }
}

const inWords = (invocation: Invocation): string => `${invocation.call.process}: ${invocationText(invocation)}`;
