/** Checks histories against the models for them. */
import { checkLinearizability, isLinearizable } from '../linearizability/checker.js';
import type { HistoryOperation, SequentialModel } from '../linearizability/sequential-model.js';
import { type Json, valueText } from '../linearizability/value-text.js';
import { WEAK_MODELS, type WeakModelName, type WeakResult } from '../weak/check-weak.js';
import { firstValues } from './first-values.js';
import { type Checked, type HistoryEvent, type Invocation, invocationText, misread } from './history.js';
import { historyEvidence } from './history-evidence.js';
import { hasIndependentKeys, keyOf, refusePartialKeys, withKeyInResponse, withoutKey } from './independent-keys.js';
import { keyNames } from './key-names.js';
import { hasTransactions } from './transaction-history.js';
import { type Complaint, type HistoryModel, noResult, OBJECTS } from './model-functions.js';
import { UsageError } from '../../core/usage-error.js';

/** An operation that returned has no output if its answer only says that it was done. */
interface ModelOperation<Input> extends HistoryOperation<Input, Json> {
  readonly part: string;
  readonly invocation: Invocation;
}

/** The checker returns the operations that it was given. */
const invocationOf = (operation: HistoryOperation<unknown, unknown>): Invocation => (operation as ModelOperation<unknown>).invocation;

const checks = {
  register: checkWith(OBJECTS.register),
  cas: checkWith(OBJECTS.cas),
  kv: checkWith(OBJECTS.kv),
  'list-append': checkWith(OBJECTS['list-append']),
  set: checkWith(OBJECTS.set),
  ledger: checkWith(OBJECTS.ledger),
  agent: checkWith(OBJECTS.agent),
  counter: checkWith(OBJECTS.counter),
  mutex: checkWith(OBJECTS.mutex),
  'fifo-queue': checkWith(OBJECTS['fifo-queue']),
  'unordered-queue': checkWith(OBJECTS['unordered-queue']),
} as const;

/** What Jepsen calls these models and its workloads for them. */
const JEPSEN_NAMES = {
  'cas-register': 'cas',
  bank: 'ledger',
  'set-full': 'set',
  queue: 'unordered-queue',
  'total-queue': 'unordered-queue',
  'rw-register': 'register',
  'multi-register': 'register',
  'long-fork': 'register',
} as const;

type ModelName = keyof typeof checks;
export type HistoryModelName = ModelName | keyof typeof JEPSEN_NAMES | WeakModelName;
export const HISTORY_MODELS = [
  ...new Set([...Object.keys(checks), ...Object.keys(JEPSEN_NAMES), ...WEAK_MODELS]),
] as readonly HistoryModelName[];

/** Models whose histories may also have transactions. */
const TRANSACTIONAL: readonly HistoryModelName[] = ['list-append', 'register', 'rw-register', 'multi-register', 'long-fork'];

/** Whether `checkTransactionHistory` is the right check for a history of this model. */
export const areTransactions = (model: HistoryModelName, invocations: readonly Invocation[]): boolean =>
  TRANSACTIONAL.includes(model) && hasTransactions(invocations);

export interface HistoryBounds {
  readonly stepsMax: number;
  /** The value before the first operation, of each key; that of the model when absent. */
  readonly initial?: Json;
  /** Whether values have an independent key in front. The invocations show it when absent. */
  readonly isIndependent?: boolean;
  /** Whether it was read from files. In those of Jepsen, the response to an update repeats its input. */
  readonly isFromFile?: boolean;
}

/** A history whose keys are divided into shares. */
export interface DividedHistory {
  readonly isIndependent: boolean;
  /** None is empty. One has everything if an operation concerns several keys. */
  readonly shares: readonly (readonly Invocation[])[];
}

/** Throws UsageError when the model does not have an operation, or a value has the wrong type. */
export function checkHistory(
  model: HistoryModelName,
  file: string,
  invocations: readonly Invocation[],
  bounds: number | HistoryBounds,
): Checked {
  return checks[nameOf(model)].check(file, invocations, typeof bounds === 'number' ? { stepsMax: bounds } : bounds);
}

/** Divides the keys of a history into shares with about as many operations each. Throws as `checkHistory`. */
export const divideHistory = (model: HistoryModelName, file: string, invocations: readonly Invocation[], shares: number): DividedHistory =>
  checks[nameOf(model)].divide(file, invocations, shares);

/** `set-full` and `total-queue` are weak models that pass every linearizable history. */
export const passesIfLinearizable = (model: WeakModelName): boolean => model in JEPSEN_NAMES;

/** Whether such a model still needs the search for an order. Of all violations, only values that stay in a queue can have one. */
export const mayBeLinearizable = (model: WeakModelName, { violations, allowed }: WeakResult): boolean =>
  passesIfLinearizable(model) &&
  violations.every(({ kind }) => kind === 'lost' && model === 'total-queue') &&
  allowed.every(({ kind }) => kind !== 'stale' && kind !== 'duplicated');

