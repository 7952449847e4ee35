/** How histories call the operations of each model: reads their inputs and answers from the values of a history. */
import {
  counterModel,
  fifoQueueModel,
  mutexModel,
  type UnorderedInput,
  type UnorderedQueue,
  unorderedQueueModel,
} from '../linearizability/coordination-models.js';
import { agentModel, balancesOf, kvModel, ledgerModel, listAppendModel, registerModel } from '../linearizability/object-models.js';
import { setModel, type SetState, setStateOf } from '../linearizability/set-model.js';
import type { SequentialModel } from '../linearizability/sequential-model.js';
import { type Json, sameValue, valueText } from '../linearizability/value-text.js';
import type { HistoryEvent } from './history.js';
import { withoutKey } from './independent-keys.js';
import { plainName } from './key-names.js';

/** Makes the error for a field with a wrong value. */
export type Complaint = (field: string, expected: string) => Error;

export interface ModelFunction<Input> {
  /** Reads the input of an operation. `answer` is undefined unless the operation succeeded. */
  readonly input: (call: HistoryEvent, wrong: Complaint, answer: HistoryEvent | undefined) => Input;
  /** The result of a successful answer. When absent or undefined, the answer only says that the operation was done. */
  readonly output?: (answer: HistoryEvent, wrong: Complaint, call: HistoryEvent) => Json | undefined;
  /** For one entry of a history that stands for several operations at the same time: the inputs of a successful one. Each returns true. */
  readonly inputs?: (answer: HistoryEvent, wrong: Complaint) => readonly Input[];
}

export interface HistoryModel<State, Input> {
  readonly model: SequentialModel<State, Input, Json>;
  readonly functions: Readonly<Record<string, ModelFunction<Input>>>;
  /** Whether values have a key in front. Histories of other models may have one too, see `independent-keys.ts`. */
  readonly isKeyed?: boolean;
  /** In a model without keys, the functions that still take one. */
  readonly withOwnKey?: readonly string[];
  /** Makes a state of the value that `--initial` gives. */
  readonly initialOf?: (value: Json, wrong: (expected: string) => Error) => State;
  /** Functions whose answer is the whole state. */
  readonly reads?: readonly string[];
  /** The whole state that an operation needs to succeed, or null. */
  readonly expectedBy?: (input: Input) => Json;
  /** What a read would have answered without this change. For changes whose order does not matter. */
  readonly undo?: (answer: Json, input: Input) => Json;
  /** For models whose updates return the new state. Some systems return the old one, and this gives the new one for it. */
  readonly redo?: (old: Json, input: Input) => Json;
}

const whole = ({ value }: HistoryEvent): Json => value;
const always = (result: Json) => (): Json => result;
/** Of an update that always takes effect. */
export const noResult = always(null);
/** A conditional operation returns `false` if its condition did not hold. Jepsen writes `fail` for that, which a simulation cannot. */
const succeeded = ({ value }: HistoryEvent): Json => value !== false;
/** The same where a response may have its key in front. One that repeats its call reports no result, even if the input is `false`. */
const succeededAtKey = (answer: HistoryEvent, _: Complaint, call: HistoryEvent): Json =>
  succeeded(sameValue(answer.value, call.value) ? answer : withoutKey(answer).event);

/** Reads `[key value]`, as Jepsen writes independent keys, or a separate field `key`. */
function keyed({ value, fields }: HistoryEvent, wrong: Complaint): { readonly key: string; readonly value: Json } {
  if (fields['key'] !== undefined) return { key: plainName(fields['key']), value };
  if (Array.isArray(value) && value.length === 2) return { key: plainName(value[0] as Json), value: value[1] as Json };
  throw wrong('value', 'a key and a value, such as ["x", 1], unless the field key names the key');
}

const pair = (value: Json, wrong: Complaint): readonly [Json, Json] => {
  if (Array.isArray(value) && value.length === 2) return [value[0] as Json, value[1] as Json];
  throw wrong('value', 'the expected and the new value, such as [1 2]');
};

const namesOf = ({ value }: HistoryEvent, names: readonly string[], wrong: Complaint): { readonly [name: string]: Json } => {
  if (typeof value === 'object' && value !== null && !Array.isArray(value) && names.every((name) => name in value)) {
    return value as { readonly [name: string]: Json };
  }
  throw wrong('value', `a map with ${names.join(', ')}`);
};

const integerOf = (value: Json | undefined, wrong: Complaint, min = Number.MIN_SAFE_INTEGER): number => {
  if (typeof value === 'number' && Number.isSafeInteger(value) && value >= min) return value;
  throw wrong('value', min === 0 ? 'an integer from 0' : 'an integer up to 2^53');
};

const listOf = (value: Json, wrong: () => Error): readonly Json[] => {
  if (value === null) return [];
  if (Array.isArray(value)) return value as readonly Json[];
  throw wrong();
};

