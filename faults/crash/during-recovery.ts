/**
 * A process dies at a rare step, and its machine loses power while the next process recovers. That one has read data which was never synced,
 * or has announced its return to the others. The machine may then stay down until the faults heal.
 */
import type { CompanionFault, Fault } from '../../src/core/fault.js';
import { POWER_LOSS } from '../../src/core/fault-effects.js';
import type { Micros, NodeId } from '../../src/core/ports.js';
import { INNER_STEP_KINDS, type Step } from '../../src/core/steps.js';
import { LASTING_EPISODE, nodeNames, parameters, setting } from '../parameters.js';
import { beyondTimeout, isHit, oneIn } from '../rarity.js';
import { AT_ONCE_MICROS, faultOfAction } from '../step-actions.js';

const OUTAGE_MICROS_MAX: Micros = 12_000_000;
/** The power fails within one of these numbers of steps after the restart. */
const RECOVERY_STEPS: readonly number[] = [8, 16, 64];
/** Before a sync, most is at stake. */
const SYNC_WEIGHT = 32;

const isSync = ({ operation }: Step): boolean => operation.verb === 'sync';

/** Sees the steps after the restart, and says at which one the power fails. */
type Fuse = (step: Step) => boolean;

const afterSteps =
  (steps: number): Fuse =>
  () =>
    steps-- <= 0;

/** The last moment at which the data that the process has found and acted on is still unsynced. */
function beforeFirstSync(): Fuse {
  let hasActed = false;
  return (step) => (hasActed ||= step.operation.kind !== 'disk') && isSync(step);
}

const fields = parameters({ nodes: nodeNames((_, budget) => budget.nodes), oneIn, hitsMax: setting(1, 4) }, LASTING_EPISODE);

export const duringRecovery: Fault<ReturnType<typeof fields.draw>> = {
  id: 'crash/during-recovery',
  summary: 'A process is killed at a rare step, and its machine loses power soon after the restart',
  needs: ['process'],
  effects: POWER_LOSS,
  core: false,
  allowed: (budget) => budget.downMax > 0,
  places: ['crash/kill-process', 'crash/power-loss'],
  ...fields,
  chooseSteps(params, random, context) {
    const recovering = new Map<NodeId, Fuse>();
    let hits = 0;
    const mayKill = (host: NodeId): boolean => context.mayFall(host) && context.allows?.('kill', host) !== false;

    const kill = (step: Step): CompanionFault | undefined => {
      const { host, operation } = step;
      if (hits >= params.hitsMax || !params.nodes.includes(host) || !INNER_STEP_KINDS.includes(operation.kind)) return undefined;
      if (!isHit(random, step, params.oneIn, isSync(step) ? SYNC_WEIGHT : 1) || !mayKill(host)) return undefined;
      hits++;
      recovering.set(host, isSync(step) && random.chance(2, 3) ? beforeFirstSync() : afterSteps(random.int(random.pick(RECOVERY_STEPS))));
      const durationMicros = random.chance(2, 3) ? AT_ONCE_MICROS : beyondTimeout(random, context.timeouts(), OUTAGE_MICROS_MAX);
      return { id: 'crash/kill-process', params: { startMicros: 0, durationMicros, nodes: [host] } };
    };

    return (step) => {
      const { host } = step;
      const fuse = recovering.get(host);
      if (fuse === undefined) return kill(step);
      if (!fuse(step) || !mayKill(host)) return undefined;
      recovering.delete(host);
      return faultOfAction(host, { action: 'power-loss', durationMicros: random.chance(2, 3) ? AT_ONCE_MICROS : params.durationMicros });
    };
  },
};
