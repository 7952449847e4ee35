/** Thread of `fault-effects-pool.ts`: repeats a run, and returns its effects or compares them with those of the complete run. */
import type { Case } from '../../../src/core/run.js';
import type { TraceEvent } from '../../../src/core/trace.js';
import { EffectsHash } from '../../runs/effects.js';
import { keepAlive, startOrder } from '../../runs/pool-thread.js';
import { loadCatalogue, simulateCase, progressReporter } from '../../runs/simulate-case.js';
import type { BatchProgressBuffers } from '../../runs/batch-progress.js';

export interface FaultEffectOrder {
  readonly run: Case;
  /** Labels of the faults that are disabled. */
  readonly disabled: readonly string[];
  /** Steps of the run with all its faults, to compare with. When absent, the steps of this run are returned. */
  readonly whole?: Steps;
  readonly batchProgress: BatchProgressBuffers;
  /** A module that exports `catalogue`. */
  readonly catalogueUrl: string;
}

/** For each effect of a run, in order, 32 bits of the digest of all effects so far. */
export type Steps = Int32Array;

export type FaultEffectAnswer =
  | { readonly kind: 'steps'; readonly steps: Steps }
  | { readonly kind: 'compared'; readonly differs: boolean }
  /** The catalogue does not have all parts of the case. */
  | { readonly kind: 'refused'; readonly reason: string };

/** Rejects when an assertion of the simulator fails. */
export default async function repeatRun({
  run,
  disabled,
  whole,
  batchProgress: buffers,
  catalogueUrl,
}: FaultEffectOrder): Promise<FaultEffectAnswer> {
  const batchProgress = startOrder(buffers);
  const catalogue = await loadCatalogue(catalogueUrl);
  if (typeof catalogue === 'string') return { kind: 'refused', reason: catalogue };
  batchProgress.begin(0);
  const effects = new EffectsHash();
  const steps: number[] = [];
  let step = 0;
  let differs = false;
  const simulated = await simulateCase(run, catalogue, {
    disabled,
    judged: false,
    keepAlive,
    onProgress: progressReporter(batchProgress.progress),
    endsAt(event: TraceEvent) {
      if (!effects.add(event)) return false;
      if (whole === undefined) steps.push(effects.lane());
      // The run ends at the first difference.
      else differs = whole[step++] !== effects.lane();
      return differs;
    },
  });
  if (typeof simulated === 'string') return { kind: 'refused', reason: simulated };
  if (whole === undefined) return { kind: 'steps', steps: Int32Array.from(steps) };
  return { kind: 'compared', differs: differs || step !== whole.length };
}
