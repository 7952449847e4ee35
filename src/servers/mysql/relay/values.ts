/** The values in rows and parameters, in the text protocol and in the binary one. */
import type { JsonValue } from '../../../simulation-api/sim.js';
import type { Row } from '../contract.js';
import { encodedString, Fields } from '../packets.js';
import { literalOf } from '../sql-text.js';
import type { Table } from './results.js';

/** By the number of the type. */
const INTEGER_BYTES: Readonly<Record<number, number>> = { 1: 1, 2: 2, 3: 4, 8: 8, 9: 4, 13: 2 };
const TYPE = { float: 4, double: 5, timestamp: 7, date: 10, time: 11, dateTime: 12, bit: 16, json: 245, decimal: 246 } as const;
export const DATE_TYPES: readonly number[] = [TYPE.timestamp, TYPE.date, TYPE.dateTime];
export const BINARY_CHARSET = 63;
const UNSIGNED_COLUMN = 0x20;
const UNSIGNED_PARAMETER = 0x80;
/** Catalog, database, table and original table. */
const FIELDS_BEFORE_NAME = 4;
/** The bitmap of NULL values in a binary row leaves these out. */
const RESERVED_BITS = 2;
const EXACT_DIGITS_MAX = 15;
const UUID_BYTES = 16;

export interface ValueType {
  readonly type: number;
  readonly isUnsigned: boolean;
  readonly isBinary: boolean;
}

export interface Column extends ValueType {
  readonly name: string;
}

/** Its fields, read up to its name. */
export function atNameOf(column: Buffer): Fields {
  const fields = new Fields(column);
  for (let nth = 0; nth < FIELDS_BEFORE_NAME; nth++) fields.encodedString();
  return fields;
}

export function columnIn(payload: Buffer): Column {
  const fields = atNameOf(payload);
  const name = fields.encodedString().toString();
  // Its original name.
  fields.encodedString();
  const fixed = fields.encodedString();
  return {
    name,
    isBinary: fixed.readUInt16LE(0) === BINARY_CHARSET,
    type: fixed.readUInt8(6),
    isUnsigned: (fixed.readUInt16LE(7) & UNSIGNED_COLUMN) !== 0,
  };
}

function textValuesIn(row: Buffer): readonly (Buffer | null)[] {
  const fields = new Fields(row);
  const values: (Buffer | null)[] = [];
  while (!fields.isAtEnd) values.push(fields.nullable());
  return values;
}

/** Sixteen bytes are mostly a UUID, and are written as one so that `races` knows them for an id. */
function hexOf(bytes: Buffer): string {
  const hex = bytes.toString('hex');
  return bytes.length === UUID_BYTES ? hex.replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-') : hex;
}

function numberOf(text: string): number | string {
  const digits = (text.includes('.') ? text.replace(/\.?0*$/, '') : text).replace(/^[-0.]+|\./g, '');
  return digits.length <= EXACT_DIGITS_MAX || String(Number(text)) === text ? Number(text) : text;
}

function valueOf(bytes: Buffer | null, { type, isBinary }: ValueType): JsonValue {
  if (bytes === null) return null;
  if (type in INTEGER_BYTES || type === TYPE.decimal) return numberOf(bytes.toString());
  if (type === TYPE.float || type === TYPE.double) return Number(bytes.toString());
  if (type === TYPE.json) return JSON.parse(bytes.toString()) as JsonValue;
  if (type === TYPE.bit) return numberOf(String(BigInt(`0x0${bytes.toString('hex')}`)));
  return isBinary && type !== TYPE.time && !DATE_TYPES.includes(type) ? hexOf(bytes) : bytes.toString();
}

/** A result in the text protocol. */
export type EncodedRows = Pick<Table, 'columns' | 'rows'>;

export function rowsOf({ columns, rows }: EncodedRows): readonly Row[] {
  const parsed = columns.map(columnIn);
  return rows.map((row) => {
    const values = textValuesIn(row);
    return Object.fromEntries(parsed.map((column, at) => [column.name, valueOf(values[at] ?? null, column)]));
  });
}

const padded = (value: number): string => String(value).padStart(2, '0');
const timeIn = (fields: Fields, days = 0): string =>
  [24 * days + fields.integer(1), fields.integer(1), fields.integer(1)].map(padded).join(':');

