/** `cmsgpack.unpack` and `cmsgpack.pack`. See https://github.com/msgpack/msgpack/blob/master/spec.md */
import { JSON_NULL, LuaError, luaList, type LuaValue } from './lua-values.js';

export function unpack(text: string): LuaValue {
  const bytes = Buffer.from(text, 'latin1');
  let position = 0;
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
  return value();
}

/** A type byte and a number of 4 bytes. */
const header = (type: number, value: number): string => {
  const bytes = Buffer.alloc(5);
  bytes.writeUInt8(type);
  bytes.writeUInt32BE(value, 1);
  return bytes.toString('latin1');
};

/** Always uses the longest form, which every reader accepts. */
export function pack(value: LuaValue): string {
  if (value === undefined || value === JSON_NULL) return '\u{c0}';
  if (typeof value === 'boolean') return value ? '\u{c3}' : '\u{c2}';
  if (typeof value === 'string') return header(0xdb, value.length) + value;
  if (typeof value === 'number') {
    const bytes = Buffer.alloc(9);
    bytes.writeUInt8(Number.isSafeInteger(value) ? 0xd3 : 0xcb);
    if (Number.isSafeInteger(value)) bytes.writeBigInt64BE(BigInt(value), 1);
    else bytes.writeDoubleBE(value, 1);
    return bytes.toString('latin1');
  }
  const isList = [...value.keys()].every((key, index) => key === index + 1);
  if (isList) return header(0xdd, value.size) + [...value.values()].map(pack).join('');
  return header(0xdf, value.size) + [...value].map(([key, item]) => pack(key) + pack(item)).join('');
}
