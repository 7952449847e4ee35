/** Makes a scenario in which the owner of a busy actor often loses it unawares. Many invocations read much before they write, which makes that likely. */
import { drawOperations, evenMoments } from '../workloads/draw-operations.js';
import type { NotebookOperation } from '../workloads/notebook-client.js';
import { notebookScenario } from './notebook-scenario.js';
import type { Scenario } from '../../../src/core/scenario.js';
import { SECOND } from '../../../src/core/time.js';
import type { NodeHooks } from '../../../src/kelpie/runtime.js';

const BOOK = 'notebook:b1';

export const zombieScenario = (design: Required<Pick<Scenario, 'id' | 'summary' | 'sometimes'>>, hooks: NodeHooks = {}): Scenario =>
  notebookScenario({
    ...design,
    offers: ['process', 'clock', 'schedule', 'database', 'cluster'],
    faultFactor: 3,
    chaosMicros: [8 * SECOND, 12 * SECOND, 20 * SECOND],
    knobs: {
      leaseMicros: { min: 2_500_000, max: 3 * SECOND, normal: 2_500_000 },
      // Short, so that another node takes over while the commit of the old holder is still young enough to be accepted.
      forwardMicros: { min: 700_000, max: 2 * SECOND, normal: SECOND },
      idleMicros: { min: 10 * SECOND, max: 20 * SECOND, normal: 20 * SECOND },
    },
    targetActor: BOOK,
    books: [BOOK],
    program: () => ({ hooks }),
    writtenInSetUp: true,
    draw(random, chaosMicros) {
      const count = random.fork('sizes').between(12, 30);
      const moments = evenMoments(count, chaosMicros);
      const operations = drawOperations(random, 3, moments, (own, slot): NotebookOperation => {
        if (own.chance(1, 5)) return { ...slot, kind: 'read', book: BOOK };
        if (own.chance(1, 2)) return { ...slot, kind: 'jot', book: BOOK };
        return { ...slot, kind: 'write', book: BOOK, reads: own.pick([0, 5, 20]) };
      });
      return { nodes: 3, clients: 3, operations };
    },
  });
