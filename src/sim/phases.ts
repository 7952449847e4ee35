/** The phases of a run, and their constants. */
import type { Micros, NodeId } from '../core/ports.js';
import type { Caveat } from '../core/run.js';

export type Phase = 'setup' | 'chaos' | 'heal' | 'verify' | 'end';

/** How often convergence is checked after healing. */
export const CONVERGENCE_TICK_MICROS: Micros = 100_000;
/** The machine that sets up and reads back. Faults never target it. */
export const OBSERVER: NodeId = 'observer';

export const UNFINISHED: Caveat = {
  id: 'unfinished',
  text: "A run did not finish in time, so its last checks were not made. The profile 'beyond-budget' allows that.",
};
