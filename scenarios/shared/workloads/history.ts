/**
 * The history of a client: an event when an operation begins and one when it ends. The invariants that concern users are checked on it.
 * The names in the events (`op.invoke`, `op.ok`, `op.fail`, `op.info`) follow Jepsen's histories.
 */
import type { Micros, Platform, TraceValue } from '../../../src/core/ports.js';
import type { OperationEvent } from '../../../src/kelpie/events/kelpie-events.js';
import type { AnswerCheck } from './answer-checks.js';

/** The result of an operation. `error`: it has no effect and never will. `unknown`: it may have taken effect, or may do so later. */
export type Outcome<T> =
  /** `differs`: the result of another copy of the same request, if it got another one. */
  | { readonly kind: 'ok'; readonly result: T; readonly differs?: T }
  | { readonly kind: 'error' | 'unknown'; readonly error: { readonly code: string; readonly message?: string } };

/** What the history says about an operation. */
export interface HistoryEntry<T> {
  /** Name of the operation, unique in the run. */
  readonly op: string;
  readonly kind: string;
  readonly args: TraceValue;
  /** The actors or servers that store the operation's name when it succeeds, in the order in which they store it. */
  readonly writes?: readonly string[];
  /** Error codes that are a correct answer to this operation, such as for an overdraft. None when left out. */
  readonly refusals?: readonly string[];
  /** What the answer may be, as far as the request alone says it. Models of the history judge the rest. */
  readonly answer: AnswerCheck;
  /** The names of all operations that the answer shows as stored in `target`. */
  shows?(result: T): { readonly target: string; readonly marks: readonly string[]; readonly inOrder?: true };
}

/** Deadline of one attempt at an operation that must succeed in the end: longer than a healed system needs to serve every actor again. */
export const LONG_DEADLINE_MICROS: Micros = 60_000_000;

/** Correct answers to a migration: the actor is not active, or it is on the target already. */
export const MIGRATION_REFUSALS: readonly string[] = ['not-found', 'invalid-argument'];

export class History {
  readonly #platform: Platform;
  readonly #series: string;
  #names = 0;

  /** @param series prefix for the names of operations. Two histories of one client need different ones. */
  constructor(platform: Platform, series = '') {
    this.#platform = platform;
    this.#series = series;
  }

  /** A new name for an operation that is not part of the case. */
  nextName(): string {
    this.#names += 1;
    return `${this.#platform.node}-${this.#series}${this.#names}`;
  }

  /** Performs the operation and records its begin and its end. Returns the result, or undefined unless it succeeded. */
  async record<T extends TraceValue>(
    { op, kind, args, writes = [], refusals, answer, shows }: HistoryEntry<T>,
    perform: () => Promise<Outcome<T>>,
  ): Promise<T | undefined> {
    const client = this.#platform.node;
    this.#emit({ type: 'op.invoke', op, client, kind, args, writes, ...(refusals === undefined ? {} : { refusals }) });
    const outcome = await perform();
    if (outcome.kind !== 'ok') {
      this.#emit({ type: outcome.kind === 'error' ? 'op.fail' : 'op.info', op, code: outcome.error.code }, outcome.error.message);
      return undefined;
    }
    const { result, differs } = outcome;
    const flaw = differs === undefined ? answer(result) : `a copy of the request was answered with ${JSON.stringify(differs)}`;
    // Such an answer may lack what `shows` reads.
    if (flaw !== undefined) this.#emit({ type: 'op.ok', op, result, flaw });
    else this.#emit({ type: 'op.ok', op, result, ...(shows === undefined ? {} : { shows: shows(result) }) });
    return result;
  }

  /** Repeats an operation until it succeeds. Each attempt is an operation with a name of its own. */
  async recordUntilSuccess<T extends TraceValue>(
    entry: (op: string) => HistoryEntry<T>,
    perform: (op: string) => Promise<Outcome<T>>,
  ): Promise<T> {
    for (;;) {
      const op = this.nextName();
      const result = await this.record(entry(op), () => perform(op));
      if (result !== undefined) return result;
    }
  }

  #emit(event: OperationEvent, error?: string): void {
    this.#platform.tracer.emit(event, error);
  }
}

/**
 * The outcome of a request that was sent several times: a success if any copy succeeded, an error only if no copy can still take effect.
 * All copies that succeed must get the same answer. Throws RangeError for an empty list.
 */
export function combineOutcomes<T>(outcomes: readonly Outcome<T>[]): Outcome<T> {
  const [first] = outcomes;
  if (first === undefined) throw new RangeError('cannot combine the outcomes of a request that was never sent');
  const [ok, ...others] = outcomes.filter((outcome) => outcome.kind === 'ok');
  if (ok === undefined) return outcomes.find(({ kind }) => kind === 'unknown') ?? first;
  const other = others.find(({ result }) => JSON.stringify(result) !== JSON.stringify(ok.result));
  return other === undefined ? ok : { ...ok, differs: other.result };
}
