/**
 * Actors take turns in the only sandbox of their node, so nearly every command starts from a snapshot. The disks that hold suspended sandboxes fail
 * and lie. No command may run on damaged files, on older ones, or on those of another actor.
 */
import { seen, slowSnapshotGoals } from '../shared/builders/coverage-goals.js';
import { drawOperations, evenMoments, numbered } from '../shared/workloads/draw-operations.js';
import type { SandboxOperation } from '../shared/workloads/sandbox-client.js';
import { sandboxScenario } from '../shared/builders/sandbox-scenario.js';
import type { Scenario } from '../../src/core/scenario.js';

const BOXES = numbered('s', 3);
/** More than a page of the disk, so that reads and writes can go to the wrong one. */
const PADDING = 4_200;
/** More than a snapshot has beside its padding. */
const SNAPSHOT_BYTES = 400;

const scenario = sandboxScenario({
  id: 'snapshot-disks',
  summary: 'Sandboxes are suspended to disks that fail and lie, and are restored from them',
  boxes: BOXES,
  sometimes: {
    'suspended sandbox restored from the disk': seen('sandbox.restore'),
    'suspended sandbox refused as damaged': seen('sandbox.refuse', ({ code }) => code === 'corrupted'),
    'suspended sandbox refused by a changed host': seen('sandbox.refuse', ({ code }) => code === 'invalid-argument'),
    'suspended sandbox lost to an error of the disk': seen('sandbox.refuse', ({ code }) => code === 'EIO'),
    ...slowSnapshotGoals,
  },
  offers: ['disk', 'process', 'sandbox'],
  faultFactor: 3,
  // Nearly every command waits for a start. In a shorter phase, half of them would run after healing.
  chaosMicros: [8_000_000, 12_000_000],
  draw(random, chaosMicros) {
    const size = random.fork('sizes');
    const operations = drawOperations(random, 2, evenMoments(size.between(12, 18), chaosMicros), (own, slot): SandboxOperation => {
      const box = own.pick(BOXES);
      if (own.chance(1, 6)) return { ...slot, box, kind: 'suspend' };
      if (own.chance(1, 6)) return { ...slot, box, kind: 'show' };
      return { ...slot, box, kind: 'append', wasm: own.chance(2, 3) };
    });
    const padding = size.pick([0, PADDING]);
    const pool = { max: 1, ...(size.chance(1, 8) ? { suspendedBytesMax: padding + SNAPSHOT_BYTES } : {}) };
    return { nodes: size.pick([1, 1, 2]), clients: 2, pool, padding, operations };
  },
});

export const snapshotDisks: Scenario = {
  ...scenario,
  aimsAt: ['sandbox'],
  mainFaults: { 'disk/bit-rot': 4 },
  // A lost write shows only after a crash. These nodes need no majority, so all may be down at once.
  budget: (workload, chaosMicros) => ({ ...scenario.budget(workload, chaosMicros), downMax: workload.nodes }),
};
