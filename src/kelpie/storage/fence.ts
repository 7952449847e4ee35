/** The fence of commits and journals. The placement names the claim, so a write conflicts with a change of the owner. */
import type { Bytes, ReadTransaction } from '../../core/ports.js';
import type { HeldClaim } from '../ownership/held-claim.js';
import { placementRecord } from './records.js';

/** Reads the placement in the committing transaction. Returns undefined if the claim still holds, else the newest token. */
export async function readFence(transaction: ReadTransaction, held: HeldClaim): Promise<number | undefined> {
  const stored = await transaction.get(held.keys.placement);
  if (stored !== undefined && sameBytes(stored, held.placement)) return undefined;
  const placement = placementRecord.decode(stored, held.actor.key);
  if (placement?.claim === held.claim) return undefined;
  return placement?.generation ?? 0;
}

function sameBytes(a: Bytes, b: Bytes): boolean {
  if (a.length !== b.length) return false;
  for (let i = 0; i < a.length; i++) if (a[i] !== b[i]) return false;
  return true;
}
