/** What crash points and `explore` take from the options of a scenario. They search one case, so it has what only some seeds would have. */
import type { Micros } from '../../src/core/ports.js';
import { rolloutMicrosMax } from '../../src/core/rollout.js';
import type { Case, Seed, Workload } from '../../src/core/run.js';
import type { Scenario } from '../../src/core/scenario.js';
import { randomOf } from '../../src/sim/random.js';
import { limitsOf } from './draw.js';

/** Nearly always enough to get a rollout that upgrades a host. */
const ROLLOUT_DRAWS = 20;

type Searched = Pick<Case, 'clockReadMicros' | 'rollout' | 'limits'>;

export function searchedSettings(scenario: Scenario, seed: Seed, workload: Workload, chaosMicros: Micros): Searched {
  const random = randomOf(seed).fork('searched rollout');
  const drawn = Array.from({ length: ROLLOUT_DRAWS }, (_, nth) => scenario.drawRollout?.(random.fork(`${nth}`), workload, chaosMicros));
  const rollout = drawn.find((one) => one !== undefined && one.waves.length > 0) ?? drawn.find((one) => one !== undefined);
  return {
    ...(scenario.timeInCallbacks !== false && { clockReadMicros: 1 }),
    ...(rollout && { rollout }),
    limits: limitsOf(chaosMicros + rolloutMicrosMax(rollout), scenario.convergenceMicros),
  };
}
