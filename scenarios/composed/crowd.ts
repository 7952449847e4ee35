/** How crowded a seed is. Most bugs need calls that meet at one actor during a trouble, and others need a cluster that is idle for a while. */
import type { Micros, Random } from '../../src/core/ports.js';
import { SECOND } from '../../src/core/time.js';

export interface Crowd {
  /** Multiplies the usual number of operations. */
  readonly work: number;
  readonly clients: number;
  /** The operations of a workload share at most this many actors of one kind. */
  readonly actorsMax: number;
  /** A client skips an operation for which it is later than this. It skips none when absent. */
  readonly lateMicrosMax?: Micros;
}

/** The restart after a round costs more than its usual work. So the seeds with one round can afford the most. */
export function drawCrowd(random: Random, rounds: number): Crowd {
  const work = random.fork('work').pick(rounds === 1 ? [4, 8, 12] : [1, 1, 1, 3]);
  return {
    work,
    clients: random.fork('clients').pick(work === 1 ? [3] : [3, 6, 10]),
    actorsMax: random.fork('actors').pick([1, 2, 4, 4]),
    ...(work > 1 && { lateMicrosMax: 2 * SECOND }),
  };
}
