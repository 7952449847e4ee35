import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { checkLinearizability } from './checker.js';
import { type CounterInput, counterModel, type FifoInput, fifoQueueModel } from './coordination-models.js';
import type { HistoryOperation, SequentialModel } from './sequential-model.js';
import { type SetInput, setModel } from './set-model.js';
import type { Json } from './value-text.js';
import {
  type AgentInput,
  agentModel,
  type KvInput,
  kvModel,
  type LedgerInput,
  ledgerModel,
  type ListInput,
  listAppendModel,
  type RegisterInput,
  registerModel,
} from './object-models.js';

type Operation<I, O> = HistoryOperation<I, O>;

/** Tries every order of a small history. An operation without a result may be left out. */
function bruteForce<S, I, O>(history: readonly Operation<I, O>[], model: SequentialModel<S, I, O>): boolean {
  const states = new Map<string, S>();
  const place = (left: readonly Operation<I, O>[]): boolean => {
    if (left.every((operation) => operation.end === undefined)) return true;
    const firstEnd = Math.min(...left.map((operation) => operation.end ?? Number.POSITIVE_INFINITY));
    for (const operation of left) {
      if (operation.call > firstEnd) continue;
      const part = model.part(operation.input);
      const before = states.get(part) ?? model.initial(part);
      const next = model.apply(before, operation.input);
      if (operation.end !== undefined && !model.agrees(next.output, operation.output as O)) continue;
      states.set(part, next.state);
      if (place(left.filter((other) => other !== operation))) return true;
      states.set(part, before);
    }
    return false;
  };
  return place(history);
}

/** A linearizable history: each operation takes effect at one moment between its call and its end. */
function historyOf<S, I, O>(
  model: SequentialModel<S, I, O>,
  inputs: readonly { readonly input: I; readonly start: number; readonly length: number; readonly lost: boolean }[],
): Operation<I, O>[] {
  const states = new Map<string, S>();
  const moments = inputs
    .map((item, index) => ({ ...item, index, moment: item.start + Math.floor(item.length / 2) }))
    .sort((a, b) => a.moment - b.moment || a.index - b.index);
  const result: Operation<I, O>[] = [];
  for (const { input, start, length, lost, index } of moments) {
    const part = model.part(input);
    const { state, output } = model.apply(states.get(part) ?? model.initial(part), input);
    states.set(part, state);
    result.push({ client: `c${index % 3}`, input, call: start, end: lost ? undefined : start + length, output: lost ? undefined : output });
  }
  return result;
}

const key = fc.constantFrom('x', 'y');
const value = fc.integer({ min: 1, max: 3 });
const register: fc.Arbitrary<RegisterInput> = fc.oneof(
  fc.record({ kind: fc.constant('read' as const), key }),
  fc.record({ kind: fc.constant('write' as const), key, value }),
  fc.record({ kind: fc.constant('cas' as const), key, from: fc.option(value), to: value }),
);
const kv: fc.Arbitrary<KvInput> = fc.oneof(
  fc.record({ kind: fc.constant('get' as const), key }),
  fc.record({ kind: fc.constant('put' as const), key, value: fc.constantFrom('a', 'b') }),
  fc.record({ kind: fc.constant('append' as const), key, value: fc.constantFrom('a', 'b') }),
  fc.record({ kind: fc.constant('delete' as const), key }),
  fc.record({ kind: fc.constant('cas' as const), key, from: fc.constantFrom(null, 'a'), to: fc.constantFrom('a', 'b') }),
);
const list: fc.Arbitrary<ListInput> = fc.oneof(
  fc.record({ kind: fc.constant('append' as const), key, value }),
  fc.record({ kind: fc.constant('read' as const), key }),
);
const set: fc.Arbitrary<SetInput> = fc.oneof(
  fc.record({ kind: fc.constant('add' as const), value }),
  fc.record({ kind: fc.constant('remove' as const), value }),
  fc.record({ kind: fc.constant('read' as const) }),
);
const account = fc.constantFrom('a', 'b');
const ledger: fc.Arbitrary<LedgerInput> = fc.oneof(
  fc.record({ kind: fc.constant('transfer' as const), from: account, to: account, amount: value }),
  fc.record({ kind: fc.constant('deposit' as const), to: account, amount: value }),
  fc.record({ kind: fc.constant('balance' as const), of: account }),
  fc.record({ kind: fc.constant('total' as const) }),
  fc.record({ kind: fc.constant('balances' as const) }),
);
const agent: fc.Arbitrary<AgentInput> = fc.oneof(
  fc.record({ kind: fc.constant('create' as const), agent: account, body: value }),
  fc.record({ kind: fc.constant('get' as const), agent: account }),
  fc.record({ kind: fc.constant('update' as const), agent: account, body: value }),
  fc.record({ kind: fc.constant('delete' as const), agent: account }),
);

