/** Converts between BSON values and those of checks and reports. */
import type { Binary, BSONValue, DBRef, Long } from 'bson';
import { bson, isDocument, mapFields, typeOf } from './bson.js';

const UUID_SUBTYPE = 4;
const UUID_BYTES = 16;

function plainBinary(binary: Binary): string {
  const isUuid = binary.sub_type === UUID_SUBTYPE && binary.length() === UUID_BYTES;
  return isUuid ? binary.toUUID().toString() : binary.toString('base64');
}

const plainLong = (long: Long): number | string => (Number.isSafeInteger(long.toNumber()) ? long.toNumber() : long.toString());

/** Numbers become numbers where they fit, and the other types of BSON become strings. */
export function plain(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(plain);
  if (isDocument(value)) return mapFields(value, plain);
  switch (typeOf(value)) {
    case undefined:
      return value;
    case 'Int32':
    case 'Double':
      return Number(value);
    case 'Long':
      return plainLong(value as Long);
    case 'Binary':
      return plainBinary(value as Binary);
    case 'ObjectId':
    case 'Decimal128':
      return String(value);
    case 'DBRef':
      return plain((value as DBRef).toJSON());
    default:
      return bson().EJSON.stringify(value);
  }
}

type Convertible = BSONValue & { toExtendedJSON(options: { relaxed: boolean }): unknown };

/** As Extended JSON. The user's `ObjectId` may come from another version of `bson`, which ours would reject. */
export function extended(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(extended);
  if (value instanceof Date) return { $date: { $numberLong: String(value.getTime()) } };
  if (value instanceof RegExp) return { $regularExpression: { pattern: value.source, options: value.flags.replace(/[^ims]/g, '') } };
  if (value instanceof Uint8Array) return { $binary: { base64: Buffer.from(value).toString('base64'), subType: '00' } };
  if (typeof value === 'bigint') return { $numberLong: String(value) };
  if (typeof value === 'number' && !Number.isFinite(value)) return { $numberDouble: String(value) };
  // The driver sends undefined as null. To leave it out of a filter would match every document.
  if (value === undefined) return null;
  if (isDocument(value)) return mapFields(value, extended);
  return typeOf(value) === undefined ? value : (value as Convertible).toExtendedJSON({ relaxed: false });
}
