/** Servers restart from checkpoints many times. In most seeds their disks lie, and a log in the database makes up for that. */
import { type Scenario, serverIds } from '../../src/core/scenario.js';
import { checkpointScenario } from '../shared/builders/checkpoint-scenario.js';
import { checkpointGoals } from '../shared/builders/coverage-goals.js';
import { SECOND } from '../../src/core/time.js';

/** Enough for three checkpoints with the normal settings. */
const FIRST_PUTS = 6;

const scenario = checkpointScenario({
  id: 'checkpoint-restore',
  summary: 'Servers restart from checkpoints, on honest disks and on disks that lie',
  sometimes: checkpointGoals,
  lyingDisks: true,
});

export const checkpointRestore: Scenario = {
  ...scenario,
  // The servers are down for much of the chaos phase, and would have no checkpoint for its faults to damage.
  async setUp(platform, stage) {
    const put = { kind: 'put', client: 0, atMicros: 0, deadlineMicros: 10 * SECOND, times: 1, copies: 1 };
    const puts = serverIds(stage.workload).flatMap((node) =>
      Array.from({ length: FIRST_PUTS }, (_, nth) => ({ ...put, node, op: `first-${node}-${nth}` })),
    );
    await scenario.client(platform, stage, puts);
  },
  mainFaults: {
    'crash/kill': 8,
    'disk/bit-rot': 4,
    'disk/stale-read': 1,
    'disk/phantom-write': 1,
    'disk/misdirected-read': 1,
    'disk/fsync-lie': 1,
    'disk/swapped': 1,
  },
};