const RUNS_PER_MODEL = 3_400;

function agreesWithBruteForce<S, I, O>(model: SequentialModel<S, I, O>, input: fc.Arbitrary<I>): void {
  const seen = { yes: 0, no: 0 };
  fc.assert(
    fc.property(
      fc.array(fc.record({ input, start: fc.nat(12), length: fc.nat(8), lost: fc.boolean() }), { minLength: 1, maxLength: 7 }),
      fc.array(fc.record({ victim: fc.nat(6), donor: fc.nat(6) }), { maxLength: 2 }),
      (inputs, damages) => {
        const history = historyOf(model, inputs);
        for (const { victim, donor } of damages) {
          const target = history[victim % history.length];
          const source = history[donor % history.length];
          // With results of other operations most histories are no longer linearizable.
          if (target?.end !== undefined && source?.end !== undefined)
            history[victim % history.length] = { ...target, output: source.output };
        }
        const truth = bruteForce(history, model);
        const result = checkLinearizability(history, model);
        expect(result.verdict).toBe(truth ? 'yes' : 'no');
        seen[truth ? 'yes' : 'no']++;
        if (damages.length === 0) expect(truth).toBe(true);
        if (result.verdict === 'no') {
          // The reported prefix must be valid, and the reported operation must have returned.
          expect(bruteForce(result.prefix, model)).toBe(true);
          expect(result.stuck.end).toBeDefined();
        }
      },
    ),
    { numRuns: RUNS_PER_MODEL },
  );
  expect(seen.yes).toBeGreaterThan(100);
  expect(seen.no).toBeGreaterThan(100);
}

