import type { Micros } from './ports.js';

export const SECOND: Micros = 1_000_000;

/** Node's longest timer, about 25 days. It fires a longer one at once. */
export const TIMER_MILLIS_MAX = 2 ** 31 - 1;
