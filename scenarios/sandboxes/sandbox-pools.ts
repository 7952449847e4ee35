/**
 * More actors with sandboxes than their nodes have room for. Each command must find the files of its own actor, whichever sandbox was ended for another
 * one, failed, or was confused with a third. Nothing may be left on a host that no actor uses.
 */
import { sandboxGoals, slowSnapshotGoals } from '../shared/builders/coverage-goals.js';
import { drawBurstMoments, drawOperations, numbered, pickHot } from '../shared/workloads/draw-operations.js';
import { KELPIE_OFFERS } from '../shared/builders/kelpie-scenario.js';
import type { SandboxOperation } from '../shared/workloads/sandbox-client.js';
import { sandboxScenario } from '../shared/builders/sandbox-scenario.js';
import type { Scenario } from '../../src/core/scenario.js';

const BOXES = numbered('s', 4);

const pooled = sandboxScenario({
  id: 'sandbox-pools',
  summary: 'More actors run programs in sandboxes than nodes have capacity for, and sandboxes fail',
  boxes: BOXES,
  sometimes: { ...sandboxGoals, ...slowSnapshotGoals },
  offers: [...KELPIE_OFFERS, 'disk', 'sandbox'],
  draw(random, chaosMicros) {
    const size = random.fork('sizes');
    const max = size.between(1, 3);
    const pool = { max, ready: size.int(max), ...(random.fork('impatient').chance(1, 4) && { acquireMicros: 50_000 }) };
    const moments = drawBurstMoments(random.fork('moments'), size.between(8, 16), chaosMicros);
    const operations = drawOperations(random, 3, moments, (own, slot): SandboxOperation => {
      const box = pickHot(own, BOXES);
      if (own.chance(1, 8)) return { ...slot, box, kind: 'exceed', how: own.pick(['flood', 'spin']) };
      if (own.chance(1, 5)) return { ...slot, box, kind: 'show' };
      return { ...slot, box, kind: 'append', wasm: own.chance(1, 2) };
    });
    return { nodes: size.pick([1, 2, 2, 3]), clients: 3, pool, operations };
  },
});

export const sandboxPools: Scenario = {
  ...pooled,
  aimsAt: ['sandbox'],
  mainFaults: { 'sandbox/leak-on-terminate': 1, 'sandbox/crash': 2, 'sandbox/wrong-affinity': 1, 'disk/stall': 2 },
};
