/**
 * Operators teleport actors with their sandboxes between nodes while these run commands, the network is cut, and nodes have other machines or images.
 * A sandbox must have ended before the next node starts one, a refused teleport must leave the actor where it is, and no file may be lost.
 */
import { goalsOf, migrationGoals, sandboxGoals, seen } from '../shared/builders/coverage-goals.js';
import { drawBurstMoments, drawOperations, numbered, pickHot } from '../shared/workloads/draw-operations.js';
import type { SandboxOperation } from '../shared/workloads/sandbox-client.js';
import { sandboxScenario } from '../shared/builders/sandbox-scenario.js';
import type { Scenario } from '../../src/core/scenario.js';

const BOXES = numbered('s', 2);

const teleporting = sandboxScenario({
  id: 'teleport',
  summary: 'Actors move between nodes with their sandboxes while these run programs',
  boxes: BOXES,
  sometimes: {
    ...goalsOf(sandboxGoals, 'sandbox ended while it started'),
    'actor moved': migrationGoals['actor moved'],
    'teleport refused by its target': seen('migrate.abort', ({ step, code }) => step === 'prepare' && code === 'invalid-argument'),
    'sandbox ended for a teleport': seen('sandbox.change', ({ to, actor }) => to === 'destroying' && actor !== null),
  },
  offers: ['network', 'process', 'schedule', 'database', 'cluster', 'sandbox'],
  faultFactor: 2,
  knobs: {
    migrationCooldownMicros: { min: 0, max: 500_000, normal: 20_000 },
    migrationStepMicros: { min: 500_000, max: 4_000_000, normal: 2_000_000 },
  },
  draw(random, chaosMicros) {
    const size = random.fork('sizes');
    const nodes = size.between(2, 3);
    const moments = drawBurstMoments(random.fork('moments'), size.between(8, 16), chaosMicros);
    const operations = drawOperations(random, 2, moments, (own, slot): SandboxOperation => {
      const box = pickHot(own, BOXES);
      if (own.chance(2, 5)) return { ...slot, box, kind: 'teleport', to: own.pick(numbered('n', nodes)) };
      return own.chance(1, 5) ? { ...slot, box, kind: 'show' } : { ...slot, box, kind: 'append', wasm: own.chance(1, 4) };
    });
    return { nodes, clients: 2, pool: { max: 2 }, operations };
  },
});

export const teleport: Scenario = {
  ...teleporting,
  aimsAt: ['sandbox'],
  mainFaults: { 'sandbox/teleport-arch-mismatch': 1, 'sandbox/pause-fail': 1 },
};