/** Balances by account, as a map or as pairs. The keys of a map are strings, so the accounts `1` and `"1"` are the same. */
const accountsOf = (value: Json, wrong: () => Error): readonly (readonly [string, number])[] => {
  if (typeof value !== 'object' || value === null) throw wrong();
  const isPair = (item: Json): item is readonly [Json, Json] => Array.isArray(item) && item.length === 2;
  const pairs = Array.isArray(value) ? (value as readonly Json[]) : Object.entries(value);
  return pairs.map((item) => {
    if (!isPair(item)) throw wrong();
    return [plainName(item[0]), integerOf(item[1], wrong)];
  });
};

type RegisterFunctions = HistoryModel<Json, Parameters<typeof registerModel.apply>[1]>['functions'];
const reads: RegisterFunctions = {
  read: { input: () => ({ kind: 'read' }), output: whole },
  write: { input: ({ value }) => ({ kind: 'write', value }), output: noResult },
};
const compareAndSet: RegisterFunctions = {
  cas: {
    input({ value }, wrong) {
      const [from, to] = pair(value, wrong);
      return { kind: 'cas', from, to };
    },
    output: succeeded,
  },
};

type KvFunction = ModelFunction<Parameters<typeof kvModel.apply>[1]>;
const get: KvFunction = {
  input: (call, wrong) => ({ kind: 'get', key: keyed(call, wrong).key }),
  output: (answer, wrong) => keyed(answer, wrong).value,
};
const put: KvFunction = { input: (call, wrong) => ({ kind: 'put', ...keyed(call, wrong) }), output: noResult };

const agentFunction = (kind: 'create' | 'update'): ModelFunction<Parameters<typeof agentModel.apply>[1]> => ({
  input(call, wrong) {
    const { key: agent, value: body } = keyed(call, wrong);
    return { kind, agent, body };
  },
  output: succeededAtKey,
});

const expectedBy = ({ from = null }: { readonly kind: string; readonly from?: Json }): Json => from;

