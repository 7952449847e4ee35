/** What the charts over simulated time share. */
import type { Micros } from '../../../src/core/ports.js';

export type Period = readonly [from: Micros, to: Micros];

/** About the width of a letter, to see whether a label fits. */
export const LETTER = 6.4;

/** At most 16 round times. */
export function ticksOf([from, to]: Period): readonly Micros[] {
  const power = 10 ** Math.max(0, Math.floor(Math.log10((to - from) / 8)));
  const step = power * ([1, 2, 5].find((factor) => (to - from) / (power * factor) <= 15) ?? 10);
  const first = Math.ceil(from / step);
  return Array.from({ length: Math.floor(to / step) - first + 1 }, (_, at) => (first + at) * step);
}
