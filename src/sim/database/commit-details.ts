/** What the trace of a commit says besides its hashed fields. */
import type { TraceValue } from '../../core/ports.js';
import type { CommitPayload } from '../../database-client/commit.js';

const KEYS_MAX = 8;
const KEY_LENGTH_MAX = 80;

const shown = (key: string): string => key.slice(0, KEY_LENGTH_MAX).replace(/[^\x20-\x7e]/g, '?');

/** The written keys, and the first keys and ranges that were read, without characters that no terminal shows. `transaction` counts the commits of the run. */
export function commitDetails(
  { mutations, reads: { points, ranges } }: CommitPayload,
  transaction: number,
): Readonly<Record<string, TraceValue>> {
  const keys = mutations.slice(0, KEYS_MAX).map(({ key }) => shown(key));
  const reads = [...[...points].slice(0, KEYS_MAX).map(shown), ...ranges.slice(0, KEYS_MAX).map(([begin]) => `from ${shown(begin)}`)];
  return { transaction, keys, reads, ...(mutations.length > KEYS_MAX ? { moreKeys: mutations.length - KEYS_MAX } : {}) };
}
