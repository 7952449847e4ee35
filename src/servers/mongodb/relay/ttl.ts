/** The TTL monitor, in simulated time. */
import type { Command } from '../commands.js';
import { ttlIndexesOf } from '../definition.js';
import type { Catalog } from './catalog.js';

export const TTL_TIMER = 'ttl';
/** The default of `ttlMonitorSleepSecs`. A document outlives its TTL by up to so long, as in production. */
export const TTL_PERIOD_MS = 60_000;

export const hasTtlIndex = (catalog: Catalog): boolean => [...catalog.values()].some((entry) => ttlIndexesOf(entry).length > 0);

/** One for each TTL index. */
export function deletionsOfExpired(catalog: Catalog, now: Date): readonly Command[] {
  return [...catalog.values()].flatMap((entry) =>
    ttlIndexesOf(entry).map(({ field, lifetimeMs, filter = {} }) => {
      const q = { $and: [{ [field]: { $lte: new Date(now.getTime() - lifetimeMs) } }, filter] };
      return { delete: entry.name, deletes: [{ q, limit: 0 }], $db: entry.database };
    }),
  );
}
