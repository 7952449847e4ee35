/** What a module of a user finds under the name of this package when a page simulates it: all that needs nothing of Node. */
export { FAMILIES } from '../../../src/core/fault.js';
export { defineFault, defineInvariant, defineScenario } from '../../entries/definitions.js';
export * from '../../../src/core/ports.js';
export * from '../../../src/core/run.js';
export { CAPABILITIES, DATABASE_ADDRESS, serviceAddress } from '../../../src/core/seams.js';
export { OperationFailed, RequestError } from '../../../src/simulation-api/sim.js';
export { simulation } from '../../../src/simulation-api/simulation.js';
export { workload } from '../../../src/simulation-api/workloads/workload.js';
export { canonical, encodeEvent } from '../../../src/core/trace.js';
export { UsageError } from '../../../src/core/usage-error.js';

/** The config of a project, with its type checked by the package. */
export const defineConfig = <Config>(config: Config): Config => config;
