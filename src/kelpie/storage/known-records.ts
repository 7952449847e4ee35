/**
 * Records that were decoded before. Most reads of the registry find what an earlier read has found, and comparing is several times cheaper
 * than parsing. A record is only returned for equal bytes, so this changes no result, and all nodes of a thread share it.
 */
import type { Bytes } from '../../core/ports.js';

const SLOTS = 256;
/** Longer records are rare, and would take memory. */
const TEXT_LENGTH_MAX = 1_024;

interface Known {
  readonly checksum: number;
  readonly text: string;
  /** The fields that the record was checked for. */
  readonly fields: object;
  readonly record: object;
}

/** A record has the slot that its checksum selects. */
const slots = Array.from({ length: SLOTS }, (): Known | undefined => undefined);

/** The record with this checksum whose text is in `stored` from `begin` on. */
export function knownRecord(stored: Bytes, begin: number, checksum: number, fields: object): object | undefined {
  const known = slots[checksum % SLOTS];
  if (known?.checksum !== checksum || known.fields !== fields || known.text.length !== stored.length - begin) return undefined;
  const { text } = known;
  for (let at = 0; at < text.length; at++) if (text.charCodeAt(at) !== stored[begin + at]) return undefined;
  return known.record;
}

/** Keeps a record whose text had so many bytes. It is frozen, because its readers share it. */
export function keepRecord(known: Known, bytes: number): void {
  freeze(known.record);
  // Only in ASCII is each character a byte.
  if (known.text.length === bytes && bytes <= TEXT_LENGTH_MAX) slots[known.checksum % SLOTS] = known;
}

function freeze(value: object): void {
  for (const part of Object.values(Object.freeze(value)) as unknown[]) if (typeof part === 'object' && part !== null) freeze(part);
}
