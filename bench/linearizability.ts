/** The linearizability checker: histories of 100,000 operations by 20 clients must be checked within five seconds, and lists of 10,000. */
import { checkLinearizability } from '../src/checkers/linearizability/checker.js';
import type { HistoryOperation, SequentialModel } from '../src/checkers/linearizability/sequential-model.js';
import type { Json } from '../src/checkers/linearizability/value-text.js';
import {
  type KvInput,
  kvModel,
  type ListInput,
  listAppendModel,
  type RegisterInput,
  registerModel,
} from '../src/checkers/linearizability/object-models.js';
import { randomOf } from '../src/sim/random.js';
import type { Random } from '../src/core/ports.js';
import { type BenchRow, median, perSecond } from './bench.js';

const OPERATIONS = 100_000;
/** Each read returns the whole list, so the history grows with the square of this. */
const LIST_OPERATIONS = 10_000;
const CLIENTS = 20;
const KEYS = 50;
const ROUNDS = 3;
const SECONDS_MAX = 5;

/** Checked operations per second. One of a hundred operations has no answer. */
export async function linearizability(): Promise<readonly BenchRow[]> {
  const key = (random: Random): string => `k${random.int(KEYS)}`;
  return [
    await row(
      'linear-kv',
      OPERATIONS,
      kvModel,
      (random, i): KvInput => (random.chance(1, 2) ? { kind: 'get', key: key(random) } : { kind: 'put', key: key(random), value: i }),
    ),
    await row(
      'linear-reg',
      OPERATIONS,
      registerModel,
      (random, i): RegisterInput =>
        random.chance(1, 2) ? { kind: 'read', key: key(random) } : { kind: 'write', key: key(random), value: i },
    ),
    await row(
      'linear-list',
      LIST_OPERATIONS,
      listAppendModel,
      (random, i): ListInput => (random.chance(1, 2) ? { kind: 'read', key: key(random) } : { kind: 'append', key: key(random), value: i }),
    ),
  ];
}

async function row<State, Input>(
  bench: string,
  operations: number,
  model: SequentialModel<State, Input, Json>,
  draw: (random: Random, index: number) => Input,
): Promise<BenchRow> {
  const history = historyOf(operations, model, draw);
  const rounds: number[] = [];
  for (let i = 0; i < ROUNDS; i++) {
    rounds.push(
      await perSecond(operations, () => {
        const { verdict } = checkLinearizability(history, model);
        if (verdict !== 'yes') throw new Error(`${bench}: the checker returned '${verdict}' for a linearizable history`);
      }),
    );
  }
  return {
    bench,
    ours: median(rounds),
    unit: 'operations/s',
    against: `${SECONDS_MAX} s for ${operations}`,
    theirs: operations / SECONDS_MAX,
    goal: 1,
  };
}

/** A linearizable history: each client runs one operation after the other, and each operation takes effect between its call and its end. */
export function historyOf<State, Input>(
  length: number,
  model: SequentialModel<State, Input, Json>,
  draw: (random: Random, index: number) => Input,
): HistoryOperation<Input, Json>[] {
  const random = randomOf(1).fork('linearizability');
  const free = Array.from({ length: CLIENTS }, () => 0);
  const operations = Array.from({ length }, (_, i) => {
    const client = i % CLIENTS;
    const call = (free[client] ?? 0) + random.between(1, 20);
    const end = call + random.between(2, 200);
    free[client] = end;
    return { client: `c${client}`, input: draw(random, i), call, end, moment: random.between(call, end), lost: random.chance(1, 100) };
  });
  const states = new Map<string, State>();
  return operations
    .sort((a, b) => a.moment - b.moment)
    .map(({ client, input, call, end, lost }) => {
      const part = model.part(input);
      const { state, output } = model.apply(states.get(part) ?? model.initial(part), input);
      states.set(part, state);
      return { client, input, call, end: lost ? undefined : end, output: lost ? undefined : output };
    });
}
