/**
 * Checks the answers of actors against a sequential model: there must be an order of all calls of an actor, each between its call and its answer,
 * in which the model gives the same answers.
 */
import { type Checker, type Invariant, type ViolationDetails, violationAt } from '../../src/core/invariant.js';
import { historyEvidence } from '../../src/checkers/histories/history-evidence.js';
import { checkLinearizability } from '../../src/checkers/linearizability/checker.js';
import type { HistoryOperation, SequentialModel } from '../../src/checkers/linearizability/sequential-model.js';
import type { CallableActor } from '../../src/kelpie/calls/actor-proxy.js';
import { isRetriable, KELPIE_ERROR_CODES } from '../../src/kelpie/values/errors.js';
import type { Caveat } from '../../src/core/run.js';
import type { Json } from '../../src/kelpie/values/json.js';
import type { OperationEvent } from '../../src/kelpie/events/kelpie-events.js';
import type { TraceValue } from '../../src/core/ports.js';
import { canonical, type TraceEvent, type WorldEvent } from '../../src/core/trace.js';
import { answerText, asJson, type CallArguments, callText, type CodeEvent, shortJson } from './call-events.js';
import { checkOptions, checkShape, type OptionNames } from '../../src/core/options.js';
import { UsageError } from '../../src/core/usage-error.js';

/** The state after an operation, and its result. Without the field `answer` any result passes; `answer: undefined` expects none. */
export interface ModelStep<State> {
  readonly state: State;
  readonly answer?: unknown;
  /** The actor must reject this call. The state then stays as it was. */
  readonly rejects?: boolean;
}

/** The argument that an operation of an actor gets. */
type ArgumentOf<Operation> = Operation extends (ctx: never, ...argument: infer Argument) => unknown ? Argument[0] : never;

export interface ActorModelOptions<Type extends CallableActor, State> {
  /** The state of an actor that no call has changed. Plain JSON, as all states of the model. */
  readonly initial: (id: string) => State;
  /** What each operation does. It must return a new state instead of changing the given one. Calls of operations that are left out are ignored. */
  readonly operations: {
    readonly [Name in keyof Type['operations']]?: (state: State, argument: ArgumentOf<Type['operations'][Name]>) => ModelStep<State>;
  };
  /** Fails a run in which the actor rejects a client's call although the model's step has no `rejects: true`. With false, the model ignores rejected calls. */
  readonly checkRejections?: boolean;
}

const OPTIONS: OptionNames<ActorModelOptions<CallableActor, unknown>> = { initial: true, operations: true, checkRejections: true };

export interface ActorModel {
  readonly namespace: string;
  readonly invariant: Invariant;
}

type Step = (state: Json, argument: Json | undefined) => ModelStep<Json>;

const REJECTED = Symbol('rejected');
/** Undefined: any result. */
type Output = TraceValue | typeof REJECTED | undefined;

/** The codes with which an actor rejects a call. The others come from the cluster, and say nothing about the actor's state. */
const REJECTIONS: readonly string[] = KELPIE_ERROR_CODES.filter(
  (code) => !isRetriable(code) && !['reentrant', 'too-large', 'corrupted'].includes(code),
);
/** Fewer calls of one operation are often all rejected by chance. */
const REJECTIONS_MIN = 3;

/** Placements tried in one run. Longer searches say nothing. */
const STEPS_MAX = 200_000;
/** Calls that explain the state of the model: the last ones that changed it. */
const SHOWN_MAX = 3;

/**
 * A model of what clients see of an actor. It knows calls only: state that an actor changes in hooks such as `onActivate` must not show in
 * the results that it describes.
 * @example
 * const model = actorModel(Counter, { initial: () => 0, operations: { add: (count) => ({ state: count + 1, answer: count + 1 }) } });
 */
