/**
 * A new incarnation voids the placements of the one before at once. If that one still ran, both would serve its actors, and reads would be stale.
 * So a process registers only when its predecessor cannot serve any more: it had the same home, it has left, it was failed and has no actors, or
 * it has shown no life for the length of its lease.
 */
import type { ReadTransaction } from '../../core/ports.js';
import type { Runtime } from '../runtime.js';
import { registryKeys } from '../storage/keys.js';
import { type NodeRecord, presenceRecord } from '../storage/records.js';
import { readRange } from '../storage/store.js';
import { KelpieError } from '../values/errors.js';
import type { SilenceJudge } from './presence.js';
import { isOfUsedHome } from '../storage/upgrade.js';

/** Errors: `node-unavailable` while the predecessor may run, `already-exists` if this process is the predecessor, `corrupted`. */
export async function requireFreeName(
  runtime: Runtime,
  transaction: ReadTransaction,
  record: NodeRecord,
  silence: SilenceJudge,
): Promise<void> {
  const { node, home, incarnation, config } = runtime;
  if (home === undefined || record.status === 'left' || record.home === home.id) return;
  if (incarnation > 0) throw new KelpieError('already-exists', `another process now runs as node ${node}`);
  if (isOfUsedHome(record, home)) return;
  const { begin, end } = registryKeys.heldBy(node);
  const [presence, stamp, held] = await Promise.all([
    transaction.get(registryKeys.presence(node)).then((stored) => presenceRecord.decode(stored, node)),
    transaction.get(registryKeys.termStamp(node)),
    readRange(transaction, begin, end, 1),
  ]);
  if (record.status === 'failed' && held.length === 0) return;
  // Renewals may succeed while signs of life fail, and each of them changes the stamp.
  const sign = { text: `${record.life} ${presence?.version} ${stamp?.join()}`, micros: presence?.micros ?? config.leaseMicros };
  if (silence.judge(node, sign, 0) === 'gone') return;
  throw new KelpieError(
    'node-unavailable',
    `another process may still run as node ${node}, on another machine or in another data directory; this one waits until that has stopped, ` +
      'or has been silent for the length of a lease. If both are meant to run, give them different names',
  );
}
