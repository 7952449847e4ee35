/** Servers restart from checkpoints many times. In most seeds their disks lie, and a log in the database makes up for that. */
import type { Scenario } from '../src/core/scenario.js';
import type { KelpieParts } from '../src/kelpie/parts.js';
import { checkpointScenario } from './builders/checkpoint-scenario.js';
import { checkpointGoals } from './builders/coverage-goals.js';

export const checkpointRestore: Scenario<KelpieParts> = {
  ...checkpointScenario({
    id: 'checkpoint-restore',
    summary: 'Servers restart from checkpoints, on honest disks and on disks that lie',
    sometimes: checkpointGoals,
    lyingDisks: true,
  }),
  mainFaults: {
    'crash/kill': 8,
    'disk/bit-rot': 4,
    'disk/stale-read': 2,
    'disk/phantom-write': 2,
    'disk/misdirected-read': 1,
    'disk/fsync-lie': 1,
    'disk/swapped': 1,
  },
};
