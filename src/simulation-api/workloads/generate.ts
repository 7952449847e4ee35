/** The operations of a seed. They come in bursts, since most bugs need operations that overlap. */
import type { Micros, Random } from '../../core/ports.js';
import type { Operation } from '../../core/run.js';
import type { Choice } from './guarantee.js';

/** A multiple of the usual numbers of nodes, keys and sizes, so that a remainder favours none. */
export const NUMBERS = 1_680;
/** How far apart the operations of a burst begin. */
const SPREADS_MICROS: readonly Micros[] = [0, 1_000, 20_000];

export interface PlannedOperation extends Operation, Choice {
  /** Chooses the node. */
  readonly node: number;
}

export const choiceOf = (random: Random, kind: string): Choice => ({ kind, key: random.int(NUMBERS), size: random.int(NUMBERS) });

export interface Sizes {
  readonly clients: number;
  readonly operations: number;
  readonly durationMicros: Micros;
}

/** @param key of all operations, if they share one. */
export function generate(
  random: Random,
  kinds: readonly string[],
  { clients, operations, durationMicros }: Sizes,
  key?: number,
): readonly PlannedOperation[] {
  const count = random.between(Math.ceil(operations / 2), operations);
  const spread = random.pick(SPREADS_MICROS);
  const planned: PlannedOperation[] = [];
  while (planned.length < count) {
    const burstMicros = random.int(durationMicros);
    for (let left = Math.min(random.between(1, clients), count - planned.length); left > 0; left--) {
      planned.push({
        client: 1 + (planned.length % clients),
        atMicros: burstMicros + random.int(spread + 1),
        node: random.int(NUMBERS),
        ...choiceOf(random, random.pick(kinds)),
        ...(key !== undefined && { key }),
      });
    }
  }
  return planned.sort((a, b) => a.atMicros - b.atMicros);
}

/** Puts a time without operations between two of them. */
export function withIdleTime(random: Random, planned: readonly PlannedOperation[], idleMicros: Micros): readonly PlannedOperation[] {
  if (idleMicros === 0 || planned.length < 2) return planned;
  const first = random.between(1, planned.length - 1);
  return planned.map((operation, at) => (at < first ? operation : { ...operation, atMicros: operation.atMicros + idleMicros }));
}
