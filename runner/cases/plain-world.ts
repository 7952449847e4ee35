/** A world without randomness, for shrinking and exploring: every message takes equally long, and none is lost. */
import type { Scenario } from '../../src/core/scenario.js';
import type { Micros } from '../../src/core/ports.js';
import type { Case, NetworkShape } from '../../src/core/run.js';
import { canonical } from '../../src/core/trace.js';

const PLAIN_NETWORK: NetworkShape = {
  latencyMicrosMin: 1_000,
  latencyMicrosMax: 1_000,
  jitterMicros: 0,
  tailOneIn: 0,
  tailMicros: 0,
  bytesPerSecond: 0,
};

/** Times are not rounded to a grid. */
export const PLAIN_QUANTUM_MICROS: Micros = 1;

/** The plainest network that a scenario can have: it may fix settings. */
export const plainNetworkOf = ({ network }: Pick<Scenario, 'network'>): NetworkShape => ({ ...PLAIN_NETWORK, ...network });

export const isPlainNetwork = (network: NetworkShape, scenario: Pick<Scenario, 'network'> = {}): boolean =>
  canonical(network) === canonical(plainNetworkOf(scenario));

export function withUsualMachines(run: Case): Case {
  const { fastMachines: _fast, ...usual } = run;
  return usual;
}
