/**
 * The checker against brute force, on histories of clients that take turns: each operation takes effect when it is called or when it returns.
 * Some answers are swapped, and some are lost.
 */
import { expect, test } from 'vitest';
import type { Random } from '../../core/ports.js';
import { scaled } from '../../fixtures/effort.js';
import { randomOf } from '../../sim/random.js';
import { checkLinearizability } from './checker.js';
import { type CounterInput, counterModel, type FifoInput, fifoQueueModel, type MutexInput, mutexModel } from './coordination-models.js';
import { DeadEnds } from './dead-ends.js';
import {
  type KvInput,
  kvModel,
  type LedgerInput,
  ledgerModel,
  type ListInput,
  listAppendModel,
  type RegisterInput,
  registerModel,
} from './object-models.js';
import { OrderSearch } from './order-search.js';
import type { HistoryOperation, SequentialModel } from './sequential-model.js';
import { type SetInput, setModel } from './set-model.js';
import type { Json } from './value-text.js';

const HISTORIES = scaled(3_000);
const NEVER = Number.POSITIVE_INFINITY;

type Drawn<Input> = { -readonly [Field in keyof HistoryOperation<Input, Json>]: HistoryOperation<Input, Json>[Field] };

/** The most answers in a valid order. Tries every order of a history with one part. */
function mostAnswers<State, Input>(history: readonly HistoryOperation<Input, Json>[], model: SequentialModel<State, Input, Json>): number {
  const seen = new Set<string>();
  let most = 0;
  const search = (placed: number, answers: number, state: State): boolean => {
    most = Math.max(most, answers);
    const firstEnd = history.reduce((first, { end = first }, index) => ((placed >> index) & 1 ? first : Math.min(first, end)), NEVER);
    if (firstEnd === NEVER) return true;
    const configuration = `${placed} ${model.fingerprint(state)}`;
    if (seen.has(configuration)) return false;
    seen.add(configuration);
    return history.some(({ call, end, input, output = null }, index) => {
      if ((placed >> index) & 1 || call > firstEnd) return false;
      const next = model.apply(state, input);
      if (end === undefined) return search(placed | (1 << index), answers, next.state);
      return model.agrees(next.output, output) && search(placed | (1 << index), answers + 1, next.state);
    });
  };
  search(0, 0, model.initial(''));
  return most;
}

const answersIn = (history: readonly HistoryOperation<unknown, Json>[]): number => history.filter(({ end }) => end !== undefined).length;

/** Whether the operations give their answers in this order. */
const fits = <State, Input>(order: readonly HistoryOperation<Input, Json>[], model: SequentialModel<State, Input, Json>): boolean => {
  let state = model.initial('');
  return order.every(({ input, end, output = null }) => {
    const next = model.apply(state, input);
    state = next.state;
    return end === undefined || model.agrees(next.output, output);
  });
};

function historyOf<State, Input extends { readonly kind: string }>(
  random: Random,
  model: SequentialModel<State, Input, Json>,
  draw: (random: Random) => Input,
): readonly Drawn<Input>[] {
  const open: ({ readonly operation: Drawn<Input>; result: Json | undefined } | undefined)[] = Array.from({ length: random.between(2, 5) });
  const history: Drawn<Input>[] = [];
  const length = random.between(4, 9);
  const lostOneIn = random.chance(1, 2) ? 3 : 12;
  // With a coarse clock, calls and returns have equal positions.
  const tick = random.between(1, 2);
  let state = model.initial('');
  const effect = (input: Input): Json => {
    const next = model.apply(state, input);
    state = next.state;
    return next.output;
  };
  for (let time = 0; history.length < length || open.some((one) => one !== undefined); time++) {
    const client = random.int(open.length);
    const begun = open[client];
    if (begun !== undefined) {
      if (begun.result === undefined) begun.result = effect(begun.operation.input);
      open[client] = undefined;
      if (random.chance(1, lostOneIn)) continue;
      begun.operation.end = time - (time % tick);
      begun.operation.output = begun.result;
    } else if (history.length < length) {
      const input = draw(random);
      const operation: Drawn<Input> = { client: `c${client}`, input, call: time - (time % tick), end: undefined, output: undefined };
      history.push(operation);
      open[client] = { operation, result: random.chance(1, 3) ? effect(input) : undefined };
    }
  }
  for (let swaps = random.int(3); swaps > 0; swaps--) {
    const [victim, donor] = [history[random.int(length)], history[random.int(length)]];
    if (victim?.end !== undefined && donor?.end !== undefined && victim.input.kind === donor.input.kind) victim.output = donor.output;
  }
  return history;
}