function nameOf(model: HistoryModelName): ModelName {
  if (model in JEPSEN_NAMES) return JEPSEN_NAMES[model as keyof typeof JEPSEN_NAMES];
  if (model in checks) return model as ModelName;
  throw new RangeError(`${model} is no model of linearizability; check it with checkWeak`);
}

/** Steps within which a history of this length is decided, unless it is a hard one. */
export const ordinarySteps = (operations: number): number => 100_000 + 16 * operations;

function checkWith<State, Input>(object: HistoryModel<State, Input>) {
  const model: SequentialModel<State, Input, Json> = {
    ...object.model,
    agrees: (specified, seen: Json | undefined) => seen === undefined || object.model.agrees(specified, seen),
  };
  const startingAt = (initial: Json | undefined): typeof model =>
    initial === undefined ? model : { ...model, initial: () => initialOf(object, initial) };
  const areIndependent = (file: string, invocations: readonly Invocation[]): boolean => {
    // A model with keys finds one in each entry, as a field or in a pair.
    if (object.isKeyed === true) return false;
    refusePartialKeys(file, invocations, object.withOwnKey);
    return hasIndependentKeys(invocations);
  };
  const divide = (file: string, invocations: readonly Invocation[], count: number): DividedHistory => {
    const isIndependent = areIndependent(file, invocations);
    // What the results of updates mean is decided for the whole history.
    if (object.redo !== undefined && interpretations(object, operationsOf(object, file, invocations, isIndependent), true).length > 1)
      return { isIndependent, shares: [invocations] };
    const parts = new Map<string, Invocation[]>();
    for (const invocation of invocations) {
      const names = new Set(operationsOf(object, file, [invocation], isIndependent).map(({ part }) => part));
      const [name] = names;
      if (names.size > 1) return { isIndependent, shares: [invocations] };
      if (name === undefined) continue;
      const own = parts.get(name);
      if (own === undefined) parts.set(name, [invocation]);
      else own.push(invocation);
    }
    // The largest first, each to the smallest share.
    const shares: Invocation[][] = Array.from({ length: Math.min(count, parts.size) }, () => []);
    for (const own of [...parts.values()].sort((a, b) => b.length - a.length)) {
      const smallest = shares.reduce((least, share) => (share.length < least.length ? share : least));
      for (const invocation of own) smallest.push(invocation);
    }
    for (const share of shares) share.sort((a, b) => a.callAt - b.callAt);
    return { isIndependent, shares };
  };
  const check = (file: string, invocations: readonly Invocation[], bounds: HistoryBounds): Checked => {
    const { stepsMax, initial, isIndependent = areIndependent(file, invocations) } = bounds;
    const [usual, other] = interpretations(object, operationsOf(object, file, invocations, isIndependent), bounds.isFromFile === true);
    let history = usual;
    let result = checkLinearizability(history, startingAt(initial), { stepsMax });
    if (other !== undefined && result.verdict === 'no') {
      const second = checkLinearizability(other, startingAt(initial), { stepsMax });
      if (second.verdict !== 'no' || second.prefix.length > result.prefix.length) [history, result] = [other, second];
    }
    const operations = invocations.reduce((count, { answer }) => (answer?.type === 'fail' ? count : count + 1), 0);
    const hasCompared = history.some(
      ({ output, invocation }) => output !== undefined && object.functions[invocation.call.f]?.output !== noResult,
    );
    const checked = { result, operations, hasCompared, hasKeys: isIndependent || object.isKeyed === true, invocationOf };
    if (result.verdict !== 'no') return checked;
    const { part: failing } = result;
    const own = history.filter(({ part }) => part === failing);
    // Most guesses fail in the same part.
    const isValidFrom = (value: Json): boolean =>
      [own, history].every((some) => isLinearizable(some, startingAt(value), Math.min(stepsMax, ordinarySteps(some.length))));
    const observations = own.map((operation) => ({ operation, seen: stateSeen(object, operation, isIndependent) }));
    const validInitial = initial === undefined ? firstValues(object, observations).find(isValidFrom) : undefined;
    return {
      ...checked,
      evidence: historyEvidence(result, own, (operation) => shortText(invocationOf(operation))),
      ...(validInitial === undefined ? {} : { validInitial }),
    };
  };
  return { check, divide };
}

const ACKNOWLEDGEMENTS: readonly (readonly unknown[])[] = [[1], [200, 201, 202, 204]];

type Operations<Input> = readonly ModelOperation<Input>[];

/**
 * The history for each meaning that the results of its updates can have: all are new states, or all are old ones. Results that all repeat their
 * inputs, or are all HTTP statuses or a row count of 1, are only acknowledgements, except in a simulation without reads, which would
 * then check nothing.
 */
