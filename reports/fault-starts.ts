/** The events at which the episodes of faults begin. */
import type { FaultReport } from '../src/core/run.js';
import type { WorldEvent } from '../src/core/trace.js';

export type FaultStart = Extract<WorldEvent, { readonly type: 'fault' }>;

/** Whether the episode of this event did anything in its run. */
export const hasFired = (faults: readonly FaultReport[], { fault, label }: Pick<FaultStart, 'fault' | 'label'>): boolean =>
  faults.some(({ id, fired, idleEpisodes }) => id === fault && fired > 0 && idleEpisodes?.includes(label) !== true);
