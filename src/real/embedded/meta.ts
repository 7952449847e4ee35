/** The numbers that describe a store as a whole, in its table `meta`. */
import type { Transaction as Snapshot } from 'lmdb';
import { borrow, type ByteStore, sealed, unsealed } from './records.js';

export const formatKey = Buffer.from('format');
export const versionKey = Buffer.from('version');
/** Size of all stored keys and records. */
export const bytesKey = Buffer.from('bytes');
/** Log entries up to this version may have been deleted. */
export const floorKey = Buffer.from('floor');
/** The largest reserve of disk space that the store has had, in bytes. */
export const diskReserveKey = Buffer.from('disk-reserve');

export function readNumber(meta: ByteStore, name: Buffer, snapshot?: Snapshot): number | undefined {
  const record = borrow(meta, name, snapshot);
  return record === undefined ? undefined : bytesNumber(Buffer.from(unsealed(name, record)));
}

/** Requires a write transaction. */
export function writeNumber(meta: ByteStore, name: Buffer, value: number): void {
  meta.putSync(name, sealed(name, numberBytes(value)));
}

export function numberBytes(value: number): Buffer {
  const bytes = Buffer.allocUnsafe(8);
  bytes.writeBigUInt64BE(BigInt(value), 0);
  return bytes;
}

export const bytesNumber = (bytes: Buffer): number => Number(bytes.readBigUInt64BE(0));
