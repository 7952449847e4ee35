/** Reads and writes of each open transaction. A transaction lasts for one attempt of an invocation. */
import type { TraceEvent } from '../../src/core/trace.js';
import { bodyOf, type EventBody } from '../../src/kelpie/events/kelpie-events.js';
import { localKey } from './event-keys.js';

export interface Transaction {
  /** Values by key, as first read from the store. */
  readonly reads: Map<string, number | null>;
  readonly writes: Map<string, number | null>;
  /** Index of the latest event about each key. */
  readonly events: Map<string, number>;
  cleared: boolean;
}

export const TRANSACTION_TYPES = [
  'deactivate.start',
  'invoke.start',
  'invoke.end',
  'rollback',
  'kv.write',
  'kv.clear',
  'kv.read',
  'kv.list',
] as const satisfies readonly EventBody['type'][];

export class TransactionTracker {
  readonly #open = new Map<string, Transaction>();

  /** The open transaction under this token. */
  of(event: TraceEvent, actor: string, token: number): Transaction {
    return this.#open.getOrInsertComputed(localKey(event, actor, token), () => ({
      reads: new Map(),
      writes: new Map(),
      events: new Map(),
      cleared: false,
    }));
  }

  /** Records starts, ends and writes. The checkers judge and record the reads. */
  observe(event: TraceEvent): void {
    const body = bodyOf(event);
    switch (body.type) {
      case 'invoke.start':
      case 'invoke.end':
      case 'deactivate.start':
      case 'rollback':
        this.#open.delete(localKey(event, body.actor, body.token));
        return;
      case 'kv.write':
        this.#write(this.of(event, body.actor, body.token), event, body.key, body.value);
        return;
      case 'kv.clear': {
        const transaction = this.of(event, body.actor, body.token);
        transaction.writes.clear();
        transaction.cleared = true;
        return;
      }
      default:
        return;
    }
  }

  #write({ writes, events }: Transaction, event: TraceEvent, key: string, value: number | null): void {
    writes.set(key, value);
    events.set(key, event.index);
  }
}