function binaryDate(fields: Fields): string {
  const date = [fields.integer(2), fields.integer(1), fields.integer(1)].map(padded).join('-');
  return fields.isAtEnd ? date : `${date} ${timeIn(fields)}`;
}

/** Only for reports: a time has no fraction. */
function binaryValue(fields: Fields, { type, isUnsigned }: ValueType): number | bigint | string {
  const length = INTEGER_BYTES[type];
  if (length !== undefined) {
    const value = fields.bytes(length).reduceRight((sum, byte) => sum * 256n + BigInt(byte), 0n);
    return isUnsigned ? value : BigInt.asIntN(8 * length, value);
  }
  if (type === TYPE.float) return Buffer.concat([fields.bytes(4)], 4).readFloatLE();
  if (type === TYPE.double) return Buffer.concat([fields.bytes(8)], 8).readDoubleLE();
  const bytes = fields.encodedString();
  if (DATE_TYPES.includes(type)) return binaryDate(new Fields(bytes));
  if (type !== TYPE.time) return shownBytes(bytes);
  const time = new Fields(bytes);
  return (time.integer(1) === 0 ? '' : '-') + timeIn(time, time.integer(4));
}

function shownBytes(bytes: Buffer): string {
  const text = bytes.toString();
  return text.includes('\uFFFD') || bytes.some((byte) => byte < '\t'.charCodeAt(0)) ? hexOf(bytes) : text;
}

const hasBit = (bitmap: Buffer, at: number): boolean => ((bitmap[at >> 3] ?? 0) & (1 << (at & 7))) !== 0;

export function shownRow(row: Buffer, columns: readonly Column[], isBinary: boolean): readonly (string | null)[] {
  if (!isBinary) return textValuesIn(row).map((value) => value && shownBytes(value));
  const fields = new Fields(row, 1);
  const nulls = fields.bytes(Math.ceil((columns.length + RESERVED_BITS) / 8));
  return columns.map((column, at) => (hasBit(nulls, at + RESERVED_BITS) ? null : String(binaryValue(fields, column))));
}

/** The row with NULL in each column that `isCleared` chooses. */
export function withNulls(row: Buffer, columns: readonly Column[], isBinary: boolean, isCleared: (column: Column) => boolean): Buffer {
  const cleared = columns.map(isCleared);
  if (!isBinary) return Buffer.concat(textValuesIn(row).map((value, at) => encodedString(cleared[at] === true ? null : value)));

  const fields = new Fields(row, 1);
  const nulls = Buffer.from(fields.bytes(Math.ceil((columns.length + RESERVED_BITS) / 8)));
  const kept: Buffer[] = [];
  for (const [at, column] of columns.entries()) {
    const bit = at + RESERVED_BITS;
    if (hasBit(nulls, bit)) continue;
    const rest = fields.rest();
    binaryValue(fields, column);
    if (cleared[at] === true) nulls.writeUInt8(nulls.readUInt8(bit >> 3) | (1 << (bit & 7)), bit >> 3);
    else kept.push(rest.subarray(0, rest.length - fields.rest().length));
  }
  return Buffer.concat([row.subarray(0, 1), nulls, ...kept]);
}

/** The parameters of one prepared statement. */
export class Parameters {
  /** Those that were sent ahead, in parts. */
  readonly long = new Set<number>();
  readonly #count: number;
  /** A client sends them only when they change. */
  #types: readonly ValueType[] = [];

  constructor(count: number) {
    this.#count = count;
  }

  /** @param fields of an execution, from its bitmap of NULL values */
  literalsIn(fields: Fields): readonly string[] {
    const nulls = fields.bytes(Math.ceil(this.#count / 8));
    const typeIn = (): ValueType => ({ type: fields.integer(1), isUnsigned: fields.integer(1) === UNSIGNED_PARAMETER, isBinary: false });
    if (fields.integer(1) === 1) this.#types = Array.from({ length: this.#count }, typeIn);

    const literals = this.#types.map((type, at) =>
      this.long.has(at) ? '?' : literalOf(hasBit(nulls, at) ? null : binaryValue(fields, type)),
    );
    this.long.clear();
    return literals;
  }
}
