/** Reads durations that users type: `500ms`, `60s`, `1.5m`. */
import type { Micros } from '../../src/core/ports.js';
import { UsageError } from '../../src/core/usage-error.js';

const MICROS: Readonly<Record<string, number>> = { us: 1, ms: 1_000, s: 1_000_000, m: 60_000_000, h: 3_600_000_000 };

/** Throws UsageError, which names the flag, when the text is not a positive duration. */
export function parseDuration(flag: string, text: string): Micros {
  const match = /^(\d+(?:\.\d+)?)(us|ms|s|m|h)$/.exec(text.trim());
  const unit = MICROS[match?.[2] ?? ''];
  const wrong = (why: string): UsageError =>
    new UsageError(`${flag} '${text}' ${why}; write a number and a unit, such as 500ms, 60s or 10m`);
  if (match === null || unit === undefined) throw wrong('is not a duration');
  const micros = Math.round(Number(match[1]) * unit);
  if (micros < 1) throw wrong('is shorter than one microsecond');
  if (!Number.isSafeInteger(micros)) throw wrong('is too long');
  return micros;
}
