/** When the episode of a fault begins. */
import type { Micros } from '../../core/ports.js';
import { withinRound } from '../../core/rounds.js';
import type { Case, FaultDraw } from '../../core/run.js';
import { randomOf } from '../random.js';
import type { SimulateOptions } from '../simulate-options.js';

/** Counts from `now`. Where later episodes are drawn again, it is any time that is left of the chaos phase. */
export function startOf({ label, params }: FaultDraw, run: Case, redraw: SimulateOptions['redraw'], now: Micros): Micros {
  const startMicros = withinRound(run, params.startMicros);
  if (redraw === undefined || now + startMicros <= redraw.afterMicros) return startMicros;
  const least = Math.max(0, redraw.afterMicros + 1 - now);
  const left = run.chaosMicros - least;
  return left <= 0 ? startMicros : least + randomOf(`${run.seed}`).fork(`redraw/${redraw.nth}/${label}`).int(left);
}