const registerParts = { model: registerModel, initialOf: (value: Json): Json => value, reads: ['read'] } as const;
const register: HistoryModel<Json, Parameters<typeof registerModel.apply>[1]> = { ...registerParts, functions: reads };
const cas: typeof register = { ...registerParts, expectedBy, functions: { ...reads, ...compareAndSet } };
const kv: HistoryModel<Json, Parameters<typeof kvModel.apply>[1]> = {
  model: kvModel,
  isKeyed: true,
  initialOf: (value) => value,
  reads: ['get', 'read'],
  expectedBy,
  functions: {
    get,
    read: get,
    put,
    write: put,
    append: {
      input(call, wrong) {
        const { key, value } = keyed(call, wrong);
        if (typeof value !== 'string') throw wrong('value', 'a key and a string to append');
        return { kind: 'append', key, value };
      },
      output: noResult,
    },
    // The answer does not show whether the key existed.
    delete: { input: (call, wrong) => ({ kind: 'delete', key: keyed(call, wrong).key }) },
    cas: {
      input(call, wrong) {
        // Some histories have the key, the expected and the new value in one list.
        const isTriple = Array.isArray(call.value) && call.value.length === 3;
        const { key, value } = keyed(isTriple ? { ...call, value: [call.value[0] as Json, call.value.slice(1)] } : call, wrong);
        const [from, to] = pair(value, wrong);
        return { kind: 'cas', key, from, to };
      },
      output: succeededAtKey,
    },
  },
};
const listAppend: HistoryModel<readonly Json[], Parameters<typeof listAppendModel.apply>[1]> = {
  model: listAppendModel,
  isKeyed: true,
  initialOf: (value, wrong) => listOf(value, () => wrong('a list')),
  reads: ['read'],
  functions: {
    append: { input: (call, wrong) => ({ kind: 'append', ...keyed(call, wrong) }), output: noResult },
    read: {
      input: (call, wrong) => ({ kind: 'read', key: keyed(call, wrong).key }),
      output(answer, wrong) {
        return listOf(keyed(answer, wrong).value, () => wrong('value', 'a key and the list that was read'));
      },
    },
  },
};
const set: HistoryModel<SetState, Parameters<typeof setModel.apply>[1]> = {
  model: setModel,
  initialOf: (value, wrong) => setStateOf(listOf(value, () => wrong('a list of members'))),
  reads: ['read'],
  functions: {
    // The answer does not show whether the set changed.
    add: { input: ({ value }) => ({ kind: 'add', value }) },
    remove: { input: ({ value }) => ({ kind: 'remove', value }) },
    read: {
      input: (_, __, answer) => (Array.isArray(answer?.value) ? { kind: 'read', size: answer.value.length } : { kind: 'read' }),
      output: ({ value }, wrong) => listOf(value, () => wrong('value', 'the members that were read')).map(valueText),
    },
  },
};
const ledger: HistoryModel<ReadonlyMap<string, number>, Parameters<typeof ledgerModel.apply>[1]> = {
  model: ledgerModel,
  withOwnKey: ['balance'],
  undo(answer, input) {
    const balances = new Map(accountsOf(answer, () => new Error('a read that was accepted has no balances')));
    if ('to' in input) balances.set(input.to, (balances.get(input.to) ?? 0) - input.amount);
    if ('from' in input) balances.set(input.from, (balances.get(input.from) ?? 0) + input.amount);
    return Object.fromEntries(balances);
  },
  initialOf: (value, wrong) => new Map(accountsOf(value, () => wrong('a map of balances, such as {0 10, 1 5}'))),
  reads: ['read'],
  functions: {
    transfer: {
      input(call, wrong) {
        const { from = null, to = null, amount } = namesOf(call, ['from', 'to', 'amount'], wrong);
        return { kind: 'transfer', from: plainName(from), to: plainName(to), amount: integerOf(amount, wrong, 0) };
      },
      output: succeeded,
    },
    deposit: {
      input(call, wrong) {
        const { to = null, amount } = namesOf(call, ['to', 'amount'], wrong);
        return { kind: 'deposit', to: plainName(to), amount: integerOf(amount, wrong, 0) };
      },
      output: noResult,
    },
    balance: {
      input: (call, wrong) => ({ kind: 'balance', of: keyed(call, wrong).key }),
      output: (answer, wrong) => integerOf(keyed(answer, wrong).value, wrong),
    },
    /** All balances, as in Jepsen's bank. */
    read: {
      input: () => ({ kind: 'balances' }),
      output: (answer, wrong) => balancesOf(accountsOf(answer.value, () => wrong('value', 'a map of balances, such as {0 10, 1 5}'))),
    },
  },
};
const agent: HistoryModel<Json, Parameters<typeof agentModel.apply>[1]> = {
  model: agentModel,
  isKeyed: true,
  initialOf: (body) => ({ body }),
  reads: ['get'],
  functions: {
    create: agentFunction('create'),
    update: agentFunction('update'),
    get: {
      input: (call, wrong) => ({ kind: 'get', agent: keyed(call, wrong).key }),
      output: (answer, wrong) => keyed(answer, wrong).value,
    },
    delete: { input: (call, wrong) => ({ kind: 'delete', agent: keyed(call, wrong).key }), output: succeededAtKey },
  },
};
const counterFunction = (sign: 1 | -1): ModelFunction<Parameters<typeof counterModel.apply>[1]> => ({
  input: ({ value }, wrong) => ({ kind: 'add', amount: sign * (value === null ? 1 : integerOf(value, wrong)) }),
  output: ({ value }) => (typeof value === 'number' ? value : undefined),
});
const counter: HistoryModel<number, Parameters<typeof counterModel.apply>[1]> = {
  model: counterModel,
  undo: (answer, input) => (typeof answer === 'number' && input.kind === 'add' ? answer - input.amount : answer),
  redo: (old, input) => (typeof old === 'number' && input.kind === 'add' ? old + input.amount : old),
  initialOf: (value, wrong) => integerOf(value, () => wrong('an integer')),
  reads: ['read'],
  functions: {
    add: counterFunction(1),
    increment: counterFunction(1),
    inc: counterFunction(1),
    decrement: counterFunction(-1),
    dec: counterFunction(-1),
    read: { input: () => ({ kind: 'read' }), output: ({ value }, wrong) => (value === null ? null : integerOf(value, wrong)) },
  },
};
const mutex: HistoryModel<boolean, Parameters<typeof mutexModel.apply>[1]> = {
  model: mutexModel,
  functions: {
    acquire: { input: () => ({ kind: 'acquire' }), output: succeeded },
    release: { input: () => ({ kind: 'release' }), output: always(true) },
  },
};
const fifoQueue: HistoryModel<readonly Json[], Parameters<typeof fifoQueueModel.apply>[1]> = {
  model: fifoQueueModel,
  initialOf: (value, wrong) => listOf(value, () => wrong('a list of items')),
  functions: {
    enqueue: { input: ({ value }) => ({ kind: 'enqueue', value }) },
    dequeue: { input: () => ({ kind: 'dequeue' }), output: whole },
  },
};
const unorderedQueue: HistoryModel<UnorderedQueue, UnorderedInput> = {
  model: unorderedQueueModel,
  functions: {
    enqueue: { input: ({ value }) => ({ kind: 'enqueue', value }) },
    dequeue: {
      input: (_, __, answer) =>
        answer === undefined ? { kind: 'dequeue-unknown', itemsMax: 1 } : { kind: 'dequeue', taken: answer.value },
      output: always(true),
    },
    /** Dequeues until the queue is empty, as in Jepsen's total-queue. */
    drain: {
      input: () => ({ kind: 'dequeue-unknown', itemsMax: Number.POSITIVE_INFINITY }),
      inputs: ({ value }, wrong) =>
        [...listOf(value, () => wrong('value', 'the items that were taken')), null].map((taken) => ({ kind: 'dequeue', taken })),
    },
  },
};

export const OBJECTS = {
  register,
  cas,
  kv,
  'list-append': listAppend,
  set,
  ledger,
  agent,
  counter,
  mutex,
  'fifo-queue': fifoQueue,
  'unordered-queue': unorderedQueue,
} as const;