describe('linearizability checker', () => {
  it('equals brute force on registers with compare-and-set', () => agreesWithBruteForce(registerModel, register));
  it('equals brute force on a key-value space', () => agreesWithBruteForce(kvModel, kv));
  it('equals brute force on lists', () => agreesWithBruteForce(listAppendModel, list));
  it('equals brute force on a set', () => agreesWithBruteForce(setModel, set));
  it('equals brute force on a ledger', () => agreesWithBruteForce(ledgerModel, ledger));
  it('equals brute force on agents', () => agreesWithBruteForce(agentModel, agent));

  it('reports the longest valid order and the operation that does not fit', () => {
    const history: Operation<RegisterInput, unknown>[] = [
      { client: 'c1', input: { kind: 'write', value: 1 }, call: 0, end: 1, output: null },
      { client: 'c2', input: { kind: 'write', value: 2 }, call: 2, end: 3, output: null },
      { client: 'c3', input: { kind: 'read' }, call: 4, end: 5, output: 1 },
    ];
    const result = checkLinearizability(history, registerModel as unknown as SequentialModel<never, RegisterInput, unknown>);
    expect(result).toMatchObject({ verdict: 'no', prefix: [{ client: 'c1' }, { client: 'c2' }], stuck: { client: 'c3' }, states: ['2'] });
  });

  it('lets an operation with an unknown result take effect late or never, but not before its call', () => {
    const write = (call: number): Operation<RegisterInput, number | null> => ({
      client: 'c1',
      input: { kind: 'write', value: 7 },
      call,
      end: undefined,
      output: undefined,
    });
    const readAt = (call: number, output: number | null): Operation<RegisterInput, number | null> => ({
      client: 'c2',
      input: { kind: 'read' },
      call,
      end: call + 1,
      output,
    });
    const model = registerModel as unknown as SequentialModel<never, RegisterInput, number | null>;
    expect(checkLinearizability([write(0), readAt(10, null), readAt(20, 7)], model).verdict).toBe('yes');
    expect(checkLinearizability([write(0), readAt(10, null), readAt(20, null)], model).verdict).toBe('yes');
    expect(checkLinearizability([write(0), readAt(10, 7), readAt(20, null)], model).verdict).toBe('no');
    expect(checkLinearizability([write(15), readAt(10, 7)], model).verdict).toBe('no');
  });

  it('reports the longest valid order also where the model prunes states earlier', () => {
    const append = (value: number, call: number): Operation<ListInput, unknown> => ({
      client: `w${value}`,
      input: { kind: 'append', key: 'x', value },
      call,
      end: call + 1,
      output: null,
    });
    const read = (client: string, call: number, output: readonly number[]): Operation<ListInput, unknown> => ({
      client,
      input: { kind: 'read', key: 'x' },
      call,
      end: call + 1,
      output,
    });
    const model = listAppendModel as unknown as SequentialModel<never, ListInput, unknown>;
    const result = checkLinearizability([append(1, 0), append(2, 10), read('r1', 20, [1, 2]), read('r2', 30, [2, 1])], model);
    expect(result).toMatchObject({
      verdict: 'no',
      prefix: [{ client: 'w1' }, { client: 'w2' }, { client: 'r1' }],
      stuck: { client: 'r2' },
      states: ['[1,2]'],
    });
  });

  it('keeps a write for later that changes nothing now', () => {
    const write = (client: string, value: number, call: number, end: number): Operation<RegisterInput, Json> => ({
      client,
      input: { kind: 'write', value },
      call,
      end,
      output: null,
    });
    const read = (call: number, output: number): Operation<RegisterInput, Json> => ({
      client: 'reader',
      input: { kind: 'read' },
      call,
      end: call + 1,
      output,
    });
    const history = [write('a', 1, 0, 1), write('b', 1, 2, 100), write('c', 2, 3, 100), read(10, 2), read(20, 1)];
    expect(checkLinearizability(history, registerModel).verdict).toBe('yes');
  });

  it('finds a plainly wrong part before a hard one uses up all steps', () => {
    const append = (value: string): Operation<KvInput, Json> => ({
      client: value,
      input: { kind: 'append', key: 'hard', value },
      call: 0,
      end: 100,
      output: null,
    });
    const get = (key: string, call: number, output: string): Operation<KvInput, Json> => ({
      client: 'reader',
      input: { kind: 'get', key },
      call,
      end: call + 1,
      output,
    });
    const put: Operation<KvInput, Json> = { client: 'p', input: { kind: 'put', key: 'hard', value: '' }, call: 0, end: 100, output: null };
    const hard = [put, ...[...'abcdefghijklmnop'].map(append), get('hard', 200, 'nothing like this')];
    expect(checkLinearizability(hard, kvModel, { stepsMax: 50_000 }).verdict).toBe('unknown');
    const result = checkLinearizability([...hard, get('wrong', 300, 'x')], kvModel, { stepsMax: 50_000 });
    expect(result).toMatchObject({ verdict: 'no', part: 'wrong' });
    expect(result.steps).toBeLessThan(5_000);
  });

  it('returns unknown at its bound', { tags: 'slow' }, () => {
    const history: Operation<SetInput, unknown>[] = Array.from({ length: 14 }, (_, i) => ({
      client: `c${i}`,
      input: { kind: 'add', value: i },
      call: 0,
      end: 100,
      output: true,
    }));
    // Sets that only grow are decided at once.
    history.push({ client: 'remover', input: { kind: 'remove', value: 'x' }, call: 0, end: 100, output: false });
    history.push({ client: 'reader', input: { kind: 'read' }, call: 200, end: 201, output: ['nothing like this'] });
    const model = setModel as unknown as SequentialModel<never, SetInput, unknown>;
    expect(checkLinearizability(history, model, { stepsMax: 5_000 })).toMatchObject({ verdict: 'unknown', steps: expect.any(Number) });
    expect(checkLinearizability(history, model).verdict).toBe('no');
  });

  it('rejects an operation that returned before its call', () => {
    expect(() => checkLinearizability([{ client: 'c1', input: { kind: 'read' }, call: 5, end: 4, output: null }], registerModel)).toThrow(
      'before its call',
    );
  });
});

