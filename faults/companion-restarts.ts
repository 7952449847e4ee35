/** Restarts that accompany the faults of disk reads. Programs read their disks when they start, and rarely at other times. */
import type { NodeId, Random } from '../src/core/ports.js';
import type { Budget } from '../src/core/seams.js';
import type { Episode } from '../src/core/run.js';
import type { CompanionFault } from '../src/core/fault.js';

const DOWN_MICROS_MAX = 1_000_000;

/** In three of four draws, each of the fault's servers crashes and restarts within the episode. None does where no server may be down. */
export function restartsForReads(
  { startMicros, durationMicros, nodes }: Episode & { readonly nodes: readonly NodeId[] },
  random: Random,
  { downMax }: Budget,
): readonly CompanionFault[] {
  if (downMax < 1 || random.chance(1, 4)) return [];
  const longest = Math.max(1, Math.min(DOWN_MICROS_MAX, Math.floor(durationMicros / 2)));
  return nodes.map((node): CompanionFault => {
    const own = random.fork(node);
    const downMicros = own.between(1, longest);
    const atMicros = startMicros + own.int(Math.max(1, durationMicros - downMicros));
    return { id: 'crash/kill', params: { startMicros: atMicros, durationMicros: downMicros, nodes: [node], aim: 'nodes' } };
  });
}
