/** The thread of a case pool. Runs one case for each order and returns its verdict. Only `case-pool.ts` loads it. */
import type { HeldLink } from '../../src/core/hosts.js';
import type { TraceEvent } from '../../src/core/trace.js';
import type { Case, Run } from '../../src/core/run.js';
import { type CaseVerdict, verdictOf, verdictWithin } from './case-verdict.js';
import { EffectsHash } from './effects.js';
import { statementsSoFar } from '../../src/servers/statement-count.js';
import { type Limited, LimitWatch, type RunLimit } from './run-limit.js';
import { startMeasuring } from './work.js';
import { Horizon, type Moment } from './horizon.js';
import { keepStandIns } from '../../src/sim/guard/guard.js';
import { keepAlive, startOrder, withStacks } from './pool-thread.js';
import { loadCatalogue, simulateCase, progressReporter } from './simulate-case.js';
import type { BatchProgressBuffers } from './batch-progress.js';
import type { Redraw } from '../../src/sim/simulate-options.js';

export interface CaseOrder {
  readonly run: Case;
  readonly disabled: readonly string[];
  readonly redraw?: Redraw;
  readonly heldLinks?: readonly HeldLink[];
  readonly record?: boolean;
  /** Whether the response has the whole result. */
  readonly wantsRun?: boolean;
  readonly limit?: RunLimit | undefined;
  /** Ends the run soon after this moment of another one. */
  readonly soonAfter?: Moment | undefined;
  readonly batchProgress: BatchProgressBuffers;
  /** A module that exports `catalogue`. */
  readonly catalogueUrl: string;
}

export type CaseAnswer =
  | {
      readonly kind: 'done';
      readonly verdict: CaseVerdict;
      readonly trace: readonly TraceEvent[];
      readonly hasFired: boolean;
      readonly statements: number;
      readonly limited: Limited | undefined;
      readonly run?: Run;
    }
  /** The catalogue does not have the parts of the case. */
  | { readonly kind: 'refused'; readonly reason: string };

/** Rejects if an assertion of the simulator fails. */
export default async function judge(order: CaseOrder): Promise<CaseAnswer> {
  const batchProgress = startOrder(order.batchProgress);
  const catalogue = await loadCatalogue(order.catalogueUrl);
  if (typeof catalogue === 'string') return { kind: 'refused', reason: catalogue };
  // Saves replacing some hundred globals for each run.
  keepStandIns();
  batchProgress.begin(0);
  const effects = new EffectsHash();
  const workOf = startMeasuring();
  const statementsBefore = statementsSoFar();
  const limit = order.limit && new LimitWatch(order.limit);
  const onProgress = progressReporter(batchProgress.progress);
  const horizon = order.soonAfter && new Horizon(order.soonAfter);
  const simulate = (): ReturnType<typeof simulateCase> =>
    simulateCase(order.run, catalogue, {
      disabled: order.disabled,
      ...(order.redraw === undefined ? {} : { redraw: order.redraw }),
      heldLinks: order.heldLinks,
      record: order.record === true,
      listeners: [effects.listener],
      onProgress: limit?.after(onProgress) ?? onProgress,
      ...(horizon && { endsAt: horizon.endsAt }),
      keepAlive,
    });
  const simulated = await (order.wantsRun === true ? withStacks(simulate) : simulate());
  if (typeof simulated === 'string') return { kind: 'refused', reason: simulated };
  return {
    kind: 'done',
    verdict: verdictWithin({ ...verdictOf(simulated.run, effects.digest()), work: workOf(simulated.run) }, horizon),
    trace: simulated.trace,
    hasFired: simulated.run.faults.some(({ fired }) => fired > 0),
    statements: statementsSoFar() - statementsBefore,
    limited: limit?.reached,
    ...(order.wantsRun === true && { run: simulated.run }),
  };
}
