/** `cmsgpack.unpack` and `cmsgpack.pack`. See https://github.com/msgpack/msgpack/blob/master/spec.md */
import { JSON_NULL, LuaError, luaList, type LuaValue } from './values.js';

/** Up to `limit` values that follow each other from `offset`, and the offset of the next one, or -1 at the end. */
export function unpack(text: string, limit = Infinity, offset = 0): [next: number, ...values: LuaValue[]] {
  const bytes = Buffer.from(text, 'latin1');
  let position = offset;
  const skip = (count: number): number => {
    const start = position;
    position += count;
    if (position > bytes.length) throw new LuaError('Missing bytes in input.');
    return start;
  };
  const unsigned = (size: number): number => (size === 8 ? Number(bytes.readBigUInt64BE(skip(8))) : bytes.readUIntBE(skip(size), size));
  const signed = (size: number): number => (size === 8 ? Number(bytes.readBigInt64BE(skip(8))) : bytes.readIntBE(skip(size), size));
  const string = (length: number): string => {
    const start = skip(length);
    return text.slice(start, start + length);
  };
  const list = (length: number): LuaValue => luaList(Array.from({ length }, value));
  const map = (length: number): LuaValue => new Map(Array.from({ length }, (): [LuaValue, LuaValue] => [value(), value()]));
  function value(): LuaValue {
    const type = unsigned(1);
    if (type <= 0x7f) return type;
    if (type <= 0x8f) return map(type & 0x0f);
    if (type <= 0x9f) return list(type & 0x0f);
    if (type <= 0xbf) return string(type & 0x1f);
    if (type >= 0xe0) return type - 0x100;
    switch (type) {
      case 0xc0:
        return undefined;
      case 0xc2:
        return false;
      case 0xc3:
        return true;
      case 0xc4:
      case 0xc5:
      case 0xc6:
        return string(unsigned(2 ** (type - 0xc4)));
      case 0xca:
        return bytes.readFloatBE(skip(4));
      case 0xcb:
        return bytes.readDoubleBE(skip(8));
      case 0xcc:
      case 0xcd:
      case 0xce:
      case 0xcf:
        return unsigned(2 ** (type - 0xcc));
      case 0xd0:
      case 0xd1:
      case 0xd2:
      case 0xd3:
        return signed(2 ** (type - 0xd0));
      case 0xd9:
      case 0xda:
      case 0xdb:
        return string(unsigned(2 ** (type - 0xd9)));
      case 0xdc:
      case 0xdd:
        return list(unsigned(2 ** (type - 0xdb)));
      case 0xde:
      case 0xdf:
        return map(unsigned(2 ** (type - 0xdd)));
      default:
        throw new LuaError('Bad data format in input.');
    }
  }
  const values: LuaValue[] = [];
  while (position < bytes.length && values.length < limit) values.push(value());
  return [position === bytes.length ? -1 : position, ...values];
}

/** A type byte and a number. */
function typed(type: number, value: number, size: number): string {
  const hex = BigInt.asUintN(size * 8, BigInt(value)).toString(16);
  return String.fromCharCode(type) + Buffer.from(hex.padStart(size * 2, '0'), 'hex').toString('latin1');
}

const SIZES = [1, 2, 4, 8] as const;

function packNumber(value: number): string {
  if (Number.isInteger(value) && Math.abs(value) < 2 ** 63) {
    if (value >= -32 && value < 128) return String.fromCharCode(value & 0xff);
    const index = SIZES.findIndex((size) => (value < 0 ? value >= -(2 ** (size * 8 - 1)) : value < 2 ** (size * 8)));
    return typed((value < 0 ? 0xd0 : 0xcc) + index, value, 2 ** index);
  }
  const isSingle = Math.fround(value) === value;
  const bytes = Buffer.alloc(isSingle ? 4 : 8);
  if (isSingle) bytes.writeFloatBE(value);
  else bytes.writeDoubleBE(value);
  return (isSingle ? '\u{ca}' : '\u{cb}') + bytes.toString('latin1');
}

/** The head of a list or map: its size within the type byte, or in 2 or 4 bytes. */
const head = (short: number, long: number, size: number): string =>
  size < 16 ? String.fromCharCode(short + size) : size < 2 ** 16 ? typed(long, size, 2) : typed(long + 1, size, 4);

/** Uses the shortest form, as Redis does. */
export function pack(value: LuaValue): string {
  if (value === undefined || value === JSON_NULL) return '\u{c0}';
  if (typeof value === 'boolean') return value ? '\u{c3}' : '\u{c2}';
  if (typeof value === 'number') return packNumber(value);
  if (typeof value === 'string') {
    const index = SIZES.findIndex((size) => value.length < 2 ** (size * 8));
    return (value.length < 32 ? String.fromCharCode(0xa0 + value.length) : typed(0xd9 + index, value.length, 2 ** index)) + value;
  }
  const items = Array.from({ length: value.size }, (_, index) => value.get(index + 1));
  if (!items.includes(undefined)) return head(0x90, 0xdc, value.size) + items.map(pack).join('');
  return head(0x80, 0xde, value.size) + [...value].map(([key, item]) => pack(key) + pack(item)).join('');
}
