/** Generates histories for both checkers. One of a hundred operations has no response. */
import type { HistoryOperation, SequentialModel } from '../../src/checkers/linearizability/sequential-model.js';
import type { Json } from '../../src/checkers/linearizability/value-text.js';
import { randomOf } from '../../src/sim/random.js';
import type { Random } from '../../src/core/ports.js';

const CLIENTS = 20;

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
