/** The bytes of a snapshot in the key-value space of its actor, in pieces that fit into a value. */
import { concatBytes } from '@noble/hashes/utils.js';
import type { Bytes } from '../../core/ports.js';
import type { ActorKv } from '../actor/actor.js';
import type { ActorKey } from '../values/ids.js';
import { ActorKeys } from '../storage/keys.js';
import { KV_VALUE_BYTES_MAX } from '../settings/limits.js';
import type { Runtime } from '../runtime.js';
import { parseStored, readSealed } from '../storage/sealed.js';
import { inTransaction } from '../storage/store.js';
import { acceptHeader, checkBytes, damaged, type SnapshotHeader, type SnapshotTarget } from './snapshot.js';

const PIECE_BYTES = Math.floor(KV_VALUE_BYTES_MAX / 2) - 100;

const piece = (number: number): string => `files/${String(number).padStart(4, '0')}`;
const pieces = (bytes: number): number => Math.ceil(bytes / PIECE_BYTES);

/** Replaces what is stored. */
export async function writeSnapshot(kv: ActorKv, bytes: Bytes, before: SnapshotHeader | null): Promise<void> {
  const count = pieces(bytes.length);
  for (let i = 0; i < count; i++) await kv.set(piece(i), bytes.subarray(i * PIECE_BYTES, (i + 1) * PIECE_BYTES).toHex());
  for (let i = count; i < pieces(before?.bytes ?? 0); i++) await kv.delete(piece(i));
}

/** Errors: `corrupted`, and those of `kv`. */
export async function readSnapshot(actor: string, kv: { get(key: string): Promise<unknown> }, header: SnapshotHeader): Promise<Bytes> {
  const found: Bytes[] = [];
  for (let i = 0; i < pieces(header.bytes); i++) {
    const text = await kv.get(piece(i));
    if (text === undefined) break;
    if (typeof text !== 'string' || text.length % 2 !== 0 || /[^0-9a-f]/.test(text)) throw damaged(actor, `${piece(i)} is not hexadecimal`);
    found.push(Uint8Array.fromHex(text));
  }
  const bytes = concatBytes(...found);
  checkBytes(actor, { header, bytes });
  return bytes;
}

/**
 * Checks the committed snapshot of an actor that another node holds. That node may commit meanwhile, so one transaction reads header and bytes.
 * Errors: `corrupted`, `store-unavailable`, and the code of the target.
 */
export async function checkStoredSnapshot(runtime: Runtime, actor: ActorKey, target: SnapshotTarget): Promise<void> {
  const keys = new ActorKeys(actor);
  const name = `snapshot of ${actor}`;
  await inTransaction(runtime, `check of the ${name}`, async (transaction) => {
    const read = async (key: Bytes, chunks: Bytes): Promise<unknown> => {
      const found = await readSealed(transaction, key, () => chunks, name);
      return found === undefined ? undefined : parseStored(found.value, name);
    };
    const state = await read(keys.state, keys.stateChunks);
    if (state === undefined || state === null) return;
    const kv = { get: (key: string) => read(keys.kvKey(key), keys.kvChunksOf(key)) };
    await readSnapshot(actor, kv, acceptHeader(actor, state, target));
  });
}
