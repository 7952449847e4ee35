/** Adds to what is known of a recorded event. */
import type { Observed } from '../../../src/core/observed.js';
import type { TraceEvent } from '../../../src/core/trace.js';
import { cut } from '../../../src/core/values.js';

export function observe(event: TraceEvent, more: Observed): void {
  event.observed = { ...event.observed, ...more };
}

const MESSAGE_LENGTH_MAX = 120;
export const UNCUT_LENGTH_MAX = 2_000;

/** For `Observed`: each text on one short line, and more of all of them. */
export const messagesOf = (texts: readonly string[]): Pick<Observed, 'messages' | 'uncut'> => ({
  messages: texts.map((text) => cut(text.replace(/\s+/g, ' ').trim(), MESSAGE_LENGTH_MAX)),
  uncut: texts.join(' ').slice(0, UNCUT_LENGTH_MAX),
});
