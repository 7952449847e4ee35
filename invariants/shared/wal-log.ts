/**
 * The durable contents of each node's write-ahead log, derived from its events. A log outlives its process, so it is kept by node. It may
 * also contain steps of a process that died before it could emit their events. Logs on unreliable disks are not judged.
 */
import type { TraceEvent } from '../../src/core/trace.js';
import { bodyOf, type EventBody } from '../../src/kelpie/events/kelpie-events.js';
import { type ViolationDetails, type Count, type CountingChecker } from '../../src/core/invariant.js';
import { DISK_TYPES, DiskTrust } from '../../src/kelpie/events/disk-trust.js';

export interface WalEntry {
  readonly id: number;
  readonly key: string;
  status: 'pending' | 'complete' | 'failed';
  /** Index of the latest event about it. */
  event: number;
}

export interface WalLog {
  readonly entries: Map<number, WalEntry>;
  /**
   * How many entries ended without an event, because their process died after the mark was durable. A recovery reports their number, not
   * their ids. So they remain in `entries` as pending until a clean-up names them.
   */
  endedSilently: number;
  /**
   * How many ended entries were cleaned up without an event, because their process died. Their ids are unknown, so they remain in
   * `entries`.
   */
  removedSilently: number;
  /** The highest id in any event. */
  newest: number;
  /** Index of the latest event about the log. */
  event: number;
  /** Whether the last recovery found entries without an event. */
  hasUnknownEntries: boolean;
}

export const WAL_TYPES = [
  'wal.recover',
  'wal.append',
  'wal.replay',
  'wal.end',
  'wal.cleanup',
  ...DISK_TYPES,
] as const satisfies readonly EventBody['type'][];

export class WalTracker {
  readonly #trust = new DiskTrust();
  readonly #logs = new Map<string, WalLog>();

  /** The log of the node as it was before this event. Undefined if the event is not about a log, or the disk is unreliable. */
  before(event: TraceEvent): WalLog | undefined {
    this.#trust.observe(event);
    if (!event.body.type.startsWith('wal.') || !this.#trust.trusts(event.node)) return undefined;
    return this.of(event.node);
  }

  of(node: string): WalLog {
    return this.#logs.getOrInsertComputed(node, () => ({
      entries: new Map(),
      endedSilently: 0,
      removedSilently: 0,
      newest: 0,
      event: -1,
      hasUnknownEntries: false,
    }));
  }

  /** Applies the event to the log of its node. */
  apply(event: TraceEvent): void {
    const body = bodyOf(event);
    if (!event.body.type.startsWith('wal.')) return;
    const log = this.of(event.node);
    log.event = event.index;
    switch (body.type) {
      case 'wal.recover':
        countEnded(log, body.entries - body.pending);
        log.hasUnknownEntries = body.entries > heldCount(log);
        return;
      case 'wal.append':
        log.entries.set(body.id, { id: body.id, key: body.key, status: 'pending', event: event.index });
        log.newest = Math.max(log.newest, body.id);
        return;
      case 'wal.replay':
        // Its append may have had no event.
        log.entries.getOrInsertComputed(body.id, () => ({ id: body.id, key: body.key, status: 'pending', event: event.index }));
        log.newest = Math.max(log.newest, body.id);
        return;
      case 'wal.end':
        Object.assign(
          log.entries.getOrInsertComputed(body.id, (): WalEntry => ({ id: body.id, key: body.key, status: 'pending', event: event.index })),
          { status: body.status, event: event.index },
        );
        log.newest = Math.max(log.newest, body.id);
        return;
      case 'wal.cleanup':
        dropEnded(log, new Set(body.keys));
        return;
      default:
        return;
    }
  }
}

/** A checker that judges each log event against the log before it. Skips logs on unreliable disks. */
export function walChecker(judge: (event: TraceEvent, log: WalLog, count: Count) => ViolationDetails | undefined): CountingChecker {
  const logs = new WalTracker();
  return {
    comparisons: 0,
    observe(event) {
      const log = logs.before(event);
      const violation = log === undefined ? undefined : judge(event, log, this);
      logs.apply(event);
      return violation;
    },
  };
}

/** Entries with an event for their end. Some may have been cleaned up since. */
export const endedEntries = ({ entries }: WalLog): WalEntry[] => [...entries.values()].filter(({ status }) => status !== 'pending');

/** How many entries the next recovery must find, unless a clean-up comes first. */
export const heldCount = ({ entries, removedSilently }: WalLog): number => entries.size - removedSilently;

/** How many of these have ended. */
export const endedCount = (log: WalLog): number => endedEntries(log).length + log.endedSilently - log.removedSilently;

/**
 * Compares the number of ended entries that a recovery found with the known one. Lost pending entries and unknown appends do not change
 * that number, so they are not mistaken for silent ends.
 */
function countEnded(log: WalLog, found: number): void {
  const more = found - endedCount(log);
  if (more > 0) log.endedSilently += more;
  else log.removedSilently -= more;
}

/**
 * Removes the entries that a clean-up names. It may name entries that are pending here, but no more than recoveries found ended. Any
 * further pending entry stays, so that the next recovery must still find it.
 */
function dropEnded(log: WalLog, keys: ReadonlySet<string>): void {
  let others = keys.size;
  const pending: WalEntry[] = [];
  for (const entry of log.entries.values()) {
    if (!keys.has(entry.key)) continue;
    if (entry.status === 'pending') {
      pending.push(entry);
      continue;
    }
    log.entries.delete(entry.id);
    others -= 1;
  }
  // The other keys belong to pending entries here, or to entries without any event.
  const silent = Math.max(0, Math.min(others, log.endedSilently, endedCount(log)));
  for (const { id } of pending.slice(0, silent)) log.entries.delete(id);
  log.endedSilently -= silent;
}
