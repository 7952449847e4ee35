/**
 * The whole database responds to nobody for longer than leases and timeouts last. It comes back briefly and fails again, as a cluster does whose
 * recovery keeps failing, so the next outage meets the recovery from the last one.
 */
import { judging } from '../../src/core/fault.js';
import { SECOND } from '../../src/core/time.js';
import { type EpisodeRange, nodeNames, parameters, setting } from '../parameters.js';

const EPISODE: EpisodeRange = { shortestMicros: 25 * SECOND, longest: { numerator: 3, denominator: 4 } };
const CHAOS_MICROS_MIN = 60 * SECOND;
/** With fewer servers it would be a partition, so shrinking keeps all. */
const allServers = { ...nodeNames((_random, budget) => budget.nodes), shrink: () => [] };

export const outage = judging('database', {
  id: 'database/outage',
  summary: 'FoundationDB responds to no server for about 20 seconds, and fails again shortly after it returns',
  needs: ['database'],
  effects: ['delay'],
  core: false,
  allowed: ({ chaosMicros }) => chaosMicros >= CHAOS_MICROS_MIN,
  ...parameters({ nodes: allServers, downMicros: setting(18 * SECOND, 22 * SECOND), upMicros: setting(SECOND / 10, SECOND) }, EPISODE),
  judge({ node }, { nodes, durationMicros, downMicros, upMicros }, _random, elapsedMicros) {
    // Counted from the end, so that the episode ends with a whole outage.
    const leftMicros = (durationMicros - elapsedMicros) % (downMicros + upMicros);
    const isDown = leftMicros > 0 && leftMicros <= downMicros;
    return isDown && nodes.includes(node) ? { kind: 'delay', micros: leftMicros } : undefined;
  },
});
