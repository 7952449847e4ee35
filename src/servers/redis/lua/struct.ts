/** The library `struct`: numbers and strings as bytes. See https://redis.io/docs/latest/develop/programmability/lua-api/#struct-library */
import { LuaError, type LuaValue, numberOf, textOf } from './values.js';

const INTEGER_BYTES: Readonly<Record<string, number>> = { b: 1, h: 2, l: 8, t: 8, i: 4 };
const ALIGNMENT_MAX = 8;

interface Field {
  readonly letter: string;
  /** 0 for a string whose length the format does not say. */
  readonly bytes: number;
  readonly isLittle: boolean;
  /** Its position is a multiple of this. */
  readonly alignment: number;
}

function fieldsOf(format: LuaValue): Field[] {
  const fields: Field[] = [];
  let [isLittle, alignmentMax] = [true, 1];
  for (const [option] of textOf(format).matchAll(/[iIc!]\d+|./gs)) {
    const [letter, given] = [option.charAt(0), option.length === 1 ? undefined : Number(option.slice(1))];
    if (letter === '<' || letter === '>') isLittle = letter === '<';
    else if (letter === '!') alignmentMax = given ?? ALIGNMENT_MAX;
    else if (/[bBhHlLTiIfdxcs]/.test(letter)) {
      const bytes = given ?? INTEGER_BYTES[letter.toLowerCase()] ?? { f: 4, d: 8, s: 0 }[letter] ?? 1;
      fields.push({ letter, bytes, isLittle, alignment: letter === 'c' || bytes === 0 ? 1 : Math.min(bytes, alignmentMax) });
    } else if (letter !== ' ') throw new LuaError(`invalid format option '${letter}'`);
  }
  return fields;
}

const aligned = (position: number, { alignment }: Field): number => Math.ceil(position / alignment) * alignment;

function packNumber({ letter, bytes, isLittle }: Field, value: number): string {
  const buffer = Buffer.alloc(bytes);
  if (letter === 'f') buffer.writeFloatBE(value);
  else if (letter === 'd') buffer.writeDoubleBE(value);
  else
    buffer.write(
      BigInt.asUintN(bytes * 8, BigInt(Number.isFinite(value) ? Math.trunc(value) : 0))
        .toString(16)
        .padStart(bytes * 2, '0'),
      'hex',
    );
  return (isLittle ? buffer.reverse() : buffer).toString('latin1');
}

function unpackNumber({ letter, bytes, isLittle }: Field, text: string): number {
  const given = Buffer.from(text, 'latin1');
  const buffer = isLittle ? given.reverse() : given;
  if (letter === 'f') return buffer.readFloatBE();
  if (letter === 'd') return buffer.readDoubleBE();
  const value = BigInt(`0x0${buffer.toString('hex')}`);
  return Number(letter === letter.toLowerCase() ? BigInt.asIntN(bytes * 8, value) : value);
}

export function packStruct([format, ...values]: readonly LuaValue[]): string {
  let text = '';
  for (const field of fieldsOf(format)) {
    const { letter, bytes } = field;
    text = text.padEnd(aligned(text.length, field), '\0');
    if (letter === 'x') text += '\0';
    else if (letter === 's') text += `${textOf(values.shift())}\0`;
    else if (letter !== 'c') text += packNumber(field, numberOf(values.shift()));
    else {
      const value = textOf(values.shift());
      if (value.length < bytes) throw new LuaError('string too short');
      text += bytes === 0 ? value : value.slice(0, bytes);
    }
  }
  return text;
}

/** The values, and then the position after them, from 1. */
export function unpackStruct([format, data, start = 1]: readonly LuaValue[]): LuaValue[] {
  const text = textOf(data);
  const values: LuaValue[] = [];
  let position = numberOf(start) - 1;
  for (const field of fieldsOf(format)) {
    const { letter } = field;
    position = aligned(position, field);
    // `c0` takes its length from the value before it.
    const fixed = letter === 'c' && field.bytes === 0 ? numberOf(values.pop()) : field.bytes;
    const bytes = letter === 's' ? text.indexOf('\0', position) - position : fixed;
    if (bytes < 0) throw new LuaError('unfinished string in data');
    if (position < 0 || position + bytes > text.length) throw new LuaError("bad argument #2 to 'unpack' (data string too short)");
    const part = text.slice(position, position + bytes);
    if (letter !== 'x') values.push(letter === 'c' || letter === 's' ? part : unpackNumber(field, part));
    position += letter === 's' ? bytes + 1 : bytes;
  }
  return [...values, position + 1];
}

export const sizeOfStruct = ([format]: readonly LuaValue[]): number =>
  fieldsOf(format).reduce((size, field) => {
    if (field.bytes === 0) throw new LuaError("options 'c0' - 's' have undefined sizes");
    return aligned(size, field) + field.bytes;
  }, 0);
