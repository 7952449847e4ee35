/** What scenarios share when they draw the operations of their clients: at which moments, by which client, on which actor. */
import type { Micros, Random } from '../../../src/core/ports.js';
import type { Operation } from '../../../src/core/run.js';
import { SECOND } from '../../../src/core/time.js';

/** The fields that the operations of all clients have. `op` is the operation's name, unique in the run. */
export type BaseOperation = Operation & { readonly op: string; readonly deadlineMicros: Micros };

/** Who acts, when, and how long the client waits. The scenario adds what is done. */
export type OperationSlot = { readonly op: string; readonly client: number; readonly atMicros: Micros; readonly deadlineMicros: Micros };

const DEADLINES_MICROS: readonly Micros[] = [SECOND, 4 * SECOND, 4 * SECOND, 10 * SECOND];

/** One operation for each moment, by a random client. Each is drawn from a random stream of its own. */
export function drawOperations<Op extends Operation>(
  random: Random,
  clients: number,
  moments: readonly Micros[],
  operation: (random: Random, slot: OperationSlot, index: number) => Op,
): Op[] {
  return moments.map((atMicros, i) => {
    const own = random.fork(`operation ${i}`);
    const client = own.between(1, clients);
    return operation(own, { op: `c${client}-${i}`, client, atMicros, deadlineMicros: own.pick(DEADLINES_MICROS) }, i);
  });
}

/** One operation of every client for each moment, so that all clients race. */
export function drawRounds<Op extends Operation>(
  random: Random,
  clients: number,
  moments: readonly Micros[],
  operation: (random: Random, slot: OperationSlot, round: number) => Op,
): Op[] {
  return moments.flatMap((atMicros, round) => {
    const deadlineMicros = random.fork(`round ${round}`).pick(DEADLINES_MICROS);
    return Array.from({ length: clients }, (_, i) => {
      const slot = { op: `c${i + 1}-${round}`, client: i + 1, atMicros, deadlineMicros };
      return operation(random.fork(`operation ${round} of ${i + 1}`), slot, round);
    });
  });
}

/** Moments in one to five bursts, with idle time between the bursts. */
export function drawBurstMoments(random: Random, count: number, chaosMicros: Micros): Micros[] {
  const bursts = Array.from({ length: random.between(1, 5) }, () => {
    const length = random.between(Math.floor(chaosMicros / 100), Math.floor(chaosMicros / 3));
    return { start: random.between(0, chaosMicros - length), length };
  });
  return Array.from({ length: count }, () => {
    const { start, length } = random.pick(bursts);
    return start + random.int(length);
  }).sort((a, b) => a - b);
}

/** Moments spread evenly over the chaos phase. */
export const evenMoments = (count: number, chaosMicros: Micros): Micros[] =>
  Array.from({ length: count }, (_, i) => Math.floor((chaosMicros * i) / count));

/** `n1`, `n2`... */
export const numbered = (letter: string, count: number): string[] => Array.from({ length: count }, (_, i) => `${letter}${i + 1}`);

/** The first name in more than half of the draws, so that one actor is hot. `names` must not be empty. */
export const pickHot = (random: Random, names: readonly string[]): string =>
  random.chance(1, 2) ? (names[0] as string) : random.pick(names);

/** A name that differs from `than`. */
export const pickOther = (random: Random, names: readonly string[], than: string): string =>
  random.pick(names.filter((name) => name !== than));

/** In which order the actors of a call chain call each other. */
export interface ChainOrder {
  order(path: readonly string[]): readonly string[];
  /** The slot with a deadline for an operation that may have to wait for a chain. */
  withDeadline(slot: OperationSlot): OperationSlot;
}

/** Shorter than the time that `work-succeeds` allows for an answer, so that a wait for another chain is no violation. */
const CROSSING_DEADLINE_MICROS_MAX: Micros = 4 * SECOND;

/**
 * Two chains that pass the same actors in opposite order wait for each other until one of them times out, and every call to these actors
 * waits with them. In half of the runs all chains go in one order, so that they never block. In the others the deadlines are short.
 */
export function drawChainOrder(random: Random): ChainOrder {
  if (random.chance(1, 2)) return { order: (path) => path.toSorted(), withDeadline: (slot) => slot };
  return {
    order: (path) => path,
    withDeadline: (slot) => ({ ...slot, deadlineMicros: Math.min(slot.deadlineMicros, CROSSING_DEADLINE_MICROS_MAX) }),
  };
}
