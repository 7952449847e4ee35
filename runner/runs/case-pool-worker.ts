/** The thread of a case pool. Runs one case for each order and returns its verdict. Only `case-pool.ts` loads it. */
import type { Case, Run } from '../../src/core/run.js';
import { verdictOf, verdictWithin } from './case-verdict.js';
import { EffectsHash, EffectsTrail } from './effects.js';
import { statementsSoFar } from '../../src/servers/statement-count.js';
import { LimitWatch, type RunLimit } from './run-limit.js';
import { startMeasuring } from './work.js';
import { Horizon, type Moment } from './horizon.js';
import { keepStandIns } from '../../src/sim/guard/guard.js';
import { openOrder, type Order } from './open-order.js';
import { withStacks } from './pool-thread.js';
import { simulateCase } from './simulate-case.js';
import type { Rerun, Variation } from './reruns.js';
import type { TraceEvent } from '../../src/core/trace.js';

export interface CaseOrder extends Order, Variation {
  readonly run: Case;
  readonly record?: boolean;
  /** The trace has only the events that invariants get, without their sources. That costs much less than `record`. */
  readonly keepsEvents?: boolean;
  /** Whether the response has the whole result. */
  readonly wantsRun?: boolean;
  readonly limit?: RunLimit | undefined;
  /** Ends the run soon after this moment of another one. */
  readonly soonAfter?: Moment | undefined;
  /** Checks nothing, and returns the run's `EffectsTrail`. It ends where it leaves the given one. */
  readonly trail?: { readonly follows?: Int32Array };
}

export type CaseAnswer =
  | (Rerun & { readonly kind: 'done'; readonly run?: Run; readonly trail?: Int32Array })
  /** The catalogue does not have the parts of the case. */
  | { readonly kind: 'refused'; readonly reason: string };

/** Rejects if an assertion of the simulator fails. */
export default async function judge(order: CaseOrder): Promise<CaseAnswer> {
  const opened = await openOrder(order);
  if (typeof opened === 'string') return { kind: 'refused', reason: opened };
  const { catalogue, watching } = opened;
  // Saves replacing some hundred globals for each run.
  keepStandIns();
  const effects = new EffectsHash();
  const workOf = startMeasuring();
  const statementsBefore = statementsSoFar();
  const limit = order.limit && new LimitWatch(order.limit);
  const horizon = order.soonAfter && new Horizon(order.soonAfter);
  const trail = order.trail && new EffectsTrail(order.trail.follows);
  const kept: TraceEvent[] = [];
  const listeners = order.keepsEvents === true ? [effects.listener, (event: TraceEvent) => void kept.push(event)] : [effects.listener];
  const simulate = (): ReturnType<typeof simulateCase> =>
    simulateCase(order.run, catalogue, {
      ...watching,
      disabled: order.disabled ?? [],
      ...(order.redraw === undefined ? {} : { redraw: order.redraw }),
      heldLinks: order.heldLinks,
      record: order.record === true,
      tlc: order.wantsRun === true || order.record === true ? 'reasons' : 'verdict',
      ...(limit && { onProgress: limit.after(watching.onProgress) }),
      ...(horizon && { endsAt: horizon.endsAt }),
      ...(trail === undefined ? { listeners } : { judged: false, endsAt: trail.endsAt }),
    });
  const simulated = await (order.wantsRun === true ? withStacks(simulate) : simulate());
  if (typeof simulated === 'string') return { kind: 'refused', reason: simulated };
  return {
    kind: 'done',
    verdict: verdictWithin({ ...verdictOf(simulated.run, effects.digest()), work: workOf(simulated.run) }, horizon),
    trace: order.keepsEvents === true ? kept : simulated.trace,
    hasFired: simulated.run.faults.some(({ fired }) => fired > 0),
    statements: statementsSoFar() - statementsBefore,
    limited: limit?.reached,
    ...(order.wantsRun === true && { run: simulated.run }),
    ...(trail && { trail: trail.digests() }),
  };
}
