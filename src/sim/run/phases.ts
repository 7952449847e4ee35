/** The phases of a run, and their constants. */
import type { Micros, NodeId } from '../../core/ports.js';
import type { Caveat, Limits, Verdict } from '../../core/run.js';
import type { PhaseControl } from '../../core/scenario.js';
import type { Ending, Kernel } from '../kernel/kernel.js';

export type Phase = 'setup' | 'chaos' | 'heal' | 'verify' | 'end';

/** How often convergence is checked after healing. */
export const CONVERGENCE_TICK_MICROS: Micros = 100_000;
/** The machine that sets up and reads back. Faults never target it. */
export const OBSERVER: NodeId = 'observer';

export const UNFINISHED: Caveat = {
  id: 'unfinished',
  text: "A run did not finish in time, so its last checks were not made. The profile 'beyond-budget' allows that.",
};

/** A phase begins in an event of the world. The client then continues in an event of its own. */
export function phaseControl(kernel: Kernel, begin: Readonly<Record<'chaos' | 'heal', () => void>>): PhaseControl {
  const enter = (phase: 'chaos' | 'heal'): Promise<void> => {
    const client = kernel.current;
    return new Promise((resolve) => {
      kernel.after(0, undefined, phase, () => {
        begin[phase]();
        kernel.after(0, client, 'phase begun', resolve);
      });
    });
  };
  return { beginChaos: () => enter('chaos'), heal: () => enter('heal') };
}

/** Undefined if the run was stopped, and so has its verdict from elsewhere. */
export function verdictOfEnding(
  ending: Ending,
  phase: Phase,
  pending: readonly string[],
  limits: Limits,
): { verdict: Verdict; reason: string } | undefined {
  if (ending.kind === 'idle')
    return { verdict: 'hang', reason: `no event is pending, but ${pending[0] ?? `the ${phase} phase waits for a promise`}` };
  if (ending.kind === 'hung') return { verdict: 'hang', reason: ending.reason };
  if (ending.kind !== 'limit') return undefined;
  const verdict = ending.limit === 'simMicros' ? 'unknown' : 'hang';
  return { verdict, reason: `limit reached: ${ending.limit} = ${limits[ending.limit]} in the ${phase} phase` };
}