describe('steps of the search', () => {
  const times = <T>(length: number, make: (index: number) => T): T[] => Array.from({ length }, (_, index) => make(index));
  const lost = <I>(input: I): Operation<I, Json> => ({ client: 'c', input, call: 0, end: undefined, output: undefined });
  const at = <I>(call: number, input: I, output: Json = null): Operation<I, Json> => ({ client: 'c', input, call, end: call, output });

  it('tries only the first of equal operations without an answer', () => {
    const history = [...times(50, () => lost<CounterInput>({ kind: 'add', amount: 1 })), at<CounterInput>(1, { kind: 'read' }, 51)];
    expect(checkLinearizability(history, counterModel, { stepsMax: 200 }).verdict).toBe('no');
  });

  it('leaves out writes without an answer that nobody read', () => {
    const history = [...times(50, (value) => lost<RegisterInput>({ kind: 'write', value })), at<RegisterInput>(1, { kind: 'read' }, 51)];
    expect(checkLinearizability(history, registerModel)).toMatchObject({ verdict: 'no', steps: 1 });
  });

  it('does not place an operation without an answer that the next one hides', () => {
    const history = [
      at<AgentInput>(0, { kind: 'create', agent: 'a', body: 0 }, true),
      ...times(30, (body) => lost<AgentInput>({ kind: 'update', agent: 'a', body })),
      at<AgentInput>(1, { kind: 'get', agent: 'a' }, 31),
    ];
    expect(checkLinearizability(history, agentModel, { stepsMax: 2_000 }).verdict).toBe('no');
  });

  it('does not try every order of appends that nobody saw', () => {
    const history = [
      ...times(10, (index) => at<KvInput>(0, { kind: 'append', key: '', value: String(index) })),
      at<KvInput>(1, { kind: 'put', key: '', value: 'a' }),
      at<KvInput>(2, { kind: 'get', key: '' }, 'ab'),
    ];
    expect(checkLinearizability(history, kvModel, { stepsMax: 10_000 }).verdict).toBe('no');
  });

  it('follows the order of appends that a read shows', () => {
    const history = [
      at<KvInput>(0, { kind: 'put', key: '', value: '' }),
      ...times(30, (index) => at<KvInput>(1, { kind: 'append', key: '', value: `${index} ` })),
      at<KvInput>(2, { kind: 'get', key: '' }, times(30, (index) => `${29 - index} `).join('')),
    ];
    expect(checkLinearizability(history, kvModel, { stepsMax: 1_000 }).verdict).toBe('yes');
  });

  it('lets items enter a queue in the order in which they leave', () => {
    const history = [
      ...times(30, (value) => at<FifoInput>(0, { kind: 'enqueue', value })),
      ...times(30, (index) => at<FifoInput>(1 + index, { kind: 'dequeue' }, 29 - index)),
    ];
    expect(checkLinearizability(history, fifoQueueModel, { stepsMax: 1_000 }).verdict).toBe('yes');
  });

  it('does not try writes without an answer at every dead end, if the model cannot rule them out', () => {
    const history = [
      at<AgentInput>(0, { kind: 'create', agent: 'a', body: 0 }, true),
      ...times(100, (body) => lost<AgentInput>({ kind: 'update', agent: 'a', body })),
      ...times(20, (round) => [
        ...['x', 'y'].map((body) => at<AgentInput>(2 * round + 1, { kind: 'update', agent: 'a', body }, true)),
        at<AgentInput>(2 * round + 2, { kind: 'get', agent: 'a' }, 'x'),
      ]).flat(),
    ];
    expect(checkLinearizability(history, agentModel, { stepsMax: 5_000 }).verdict).toBe('yes');
  });

  it('goes back to a choice whose state it no longer keeps', () => {
    const enqueue = (call: number, value: number) => at<FifoInput>(call, { kind: 'enqueue', value });
    // Items 300 and 301 are concurrent, and leave in the other order.
    const history = [
      ...times(700, (item) => enqueue(item === 301 ? 300 : item, item)),
      ...times(700, (item) => at<FifoInput>(700 + item, { kind: 'dequeue' }, item === 300 || item === 301 ? 601 - item : item)),
    ];
    expect(checkLinearizability(history, { ...fifoQueueModel, leadsOn: () => () => true }).verdict).toBe('yes');
  });
});