export const actorModel = <Type extends CallableActor, State>(type: Type, options: ActorModelOptions<Type, State>): ActorModel => {
  checkShape('actorModel', options, OPTIONS);
  checkOptions('actorModel', options, OPTIONS);
  const { namespace } = type;
  const { initial, operations, checkRejections = true } = options;
  // A plain `ActorType` does not list its operations.
  const { operations: known = operations } = type as Partial<CallableActor>;
  const unknown = Object.keys(operations).find((name) => !Object.hasOwn(known, name));
  if (unknown !== undefined)
    throw new UsageError(`the model of ${namespace} has the operation ${unknown}, but the actor has only ${Object.keys(known).join(', ')}`);
  const steps = new Map<string, Step>(Object.entries(operations));
  const model: SequentialModel<Json, CallArguments, Output> = {
    name: namespace,
    initial: (actor) => frozen(initial(actor.slice(namespace.length + 1)) as Json),
    apply(state, { operation, argument }) {
      // Only calls of known operations are in the history.
      const step = (steps.get(operation) as Step)(state, argument ?? undefined);
      if (!isStep(step)) {
        throw new UsageError(
          `${operation} in the model of ${namespace} must return { state, answer }, { state, rejects } or { state }, not ${shortJson(asJson(step))}`,
        );
      }
      if (step.rejects === true) return { state, output: REJECTED };
      return { state: frozen(step.state), output: 'answer' in step ? asJson(step.answer) : undefined };
    },
    agrees(specified, seen) {
      if (specified === REJECTED || seen === REJECTED) return specified === seen;
      return specified === undefined || canonical(specified) === canonical(seen);
    },
    fingerprint: canonical,
    text: (state) => shortJson(state),
    part: ({ actor }) => actor,
  };
  const made: ActorModel = {
    namespace,
    invariant: {
      id: `model-of-${namespace}`,
      statement: `The responses of ${namespace} actors are those of their model, in some order of the calls`,
      kind: 'always',
      eventTypes: ['phase', 'crash', 'op.invoke', 'op.ok', 'op.fail', 'op.info', 'code.call', 'code.result'],
      start: () =>
        new ModelChecker(model, ({ actor, operation }) => actor.startsWith(`${namespace}:`) && steps.has(operation), checkRejections),
    },
  };
  return made;
};

/** With `answer` under another name, every result would pass. */
const isStep = (step: unknown): boolean =>
  typeof step === 'object' &&
  step !== null &&
  Reflect.get(step, 'state') !== undefined &&
  ('answer' in step || Object.keys(step).every((key) => key === 'state' || key === 'rejects'));

/** A model that changed the state it was given would give wrong verdicts. */
function frozen(value: Json): Json {
  if (typeof value === 'object' && value !== null && !Object.isFrozen(value)) Object.values(Object.freeze(value)).forEach(frozen);
  return value;
}

interface ModelOperation extends HistoryOperation<CallArguments, Output> {
  readonly event: TraceEvent;
}

/** A call, as its events tell. */
interface SeenCall {
  readonly client: string;
  readonly input: CallArguments;
  readonly begin: TraceEvent;
  end?: { readonly event: TraceEvent; readonly result: Output };
  /** It had no effect and never will. */
  refused?: true;
  /** The code that made it ran again, and could get another answer. */
  repeated?: true;
}

class ModelChecker implements Checker {
  readonly #model: SequentialModel<Json, CallArguments, Output>;
  readonly #isModelled: (call: CallArguments) => boolean;
  readonly #checksRejections: boolean;
  readonly #calls = new Map<string, SeenCall>();
  #isUnknown = false;

  constructor(
    model: SequentialModel<Json, CallArguments, Output>,
    isModelled: (call: CallArguments) => boolean,
    checksRejections: boolean,
  ) {
    this.#model = model;
    this.#isModelled = isModelled;
    this.#checksRejections = checksRejections;
  }

