/** A value of the user's program in one short line. It runs none of that program's code, so a recorded run stays the same as any other. */
import { inspect, types } from 'node:util';

const LENGTH_MAX = 80;

function textOf(value: unknown): string {
  if (types.isNativeError(value) || value instanceof Error) return `${value.name}: ${value.message}`.replace(/\n.*/s, '');
  // A method that ends with `expect(...)` returns Chai's proxy.
  if (types.isProxy(value) && inspect(value, { depth: -1, customInspect: false }).includes('Assertion')) return 'undefined';
  const whole = inspect(value, { depth: 2, breakLength: Number.POSITIVE_INFINITY, compact: true, customInspect: false });
  // The fields of a client or a socket say nothing, so an instance that does not fit has only its class.
  const [, name] = whole.length > LENGTH_MAX ? (/^(?:<ref \*\d+> )?([A-Z]\w*) \{/.exec(whole) ?? []) : [];
  return name === undefined ? whole.replace(/\n\s*/g, ' ') : `[${name}]`;
}

export function shownValue(value: unknown): string {
  const text = textOf(value);
  return text.length > LENGTH_MAX ? `${text.slice(0, LENGTH_MAX)}...` : text;
}
