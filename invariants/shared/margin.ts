/**
 * The one margin of the upper bounds of time. It covers the drift of clocks, the rounding of timers, the batches of the database and a few
 * uncounted messages. A bug that costs time usually costs a whole timeout, so a wide margin hides few, and a narrow one fails correct runs.
 */
import type { Micros } from '../../src/core/ports.js';

const MARGIN_MICROS: Micros = 500_000;

export const withMargin = (boundMicros: Micros): Micros => Math.ceil((3 * boundMicros) / 2) + MARGIN_MICROS;