function interpretations<State, Input>(
  { model, redo }: HistoryModel<State, Input>,
  history: Operations<Input>,
  isFromFile: boolean,
): readonly [usual: Operations<Input>, other?: Operations<Input>] {
  if (redo === undefined) return [history];
  const isRead = ({ input }: ModelOperation<Input>): boolean => model.isRead?.(input) === true;
  const withResults = (change: (output: Json, input: Input) => Json | undefined): Operations<Input> =>
    history.map((one) => (isRead(one) || one.output === undefined ? one : { ...one, output: change(one.output, one.input) }));
  const updates = history.filter((one) => !isRead(one) && one.output !== undefined);
  const onlyAcknowledge =
    updates.every(({ invocation }) => repeatsInput(invocation)) ||
    ACKNOWLEDGEMENTS.some((results) => updates.every(({ output }) => results.includes(output)));
  return onlyAcknowledge && (isFromFile || history.some(isRead)) ? [withResults(() => undefined)] : [history, withResults(redo)];
}

/** A response may leave out the key of its call. */
const repeatsInput = ({ call, answer = call }: Invocation): boolean => withoutKey(call).event.value === withoutKey(answer).event.value;

function initialOf<State, Input>({ model, initialOf: read }: HistoryModel<State, Input>, initial: Json): State {
  if (read === undefined) throw new UsageError(`--initial does not work with the model ${model.name}, which has only one first state`);
  return read(initial, (expected) => new UsageError(`--initial '${valueText(initial)}' is not valid; this model needs ${expected}`));
}

/** The whole state that a successful operation found; null if it does not show one. */
function stateSeen<State, Input>(
  { isKeyed, reads = [], expectedBy }: HistoryModel<State, Input>,
  { input, invocation: { call, answer } }: ModelOperation<Input>,
  isIndependent: boolean,
): Json {
  if (answer?.type !== 'ok') return null;
  if (!reads.includes(call.f)) return expectedBy?.(input) ?? null;
  return (isKeyed === true || isIndependent ? withoutKey(answer).event : answer).value;
}

/** Invocations as operations of the model: nearly always one each, and none for a failed one. */
function operationsOf<State, Input>(
  { model, functions, isKeyed = false, reads = [], withOwnKey = [] }: HistoryModel<State, Input>,
  file: string,
  invocations: readonly Invocation[],
  isIndependent: boolean,
): readonly ModelOperation<Input>[] {
  const byName = new Map(Object.entries(functions));
  const operations: ModelOperation<Input>[] = [];
  const keyName = isKeyed || isIndependent ? keyNames(invocations.map(({ call }) => keyOf(call))) : undefined;
  const add = (invocation: Invocation, input: Input, output: Json | undefined): void => {
    const { call, callAt, answer, answerAt } = invocation;
    const end = answer?.type === 'ok' ? answerAt : undefined;
    const part = keyName === undefined ? model.part(input) : keyName(keyOf(call));
    operations.push({ client: call.process, input, call: callAt, end, output, part, invocation });
  };
  invocations.forEach((recorded) => {
    const invocation = withKeyInResponse(recorded);
    const { call, answer } = invocation;
    const known = byName.get(call.f);
    if (known === undefined) {
      throw misread(
        call.file ?? file,
        call.line,
        `field f: this model has no operation ${call.f}; it has ${Object.keys(functions).join(', ')}; choose another model with --model${call.f === 'txn' ? ': transactions need list-append or rw-register' : ''}`,
      );
    }
    if (answer?.type === 'fail') return;
    const { key, event: asked } = isIndependent ? withoutKey(call) : { key: '', event: call };
    const success = answer?.type === 'ok' ? (isIndependent ? responseFor(key, answer, file) : answer) : undefined;
    const readsKey = (isKeyed ? reads : withOwnKey).includes(call.f);
    if (success !== undefined && readsKey && !isIndependent) responseFor(withoutKey(call).key, success, file);
    if (success !== undefined && known.inputs !== undefined) {
      for (const input of known.inputs(success, complaint(file, success))) add(invocation, input, true);
    } else {
      add(
        invocation,
        known.input(asked, complaint(file, asked), success),
        success && known.output?.(success, complaint(file, success), asked),
      );
    }
  });
  return operations;
}

/** The response without its key. Throws UsageError if it has another key than its call. */
function responseFor(key: string, response: HistoryEvent, file: string): HistoryEvent {
  const { key: own, event } = withoutKey(response);
  if (own === '' || key === '' || own === key) return event;
  if (response.fields['key'] !== undefined)
    throw misread(response.file ?? file, response.line, `field key is ${own}; it must be the key of its call, ${key}`);
  throw complaint(file, response)('value', `a pair that begins with the key of its call, ${key}`);
}

/** An answer that only repeats the value of the call says nothing more. */
const shortText = ({ answer, ...invocation }: Invocation): string => {
  const repeats = answer !== undefined && valueText(answer.value) === valueText(invocation.call.value);
  return invocationText({ ...invocation, answer: repeats ? { ...answer, value: null } : answer });
};

const complaint =
  (file: string, { line, f, value, file: own = file }: HistoryEvent): Complaint =>
  (field, expected) =>
    misread(own, line, `field ${field} of ${f} is ${valueText(value).slice(0, 60)}; it must be ${expected}`);
