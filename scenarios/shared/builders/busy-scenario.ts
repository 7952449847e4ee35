/**
 * Makes a scenario in which every kind of call and migration is under way all the time. Other scenarios are short, and most of their faults meet an
 * idle node. Here each run takes the rare paths of the runtime several times.
 */
import type { Micros, Platform, Random } from '../../../src/core/ports.js';
import type { Scenario } from '../../../src/core/scenario.js';
import { SECOND } from '../../../src/core/time.js';
import { Migrations } from '../../../src/kelpie/migration/migrations.js';
import { drawOperations, evenMoments, numbered, type OperationSlot, pickHot } from '../workloads/draw-operations.js';
import type { NotebookOperation } from '../workloads/notebook-client.js';
import type { KelpieKnobs, KelpieProgram } from './kelpie-system.js';
import { notebookScenario } from './notebook-scenario.js';
import { OWNERSHIP_PROBES } from './probes.js';

export const BUSY_NODES = numbered('n', 3);
const CLIENTS = 8;
const IDS = numbered('b', 3);
/** It calls nobody, so no two calls wait for each other. */
const CONSULTED = 'b3';
const CALLERS = ['notebook:b1', 'notebook:b2', 'diary:d1', 'diary:d2'];
const BOOKS = [...CALLERS, `notebook:${CONSULTED}`];
const KINDS = ['write', 'jot', 'ponder', 'repeat', 'resend', 'spoil', 'consult', 'relay', 'read', 'migrate', 'migrate', 'migrate'] as const;
const OPERATION_EVERY_MICROS: Micros = 200_000;
const OPERATIONS_MAX = 200;
/** Transactions last long enough for faults to begin in them, and never time out by themselves. */
export const STEADY_NETWORK = { latencyMicrosMin: 4_000, latencyMicrosMax: 16_000, jitterMicros: 0, tailOneIn: 0, bytesPerSecond: 0 };

function drawOperation(random: Random, slot: OperationSlot): NotebookOperation {
  const book = pickHot(random, BOOKS);
  const kind = random.pick(KINDS);
  switch (kind) {
    case 'write':
      return { ...slot, kind, book, reads: random.int(4) };
    case 'ponder':
    case 'resend':
      return { ...slot, kind, book, micros: random.int(SECOND) };
    case 'repeat':
      return { ...slot, kind, book, times: 2 };
    case 'spoil':
      return { ...slot, kind, book, how: 'panic' };
    case 'consult':
      return { ...slot, kind, book: random.pick(CALLERS), other: CONSULTED, micros: random.int(SECOND), refuses: random.chance(1, 2) };
    case 'relay':
      return { ...slot, kind, path: IDS.slice(random.int(2)) };
    case 'migrate':
      return { ...slot, kind, book, to: random.pick(BUSY_NODES) };
    case 'jot':
    case 'read':
      return { ...slot, kind, book };
  }
}

interface Design extends Required<Pick<Scenario, 'id' | 'summary' | 'sometimes' | 'chaosMicros' | 'mainFaults'>> {
  readonly knobs?: KelpieKnobs;
  /** What differs on this node. */
  readonly program?: (platform: Platform) => Partial<KelpieProgram>;
}

export function busyScenario({ mainFaults, knobs, program, ...design }: Design): Scenario {
  const scenario = notebookScenario({
    ...design,
    faultFactor: 0.2,
    knobs: { idleMicros: { min: 200_000, max: 5 * SECOND, normal: 1_500_000 }, ...knobs },
    targetActor: 'notebook:b1',
    books: BOOKS,
    program: (platform) => ({
      services: [new Migrations()],
      hooks: OWNERSHIP_PROBES,
      ...program?.(platform),
    }),
    draw(random, chaosMicros) {
      const moments = evenMoments(Math.min(Math.ceil(chaosMicros / OPERATION_EVERY_MICROS), OPERATIONS_MAX), chaosMicros);
      return { nodes: BUSY_NODES.length, clients: CLIENTS, operations: drawOperations(random, CLIENTS, moments, drawOperation) };
    },
  });
  return { ...scenario, mainFaults, network: STEADY_NETWORK };
}
