/** Checks histories of clients for linearizability and puts a violation into words. */
import { type Count, type ViolationDetails, violationAt } from '../../../src/core/invariant.js';
import { type ClientOperation, endOf } from '../../shared/client-history.js';
import { historyEvidence } from '../../../src/checkers/histories/history-evidence.js';
import { checkLinearizability, type Linearizability } from '../../../src/checkers/linearizability/checker.js';
import type { HistoryOperation, SequentialModel } from '../../../src/checkers/linearizability/sequential-model.js';

/** One effect of a client's operation on one object; an operation may have several. */
export interface ClientEffect<Input, Output> {
  readonly by: ClientOperation;
  /** The step of the operation, where it has several on different objects. */
  readonly step?: string;
  readonly input: Input;
  /** What the client saw of it. Undefined without a response. */
  readonly output: Output | undefined;
  /** The earliest position at which it may have taken effect, if that is not its invocation. */
  readonly call?: number;
}

/** Bound on search steps per run. */
const STEPS_MAX = 100_000;
/** Operations shown from the end of the longest order. */
const TAIL_SHOWN = 6;
const RESULT_CHARACTERS_MAX = 160;
/** The latest operations of the order are witnesses. */
const WITNESSES = 3;

interface Entry<Input, Output> extends HistoryOperation<Input, Output> {
  readonly effect: ClientEffect<Input, Output>;
}

/** Checks several kinds of objects under one shared bound on search steps. */
export class SearchBudget {
  #left = STEPS_MAX;

  constructor(private readonly count: Count) {}

  /**
   * Reports the first object whose effects are not linearizable, or 'unknown' if the bound is reached first.
   *
   * @param what the kind of object, for messages
   */
  judge<State, Input, Output>(
    effects: readonly ClientEffect<Input, Output>[],
    model: SequentialModel<State, Input, Output>,
    what: string,
  ): ViolationDetails | 'unknown' | undefined {
    const history = effects.map((effect): Entry<Input, Output> => {
      const { by, input, output } = effect;
      return {
        client: by.invocation.client,
        input,
        call: effect.call ?? by.call,
        end: output === undefined ? undefined : endOf(by),
        output,
        effect,
      };
    });
    this.count.comparisons += effects.filter(({ output }) => output !== undefined).length;
    const result = checkLinearizability(history, model, { stepsMax: this.#left });
    this.#left = Math.max(0, this.#left - result.steps);
    if (result.verdict === 'yes') return undefined;
    if (result.verdict === 'unknown') return 'unknown';
    const own = history.filter(({ input }) => model.part(input) === result.part);
    return { ...violationOf(result, what), history: historyEvidence(result, own, ({ effect }) => shortText(effect)) };
  }
}

function violationOf<Input, Output>(
  { part, prefix, stuck, states }: Extract<Linearizability<Input, Output>, { readonly verdict: 'no' }>,
  what: string,
): ViolationDetails {
  // The checker returns the entries that it was given.
  const effectOf = (operation: HistoryOperation<Input, Output>): ClientEffect<Input, Output> => (operation as Entry<Input, Output>).effect;
  const { by } = effectOf(stuck);
  if (by.responseEvent === undefined) throw new Error(`the checker says that ${by.invocation.op} returned, but it has no response`);
  const tail = prefix.slice(-TAIL_SHOWN).map((operation) => textOf(effectOf(operation)));
  const earlier = prefix.length - tail.length;
  const order = `${earlier === 0 ? '' : `${earlier} earlier, then `}${tail.join('; ') || 'no operation'}`;
  return violationAt(
    by.responseEvent,
    `the operations on ${what} ${part} have an order that respects real time and matches every response; the longest order that works: ${order}; ${what} ${part} is then ${states.map(shortened).join(' or ')}`,
    `${textOf(effectOf(stuck))} fits nowhere in this order`,
    undefined,
    prefix.slice(-WITNESSES).map((operation) => effectOf(operation).by.responseEvent?.index),
  );
}

/** `balance c1-3 by c1 (response: 6)`. */
function textOf<Input, Output>({ by, step }: ClientEffect<Input, Output>): string {
  const { kind, op, client } = by.invocation;
  return `${step === undefined ? '' : `${step} of `}${kind} ${op} by ${client} (response: ${responseText(by.response)})`;
}

/** `balance = 6`. */
function shortText<Input, Output>({ by, step }: ClientEffect<Input, Output>): string {
  return `${step === undefined ? '' : `${step} of `}${by.invocation.kind} = ${responseText(by.response)}`;
}

function responseText(response: ClientOperation['response']): string {
  switch (response?.type) {
    case 'op.ok':
      if (response.shows === undefined) return shortened(JSON.stringify(response.result));
      return response.shows.marks.length === 0 ? 'no marks' : `marks ${shortened(response.shows.marks.join(', '))}`;
    case 'op.fail':
      return response.code;
    case 'op.info':
      return `${response.code}, outcome unknown`;
    case undefined:
      return 'none';
  }
}

/** The end of a long text, because the latest changes stand there. */
const shortened = (text: string): string => (text.length <= RESULT_CHARACTERS_MAX ? text : `...${text.slice(-RESULT_CHARACTERS_MAX)}`);
