/** Servers on honest disks die between the steps that publish a checkpoint. The checkpoint must be whole or absent. */
import type { Scenario } from '../../src/core/scenario.js';
import { checkpointScenario } from '../shared/builders/checkpoint-scenario.js';
import { checkpointGoals, goalsOf } from '../shared/builders/coverage-goals.js';

export const tornCheckpoints: Scenario = {
  ...checkpointScenario({
    id: 'torn-checkpoints',
    summary: 'Servers die in the middle of saving a checkpoint, on honest disks',
    sometimes: goalsOf(checkpointGoals, 'checkpoint restored'),
    lyingDisks: false,
  }),
  faultFactor: 0.5,
  mainFaults: { 'crash/kill': 8, 'crash/kill-after-write': 4, 'disk/fsync-fail': 3, 'disk/lost-unsynced': 2 },
};
