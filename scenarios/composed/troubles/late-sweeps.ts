/** A node sweeps the claims of its earlier incarnations in the background. With few actors, that would always end before the first call. */
import type { Micros } from '../../../src/core/ports.js';
import type { TroublePart } from '../parts.js';

export const lateSweeps: TroublePart<{ readonly lastsMicros: Micros }> = {
  name: 'late sweeps',
  share: 0,
  draw: (_random, _nodes, chaosMicros) => ({ lastsMicros: chaosMicros }),
  async perform({ cluster, clock, begin }, { lastsMicros }) {
    begin('delays the sweep of each node that restarts');
    cluster.sweepDelays++;
    await clock.sleep(lastsMicros);
    cluster.sweepDelays--;
  },
};