  observe(event: TraceEvent): ViolationDetails | undefined {
    const body = event.body as OperationEvent | CodeEvent | WorldEvent;
    switch (body.type) {
      // Before the check of the user, which may fail for the same reason and says less about it.
      case 'phase':
        return body.phase === 'verify' ? this.#judge() : undefined;
      // A client that has died of a rejection ends the run with the actor's error, which says more.
      case 'crash':
        for (const call of this.#calls.values()) if (call.client === event.node && call.end?.result === REJECTED) call.refused = true;
        return undefined;
      case 'op.invoke':
        if (isCall(body.args)) this.#begin(body.op, { client: body.client, input: body.args, begin: event });
        return undefined;
      case 'code.call':
        this.#begin(body.call ?? `event ${event.index}`, { client: body.by, input: body, begin: event });
        return undefined;
      case 'op.ok':
        this.#end(body.op, event, body.result);
        return undefined;
      case 'code.result':
        this.#end(body.call, event, body.result);
        return undefined;
      case 'op.fail': {
        const call = this.#calls.get(body.op);
        // A call that its client could not send has never reached the actor.
        const isRejection = REJECTIONS.includes(body.code) && body.isUnsent !== true;
        if (isRejection) this.#end(body.op, event, REJECTED);
        if (call !== undefined && !(isRejection && this.#checksRejections)) call.refused = true;
        return undefined;
      }
      default:
        return undefined;
    }
  }

  finish(): ViolationDetails | 'unknown' | undefined {
    return this.#judge() ?? (this.#isUnknown ? 'unknown' : undefined);
  }

  /** Names the operations that the model has never judged, because the actor rejected all their calls. */
  caveats(): readonly Caveat[] {
    if (this.#checksRejections) return [];
    const { name } = this.#model;
    const ended = [...this.#calls.values()].filter(({ end }) => end !== undefined);
    const isRejected = ({ end }: SeenCall): boolean => end?.result === REJECTED;
    const callsMin = ended.every(isRejected) ? 1 : REJECTIONS_MIN;
    const isUnjudged = (operation: string): boolean => {
      const calls = ended.filter(({ input }) => input.operation === operation);
      return calls.length >= callsMin && calls.every(isRejected);
    };
    return [...new Set(ended.map(({ input }) => input.operation))].filter(isUnjudged).map((operation) => ({
      id: `only-rejected/${name}/${operation}`,
      text: `The model of ${name} checked no call of ${operation}, because the actor rejected them all. If that is right, return { state, rejects: true } for such calls, and remove checkRejections: false.`,
    }));
  }

  whyIdle(): string | undefined {
    if ([...this.#calls.values()].some(({ end, refused }) => end !== undefined && refused !== true)) return undefined;
    return `The model of ${this.#model.name} judged no call, because none of its operations got a response. Call them in 'operations'.`;
  }

  #judge(): ViolationDetails | undefined {
    const history = [...this.#calls.values()].flatMap(({ client, input, begin, end, refused, repeated }): readonly ModelOperation[] => {
      if (refused === true) return [];
      const isKnown = end !== undefined && repeated !== true;
      return [
        {
          client,
          input,
          call: begin.index,
          end: isKnown ? end.event.index : undefined,
          output: isKnown ? end.result : undefined,
          event: begin,
        },
      ];
    });
    const result = checkLinearizability(history, this.#model, { stepsMax: STEPS_MAX });
    this.#isUnknown = result.verdict === 'unknown';
    if (result.verdict !== 'no') return undefined;
    const eventOf = (operation: HistoryOperation<CallArguments, unknown>): TraceEvent => (operation as ModelOperation).event;
    const { part, prefix, stuck } = result;
    const { state, changes } = this.#replay(part, prefix);
    const answer = this.#model.apply(state, stuck.input).output ?? null;
    const remedy = stuck.output === REJECTED ? '. If the actor is right, return { state, rejects: true } for such calls' : '';
    return {
      ...violationAt(
        this.#endOf(stuck) ?? eventOf(stuck),
        `an order of the calls of ${part} that explains every response${remedy}`,
        `${inWords(stuck)}, but the model ${answer === REJECTED ? 'rejects the call' : `returns ${answerText(answer)}`}`,
        undefined,
        changes.slice(-SHOWN_MAX).map((operation) => eventOf(operation).index),
      ),
      history: historyEvidence(
        result,
        history.filter(({ input }) => input.actor === result.part),
        inWords,
      ),
    };
  }

  #begin(id: string, call: SeenCall): void {
    if (!this.#isModelled(call.input)) return;
    const known = this.#calls.get(id);
    if (known === undefined) this.#calls.set(id, call);
    else known.repeated = true;
  }

  #end(id: string, event: TraceEvent, result: Output): void {
    const call = this.#calls.get(id);
    if (call !== undefined) call.end ??= { event, result };
  }

  /** The state after these calls, and those that changed it. */
  #replay<Operation extends HistoryOperation<CallArguments, unknown>>(
    part: string,
    operations: readonly Operation[],
  ): { readonly state: Json; readonly changes: readonly Operation[] } {
    let state = this.#model.initial(part);
    const changes = operations.filter(({ input }) => {
      const before = this.#model.fingerprint(state);
      state = this.#model.apply(state, input).state;
      return this.#model.fingerprint(state) !== before;
    });
    return { state, changes };
  }

  #endOf({ call }: HistoryOperation<CallArguments, unknown>): TraceEvent | undefined {
    return [...this.#calls.values()].find(({ begin }) => begin.index === call)?.end?.event;
  }
}

const isCall = (args: TraceValue): args is CallArguments & { readonly [field: string]: TraceValue } =>
  typeof args === 'object' && args !== null && 'actor' in args && 'operation' in args && 'argument' in args;

const outputText = (output: Output): string => (output === REJECTED ? 'a rejection' : answerText(output ?? null));

const inWords = ({ client, input, end, output }: HistoryOperation<CallArguments, Output>): string =>
  `${client} gets ${end === undefined ? 'no response' : outputText(output)} for ${callText(input)}`;
