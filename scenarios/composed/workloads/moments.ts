import type { Random } from '../../../src/core/ports.js';
import type { Operation } from '../../../src/core/run.js';
import { performOnSchedule } from '../../shared/builders/kelpie-system.js';
import { drawBurstMoments, drawOperations, type OperationSlot } from '../../shared/workloads/draw-operations.js';
import type { Crowd } from '../crowd.js';
import type { Sizes, User } from '../parts.js';

/** About `usual` operations in each round, in bursts, or as many more as the crowd says. */
export function drawInRounds<Op extends Operation>(
  random: Random,
  { clients, rounds, workMicros, work }: Sizes,
  usual: number,
  draw: (random: Random, slot: OperationSlot) => Op,
): readonly Op[] {
  const perRound = work * usual;
  const chaosMicros = workMicros / rounds;
  const moments = Array.from({ length: rounds }, (_, before) => {
    const own = random.fork(`round ${before + 1}`);
    const count = own.between(Math.ceil(perRound / 2), Math.floor((3 * perRound) / 2));
    return drawBurstMoments(own, count, chaosMicros).map((micros) => before * chaosMicros + micros);
  });
  return drawOperations(random, clients, moments.flat(), draw);
}

/** Performs those of one client. In a crowded seed it skips the overdue ones, which would otherwise pile up for the time after the faults. */
export const performInTime = <Op extends Operation>(
  { platform, stage }: User,
  operations: readonly Op[],
  perform: (operation: Op) => Promise<void>,
): Promise<void> => performOnSchedule(platform, operations, perform, (stage.workload as Pick<Crowd, 'lateMicrosMax'>).lateMicrosMax);
