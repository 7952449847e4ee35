/** Most seeds that deploy new code for generated actors do so by a rollout, so that the versions differ between the nodes. */
import type { Micros, Random } from '../../../src/core/ports.js';
import { drawRollout, type Rollout, ROLLOUT_KINDS } from '../../../src/core/rollout.js';
import type { Workload } from '../../../src/core/run.js';
import { serverIds, type Stage } from '../../../src/core/scenario.js';

/** The version of the first deployment. A rollout brings that one, and the others have no effect. */
function deployedVersion({ operations }: Workload): number | undefined {
  const deployment = operations.find(({ kind }) => kind === 'deploy');
  return deployment && Number(deployment['version']);
}

/** Deployments begin at 1, so a third of the rollouts keep the version of the state, and a third skip one. */
const PREVIOUS_VERSION = 1;

export function drawProgramRollout(random: Random, workload: Workload, workMicros: Micros): Rollout | undefined {
  const version = deployedVersion(workload);
  if (version === undefined) return undefined;
  const rollout = drawRollout(random, { kinds: ROLLOUT_KINDS, hosts: serverIds(workload), workMicros, operations: workload.operations });
  // Older code refuses a newer state, so only the current version can read everything back.
  return rollout?.kind === 'rollback' && version > PREVIOUS_VERSION ? { ...rollout, isRepeated: true } : rollout;
}

/** Undefined in a run without a rollout. */
export function nodeVersion({ rollout, isPrevious, workload }: Stage): number | undefined {
  if (rollout === undefined) return undefined;
  return isPrevious === true ? PREVIOUS_VERSION : (deployedVersion(workload) ?? PREVIOUS_VERSION);
}
