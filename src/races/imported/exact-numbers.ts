/** JSON in which integers beyond 2^53 are bigints, as 64-bit ids need. Node 20 has no access to the source of a number. */

const LONG_NUMBER = /[:,[]\s*-?\d{16}/;
const STRING_OR_NUMBER = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/g;
/** Begins a string that stands for a bigint. Unicode reserves this character for such internal use. */
const MARK = '\uFDD0';
const MARKED = new RegExp(`"${MARK}(-?\\d+)"`, 'g');

export const mayHaveLongNumber = (json: string): boolean => LONG_NUMBER.test(json);

export function parseExactly(json: string): unknown {
  const isLong = (token: string): boolean => /^-?\d+$/.test(token) && !Number.isSafeInteger(Number(token));
  const marked = json.replace(STRING_OR_NUMBER, (token) => (isLong(token) ? `"${MARK}${token}"` : token));
  return JSON.parse(marked, (_name, value: unknown) =>
    typeof value === 'string' && value.startsWith(MARK) ? BigInt(value.slice(1)) : value,
  );
}

export const exactJson = (value: unknown): string =>
  JSON.stringify(value, (_name, one: unknown) => (typeof one === 'bigint' ? `${MARK}${one}` : one)).replace(MARKED, '$1');
