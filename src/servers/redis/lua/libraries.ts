/** The libraries that Redis adds to Lua, except `redis` itself. */
import type { LuaFunction } from './lua.js';
import { pack, unpack } from './message-pack.js';
import { packStruct, sizeOfStruct, unpackStruct } from './struct.js';
import { fromJson, LuaError, type LuaValue, numberOf, textOf, toJson } from './values.js';

/** LuaBitOp adds this to a number, which rounds it and leaves its low 32 bits at the end of the mantissa. */
const BIT_BIAS = 2 ** 52 + 2 ** 51;
const INT64_MIN = -(2n ** 63n);

const bitsOf = (value: LuaValue): number => (numberOf(value) + BIT_BIAS) | 0;

const folding =
  (combine: (a: number, b: number) => number): LuaFunction =>
  ([first, ...rest]) => [rest.map(bitsOf).reduce(combine, bitsOf(first))];

const shifting =
  (shift: (value: number, by: number) => number): LuaFunction =>
  ([value, by]) => [shift(bitsOf(value), bitsOf(by) & 31) | 0];

function toHex([value, width = 8]: readonly LuaValue[]): string {
  const digits = bitsOf(width);
  const all = (bitsOf(value) >>> 0).toString(16).padStart(8, '0');
  const text = all.slice(Math.max(0, 8 - Math.abs(digits)));
  return digits < 0 ? text.toUpperCase() : text;
}

/** C's conversion of a double on x86-64. */
export const int64Of = (value: number): bigint => (Math.abs(value) < 2 ** 63 ? BigInt(Math.trunc(value)) : INT64_MIN);

/** One integer conversion of `string.format`, with 64 bits. */
function formatInteger([givenFlags, givenLetter, given]: readonly LuaValue[]): string {
  const [, flags = '', width = '', precision] = /^([-+ #0]*)(\d*)(?:\.(\d*))?/.exec(textOf(givenFlags)) ?? [];
  const [letter, number] = [textOf(givenLetter), numberOf(given)];
  const isSigned = letter === 'd' || letter === 'i';
  const value = isSigned
    ? int64Of(number)
    : BigInt.asUintN(64, number < 2 ** 64 && number > 0 ? BigInt(Math.trunc(number)) : int64Of(number));
  const radix = letter === 'o' ? 8 : /x/i.test(letter) ? 16 : 10;
  const digits = (value < 0n ? -value : value).toString(radix).padStart(Number(precision ?? 0), '0');
  const sign = value < 0n ? '-' : (['+', ' '].find((flag) => isSigned && flags.includes(flag)) ?? '');
  const prefix = sign + (flags.includes('#') ? ({ 8: '0', 16: '0x', 10: '' }[radix] ?? '') : '');
  const isZeroPadded = flags.includes('0') && !flags.includes('-') && precision === undefined;
  const text = prefix + (isZeroPadded ? digits.padStart(Number(width) - prefix.length, '0') : digits);
  const padded = flags.includes('-') ? text.padEnd(Number(width)) : text.padStart(Number(width));
  return letter === 'X' ? padded.toUpperCase() : padded;
}

/** `math.random`, of a number from 0 and below 1. */
export function randomIn(fraction: number, args: readonly LuaValue[]): number {
  if (args.length === 0) return fraction;
  const [low = 1, high = 0] = (args.length === 1 ? [1, ...args] : args).map((bound) => Math.trunc(numberOf(bound)));
  if (low > high) throw new LuaError(`bad argument #${args.length} to 'random' (interval is empty)`);
  return Math.floor(fraction * (high - low + 1)) + low;
}

/** The generator that `math.randomseed` starts: rand48 of POSIX. */
export function seededRandom(seed: number): () => number {
  let state = (BigInt(seed >>> 0) << 16n) | 0x330en;
  return () => {
    state = BigInt.asUintN(48, state * 0x5_deec_e66dn + 0xbn);
    return (Number(state >> 17n) % (2 ** 31 - 1)) / (2 ** 31 - 1);
  };
}

export const LIBRARIES: Readonly<Record<string, LuaFunction>> = {
  'bit.tobit': ([value]) => [bitsOf(value)],
  'bit.bnot': ([value]) => [~bitsOf(value)],
  'bit.band': folding((a, b) => a & b),
  'bit.bor': folding((a, b) => a | b),
  'bit.bxor': folding((a, b) => a ^ b),
  'bit.lshift': shifting((value, by) => value << by),
  'bit.rshift': shifting((value, by) => value >>> by),
  'bit.arshift': shifting((value, by) => value >> by),
  'bit.rol': shifting((value, by) => (value << by) | (value >>> (32 - by))),
  'bit.ror': shifting((value, by) => (value >>> by) | (value << (32 - by))),
  'bit.bswap': ([value]) => [new DataView(Int32Array.of(bitsOf(value)).buffer).getInt32(0)],
  'bit.tohex': (args) => [toHex(args)],
  'struct.pack': (args) => [packStruct(args)],
  'struct.unpack': unpackStruct,
  'struct.size': (args) => [sizeOfStruct(args)],
  'cjson.encode': ([value]) => [toJson(value)],
  'cjson.decode': ([text]) => [fromJson(textOf(text))],
  'cmsgpack.pack': (values) => [values.map(pack).join('')],
  'cmsgpack.unpack': ([text]) => unpack(textOf(text)).slice(1),
  'cmsgpack.unpack_one': ([text, offset = 0]) => unpack(textOf(text), 1, numberOf(offset)),
  'cmsgpack.unpack_limit': ([text, limit, offset = 0]) => unpack(textOf(text), numberOf(limit), numberOf(offset)),
  'own.integer': (args) => [formatInteger(args)],
  'own.parse': ([text, base]) => [Number.parseInt(textOf(text), numberOf(base))],
};
