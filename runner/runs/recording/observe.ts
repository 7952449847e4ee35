/** Adds to what is known of a recorded event. */
import type { Observed } from '../../../src/core/observed.js';
import type { TraceEvent } from '../../../src/core/trace.js';

export function observe(event: TraceEvent, more: Observed): void {
  event.observed = { ...event.observed, ...more };
}

export const cut = (text: string, length: number): string => (text.length <= length ? text : `${text.slice(0, length)}...`);
