/** The case that a sweep adds its faults to: a workload of the scenario in a plain world, with exact times. */
import type { Seed } from '../../../src/core/run.js';
import type { Scenario } from '../../../src/core/scenario.js';
import { workloadOf } from '../../cases/draw.js';
import { effectLimitsIn } from '../../cases/draw-effects.js';
import { PLAIN_QUANTUM_MICROS, plainNetworkOf } from '../../cases/plain-world.js';
import type { Sweep } from './crash-points.js';
import { HASH_VERSION } from '../../../src/core/trace.js';
import { searchedSettings } from '../../cases/searched-settings.js';

/** The seed decides the workload, and what the programs draw. It has one round, since a fault lengthens the chaos phase. */
export function sweptCase(scenario: Scenario, seed: Seed, bug?: string): Pick<Sweep, 'run' | 'servers' | 'downMax'> {
  const { workload, chaosMicros } = scenario.small?.() ?? workloadOf(seed, { ...scenario, rounds: [1] });
  const { nodes: servers, downMax } = scenario.budget(workload, chaosMicros);
  const effectLimits = effectLimitsIn(scenario);
  return {
    servers,
    downMax,
    run: {
      version: 1,
      hashVersion: HASH_VERSION,
      seed,
      scenario: scenario.id,
      profile: 'none',
      ...(bug === undefined ? {} : { bug }),
      strategy: { kind: 'fifo' },
      quantumMicros: PLAIN_QUANTUM_MICROS,
      faults: [],
      ...(effectLimits === undefined ? {} : { effectLimits }),
      network: plainNetworkOf(scenario),
      workload,
      knobs: Object.fromEntries(Object.entries(scenario.knobs ?? {}).map(([name, { normal }]) => [name, normal])),
      chaosMicros,
      ...searchedSettings(scenario, seed, workload, chaosMicros),
    },
  };
}
