/** Writes values in PostgreSQL's binary format as the server writes them in text, in the time zone UTC. The formats are those of its `send` functions. */

type Decode = (bytes: Buffer) => string | undefined;

const MICROS = { second: 1_000_000n, minute: 60_000_000n, hour: 3_600_000_000n, day: 86_400_000_000n } as const;
/** Dates count from the year 2000. */
const EPOCH_DAYS = 10_957;
const DAY_MS = 86_400_000;
const FLOAT4_DIGITS_MAX = 9;
/** A numeric has digits of this many decimal places. */
const GROUP_DIGITS = 4;
const NUMERIC_NEGATIVE = 0x40_00;
const NUMERIC_SPECIALS: Readonly<Record<number, string>> = { 49152: 'NaN', 53248: 'Infinity', 61440: '-Infinity' };
const NEEDS_QUOTES = /^(?:null)?$|[\s"\\{},]/i;

const sized =
  (length: number, decode: Decode): Decode =>
  (bytes) =>
    bytes.length === length ? decode(bytes) : undefined;
const text: Decode = (bytes) => bytes.toString();
const padded = (value: bigint | number, length = 2): string => String(value).padStart(length, '0');

/** The shortest digits that give the same value. */
function float4(bytes: Buffer): string {
  const value = bytes.readFloatBE();
  const lengths = Array.from({ length: FLOAT4_DIGITS_MAX }, (_, at) => Number(value.toPrecision(at + 1)));
  return String(lengths.find((short) => Math.fround(short) === value) ?? value);
}

function numeric(bytes: Buffer): string {
  const count = bytes.readUInt16BE(0);
  const weight = bytes.readInt16BE(2);
  const sign = bytes.readUInt16BE(4);
  const scale = bytes.readUInt16BE(6);
  const group = (at: number): string => padded(at >= 0 && at < count ? bytes.readUInt16BE(8 + 2 * at) : 0, GROUP_DIGITS);
  const groups = (from: number, length: number): string => Array.from({ length }, (_, at) => group(from + at)).join('');
  const whole = groups(0, Math.max(0, weight + 1)).replace(/^0+/, '') || '0';
  const fraction = groups(weight + 1, Math.ceil(scale / GROUP_DIGITS)).slice(0, scale);
  return NUMERIC_SPECIALS[sign] ?? `${sign === NUMERIC_NEGATIVE ? '-' : ''}${whole}${scale === 0 ? '' : `.${fraction}`}`;
}

function timeOf(micros: bigint): string {
  if (micros < 0n) return `-${timeOf(-micros)}`;
  const parts = [micros / MICROS.hour, (micros % MICROS.hour) / MICROS.minute, (micros % MICROS.minute) / MICROS.second];
  return parts.map((part) => padded(part)).join(':') + `.${padded(micros % MICROS.second, 6)}`.replace(/\.?0*$/, '');
}

const dateOf = (days: number): string => new Date((EPOCH_DAYS + days) * DAY_MS).toISOString().replace(/T.*/, '');

/** The least and the greatest integer stand for these. */
const infinityIn = (bytes: Buffer): string | undefined =>
  /^7f(?:ff)+$/.test(bytes.toString('hex')) ? 'infinity' : /^80(?:00)+$/.test(bytes.toString('hex')) ? '-infinity' : undefined;

function timestamp(bytes: Buffer, zone = ''): string {
  const micros = bytes.readBigInt64BE();
  const ofDay = ((micros % MICROS.day) + MICROS.day) % MICROS.day;
  return infinityIn(bytes) ?? `${dateOf(Number((micros - ofDay) / MICROS.day))} ${timeOf(ofDay)}${zone}`;
}

function interval(bytes: Buffer): string {
  const micros = bytes.readBigInt64BE();
  const days = bytes.readInt32BE(8);
  const months = bytes.readInt32BE(12);
  const counts = Object.entries({ year: Math.trunc(months / 12), mon: months % 12, day: days });
  const parts = counts.filter(([, count]) => count !== 0).map(([unit, count]) => `${count} ${unit}${count === 1 ? '' : 's'}`);
  return [...parts, ...(micros !== 0n || parts.length === 0 ? [timeOf(micros)] : [])].join(' ');
}

/** It names the type of its elements. */
function array(bytes: Buffer): string {
  const dimensions = bytes.readInt32BE(0);
  const type = bytes.readInt32BE(8);
  // Each dimension has its length and its lower bound.
  let at = 12 + 8 * dimensions;
  function element(): string {
    const length = bytes.readInt32BE(at);
    at += 4 + Math.max(0, length);
    if (length < 0) return 'NULL';
    const value = binaryText(bytes.subarray(at - length, at), type);
    if (value === undefined) throw new RangeError('the element is not of its type');
    return NEEDS_QUOTES.test(value) ? `"${value.replace(/["\\]/g, '\\$&')}"` : value;
  }
  function list(depth: number): string {
    const length = bytes.readInt32BE(12 + 8 * depth);
    if (length < 1 || length > bytes.length) throw new RangeError('the array is shorter than it says');
    return `{${Array.from({ length }, () => (depth + 1 < dimensions ? list(depth + 1) : element())).join()}}`;
  }
  return dimensions === 0 ? '{}' : list(0);
}

/** Each with its OID and that of its arrays, as in `pg_type`. */
const TYPES: Readonly<Record<string, readonly [oid: number, arrayOid: number, decode: Decode]>> = {
  bool: [16, 1_000, sized(1, (bytes) => (bytes[0] === 0 ? 'f' : 't'))],
  name: [19, 1_003, text],
  int8: [20, 1_016, sized(8, (bytes) => String(bytes.readBigInt64BE()))],
  int2: [21, 1_005, sized(2, (bytes) => String(bytes.readInt16BE()))],
  int4: [23, 1_007, sized(4, (bytes) => String(bytes.readInt32BE()))],
  text: [25, 1_009, text],
  oid: [26, 1_028, sized(4, (bytes) => String(bytes.readUInt32BE()))],
  json: [114, 199, text],
  float4: [700, 1_021, sized(4, float4)],
  float8: [701, 1_022, sized(8, (bytes) => String(bytes.readDoubleBE()))],
  bpchar: [1_042, 1_014, text],
  varchar: [1_043, 1_015, text],
  date: [1_082, 1_182, sized(4, (bytes) => infinityIn(bytes) ?? dateOf(bytes.readInt32BE()))],
  time: [1_083, 1_183, sized(8, (bytes) => timeOf(bytes.readBigInt64BE()))],
  timestamp: [1_114, 1_115, sized(8, timestamp)],
  timestamptz: [1_184, 1_185, sized(8, (bytes) => timestamp(bytes, '+00'))],
  interval: [1_186, 1_187, sized(16, interval)],
  numeric: [1_700, 1_231, numeric],
  uuid: [2_950, 2_951, sized(16, (bytes) => bytes.toString('hex').replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-'))],
  // After the number of its version.
  jsonb: [3_802, 3_807, (bytes) => bytes.toString('utf8', 1)],
};

const DECODERS: ReadonlyMap<number, Decode> = new Map(
  Object.values(TYPES).flatMap(([oid, arrayOid, decode]) => [[oid, decode] as const, [arrayOid, array] as const]),
);

/** The server need not tell a client the types of its parameters. Bytes that are no text and have the size of an integer are shown as one too. */
function ofUnknownType(bytes: Buffer): string | undefined {
  if (![2, 4, 8].includes(bytes.length) || !bytes.some((byte) => byte < '\t'.charCodeAt(0))) return undefined;
  const hex = bytes.toString('hex');
  return `${BigInt.asIntN(8 * bytes.length, BigInt(`0x${hex}`))} or \\x${hex}`;
}

/** The type 0 is unknown. Undefined for another type, such as `bytea`, which often holds text, and for bytes that are no value of the type. */
export function binaryText(bytes: Buffer, type: number): string | undefined {
  if (type === 0) return ofUnknownType(bytes);
  try {
    return DECODERS.get(type)?.(bytes);
  } catch (error) {
    if (error instanceof RangeError) return undefined;
    throw error;
  }
}