function agreesWithBruteForce<State, Input extends { readonly kind: string }>(
  model: SequentialModel<State, Input, Json>,
  draw: (random: Random) => Input,
): void {
  const random = randomOf(1).fork(model.name);
  let refused = 0;
  for (let i = 0; i < HISTORIES; i++) {
    const history = historyOf(random, model, draw);
    const most = mostAnswers(history, model);
    const verdict = most === answersIn(history) ? 'yes' : 'no';
    const result = checkLinearizability(history, model);
    // The checker decides most small histories before it starts a second search. These also forget their dead ends.
    const others = [{ leadsOn: model.leadsOn?.(history) }, { isEager: true }].map((way) =>
      new OrderSearch({ name: '', operations: history, offset: 0 }, model, new DeadEnds(16), way).advance(NEVER),
    );
    const shown = JSON.stringify(history);
    expect([result.verdict, ...others], shown).toEqual([verdict, verdict, verdict]);
    if (result.verdict !== 'no') continue;
    refused++;
    const { prefix, stuck } = result;
    expect([answersIn(prefix), fits(prefix, model), fits([...prefix, stuck], model)], shown).toEqual([most, true, false]);
  }
  expect(refused).toBeGreaterThan(scaled(20));
}

const value = (random: Random): number => random.between(1, 2);

test('registers', () =>
  agreesWithBruteForce(registerModel, (random): RegisterInput => {
    if (random.chance(1, 3)) return { kind: 'read' };
    return random.chance(1, 4) ? { kind: 'cas', from: value(random), to: value(random) } : { kind: 'write', value: value(random) };
  }));
test('registers of maps', () =>
  agreesWithBruteForce(
    registerModel,
    (random): RegisterInput => (random.chance(1, 2) ? { kind: 'read' } : { kind: 'write', value: { a: random.int(3) } }),
  ));
test('texts that grow and are replaced', () =>
  agreesWithBruteForce(kvModel, (random): KvInput => {
    const text = (): string => ['', 'a', 'b', 'ab', 'c'][random.int(5)] ?? '';
    if (random.chance(2, 5)) return { kind: 'get', key: '' };
    if (random.chance(1, 2)) return { kind: 'append', key: '', value: text() };
    if (random.chance(2, 3)) return { kind: 'put', key: '', value: random.chance(1, 6) ? 1 : text() };
    return random.chance(1, 2) ? { kind: 'delete', key: '' } : { kind: 'cas', key: '', from: text(), to: text() };
  }));
test('locks', () => agreesWithBruteForce(mutexModel, (random): MutexInput => ({ kind: random.chance(1, 2) ? 'acquire' : 'release' })));
test('keys', () =>
  agreesWithBruteForce(kvModel, (random): KvInput => {
    if (random.chance(1, 3)) return { kind: 'get', key: '' };
    return random.chance(1, 20) ? { kind: 'delete', key: '' } : { kind: 'put', key: '', value: value(random) };
  }));
test('texts that grow', () =>
  agreesWithBruteForce(
    kvModel,
    (random): KvInput => (random.chance(1, 2) ? { kind: 'get', key: '' } : { kind: 'append', key: '', value: String(value(random)) }),
  ));
test('lists', () =>
  agreesWithBruteForce(
    listAppendModel,
    (random): ListInput => (random.chance(1, 2) ? { kind: 'read', key: '' } : { kind: 'append', key: '', value: value(random) }),
  ));
test('sets', () =>
  agreesWithBruteForce(
    setModel,
    (random): SetInput => (random.chance(1, 3) ? { kind: 'read' } : { kind: random.chance(1, 2) ? 'add' : 'remove', value: value(random) }),
  ));
test('ledgers', () =>
  agreesWithBruteForce(ledgerModel, (random): LedgerInput => {
    if (random.chance(1, 3)) return { kind: 'balances' };
    if (random.chance(1, 2)) return { kind: 'deposit', to: 'a', amount: value(random) };
    return { kind: 'transfer', from: 'a', to: 'b', amount: value(random) };
  }));
test('sets that grow', () =>
  agreesWithBruteForce(setModel, (random): SetInput => (random.chance(1, 2) ? { kind: 'read' } : { kind: 'add', value: random.int(6) })));
test('counters', () =>
  agreesWithBruteForce(
    counterModel,
    (random): CounterInput => (random.chance(1, 2) ? { kind: 'read' } : { kind: 'add', amount: value(random) }),
  ));
test('queues', () =>
  agreesWithBruteForce(
    fifoQueueModel,
    (random): FifoInput => (random.chance(1, 2) ? { kind: 'dequeue' } : { kind: 'enqueue', value: value(random) }),
  ));
test.each([[[]], [[1, 2]]])('queues of different items that begin with %j', (initial) => {
  let items = 0;
  agreesWithBruteForce(
    { ...fifoQueueModel, initial: (): readonly Json[] => initial },
    (random): FifoInput => (random.chance(1, 2) ? { kind: 'dequeue' } : { kind: 'enqueue', value: items++ % 9 }),
  );
});
