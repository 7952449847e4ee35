/** Values of Lua in JavaScript, and the formats that scripts read and write them in. Strings hold one byte a character. */
/** Stands for `null` in JSON. Lua's own `nil` cannot be in a table. */
export const JSON_NULL: unique symbol = Symbol('null');

export type LuaValue = undefined | boolean | number | string | typeof JSON_NULL | ReadonlyMap<LuaValue, LuaValue>;

export const luaList = (items: readonly LuaValue[]): LuaValue => new Map(items.map((item, index) => [index + 1, item]));

/** An error of a script: a message, or the table that `error` was called with. */
export class LuaError extends Error {
  override readonly name = 'LuaError';
  readonly value: LuaValue;

  constructor(value: LuaValue) {
    super(typeof value === 'string' ? value : 'a Lua script failed');
    this.value = value;
  }
}

/** As C's `%.{digits}g` writes it. */
export function formatNumber(value: number, digits: number): string {
  if (!Number.isFinite(value)) return Number.isNaN(value) ? '-nan' : value > 0 ? 'inf' : '-inf';
  if (value === 0) return Object.is(value, -0) ? '-0' : '0';
  const short = (text: string): string => (text.includes('.') ? text.replace(/\.?0*$/, '') : text);
  const [mantissa = '', power = ''] = value.toExponential(digits - 1).split('e');
  const exponent = Number(power);
  if (exponent >= -4 && exponent < digits) return short(value.toFixed(digits - 1 - exponent));
  return `${short(mantissa)}e${power.charAt(0)}${power.slice(1).padStart(2, '0')}`;
}

const NUMBER_DIGITS = 14;

/** A string or number as Lua converts it to text. Throws LuaError for other values. */
export function textOf(value: LuaValue): string {
  if (typeof value === 'string') return value;
  if (typeof value === 'number') return formatNumber(value, NUMBER_DIGITS);
  throw new LuaError(`string expected, got ${value instanceof Map ? 'table' : typeof value}`);
}

/** A number, or a string that is one. Throws LuaError for other values. */
export function numberOf(value: LuaValue): number {
  if (typeof value === 'number') return value;
  if (typeof value === 'string' && value.trim() !== '' && !Number.isNaN(Number(value))) return Number(value);
  throw new LuaError(`number expected, got ${value instanceof Map ? 'table' : value === undefined ? 'nil' : typeof value}`);
}

/** Replaces escaped characters beyond ASCII in JSON by their bytes in UTF-8. */
const withBytes = (json: string): string =>
  json.replaceAll(/(?:\\u[\dA-Fa-f]{4})+|\\./gs, (escaped) => {
    if (escaped.length === 2) return escaped;
    const text = JSON.stringify(JSON.parse(`"${escaped}"`)).slice(1, -1);
    return Buffer.from(text, 'utf8').toString('latin1');
  });

const ESCAPES: Readonly<Record<string, string>> = {
  '"': String.raw`\"`,
  '\\': String.raw`\\`,
  '/': String.raw`\/`,
  '\b': String.raw`\b`,
  '\f': String.raw`\f`,
  '\n': String.raw`\n`,
  '\r': String.raw`\r`,
  '\t': String.raw`\t`,
};

const quoted = (text: string): string =>
  `"${text.replaceAll(/["\\/\p{Cc}]/gu, (character) => {
    const code = character.charCodeAt(0);
    // Bytes from 128 are parts of characters in UTF-8.
    if (code > 127) return character;
    return ESCAPES[character] ?? `\\u${code.toString(16).padStart(4, '0')}`;
  })}"`;

/** A longer list must be at least half full. */
const SPARSE_LENGTH = 10;

/** `cjson.encode`. An empty table is an object. */
export function toJson(value: LuaValue): string {
  if (value === undefined || value === JSON_NULL) return 'null';
  if (typeof value === 'boolean') return String(value);
  if (typeof value === 'string') return quoted(value);
  if (typeof value === 'number') {
    if (Number.isFinite(value)) return formatNumber(value, NUMBER_DIGITS);
    throw new LuaError('Cannot serialise number: must not be NaN or Inf');
  }
  const isList = value.size > 0 && [...value.keys()].every((key) => typeof key === 'number' && key >= 1 && Number.isInteger(key));
  if (!isList) return `{${[...value].map(([key, item]) => `${quoted(textOf(key))}:${toJson(item)}`).join(',')}}`;
  const length = Math.max(...[...value.keys()].map(Number));
  if (length > SPARSE_LENGTH && length > 2 * value.size) throw new LuaError('Cannot serialise table: excessively sparse array');
  return `[${Array.from({ length }, (_, index) => toJson(value.get(index + 1))).join(',')}]`;
}

/** `cjson.decode` */
export function fromJson(text: string): LuaValue {
  let parsed: unknown;
  try {
    parsed = JSON.parse(withBytes(text));
  } catch {
    throw new LuaError('Expected value but found invalid token at character 1');
  }
  const convert = (value: unknown): LuaValue => {
    if (value === null) return JSON_NULL;
    if (Array.isArray(value)) return luaList(value.map(convert));
    if (typeof value === 'object') return new Map(Object.entries(value).map(([key, item]) => [key, convert(item)]));
    return value as boolean | number | string;
  };
  return convert(parsed);
}
