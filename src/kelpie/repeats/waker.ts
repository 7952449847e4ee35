/**
 * Activates the actors that have unfinished operations, so that these end even if nobody calls. The node that looks for due reminders does this
 * too. Most operations end between two looks, and need nothing. One whose actor cannot be activated is listed for the operator.
 */
import type { Bytes, Micros } from '../../core/ports.js';
import { batchSize } from '../buggify.js';
import type { NodeAccess } from '../node-service.js';
import { growingPauseMicros } from '../primitives/retry.js';
import { LISTED_AFTER_MICROS } from '../settings/limits.js';
import { nextKey } from '../storage/keys.js';
import { inTransaction, readRange } from '../storage/store.js';
import { KelpieError } from '../values/errors.js';
import { fromUtf8 } from '../values/json.js';
import { listFailing } from './failing-operations.js';
import { actorIn, requestIn, unfinishedKeys } from './unfinished-records.js';

/** Between two wakes for one operation. Its actor may be running it, or may have lost its node again. */
const PAUSE = { min: 1_000_000, max: 10_000_000 } as const;
/** All wakes together take at most this part of the calls that the node may have open. */
const MAILBOX_PART = 4;

interface Seen {
  wakes: number;
  /** When its actor may be woken next; infinite during a wake. */
  nextMicros: Micros;
  /** Since then, each wake has failed. */
  failingMicros?: Micros | undefined;
}

export class Waker {
  /** By key, for the current pass over the records and for the one before. */
  #seen = new Map<string, Seen>();
  #seenBefore = new Map<string, Seen>();
  #from: Bytes = unfinishedKeys.all.begin;
  #open = 0;

  /** Looks at the next page of records. Errors: `store-unavailable`. */
  async look(access: NodeAccess): Promise<void> {
    const { runtime } = access;
    const { begin, end } = unfinishedKeys.all;
    const room = Math.min(runtime.capacities.deliveries, Math.ceil(runtime.config.mailbox / MAILBOX_PART) - this.#open);
    if (room <= 0) return;
    const size = batchSize(runtime.platform, room);
    const { value: items } = await inTransaction(runtime, 'search for unfinished operations', (transaction) =>
      readRange(transaction.snapshot, this.#from, end, size),
    );
    const nowMicros = runtime.platform.clock.monotonicMicros();
    for (const { key } of items) {
      const earlier = this.#seenBefore.get(fromUtf8(key));
      this.#seen.set(fromUtf8(key), earlier ?? { wakes: 0, nextMicros: nowMicros });
      if (earlier !== undefined && earlier.nextMicros <= nowMicros) void this.#wake(access, key, earlier);
    }
    const last = items.length < size ? undefined : items.at(-1);
    this.#from = last === undefined ? begin : nextKey(last.key);
    if (last !== undefined) return;
    this.#seenBefore = this.#seen;
    this.#seen = new Map();
  }

  async #wake(access: NodeAccess, key: Bytes, seen: Seen): Promise<void> {
    const { emitter, platform } = access.runtime;
    seen.nextMicros = Number.POSITIVE_INFINITY;
    this.#open += 1;
    await wake(access, key, seen).catch((error: unknown) => emitter.workFailed('wake', KelpieError.from(error)));
    this.#open -= 1;
    seen.nextMicros = platform.clock.monotonicMicros() + growingPauseMicros(seen.wakes++, PAUSE, platform.random);
  }
}

/** Errors: `invalid-argument` for a damaged key, and those of `listFailing`. */
async function wake({ runtime, dispatcher }: NodeAccess, key: Bytes, seen: Seen): Promise<void> {
  const { emitter, platform } = runtime;
  const actor = actorIn(key);
  const request = requestIn(key);
  const startMicros = platform.clock.monotonicMicros();
  const answer = await dispatcher.order(actor, 'wake', request);
  // The first ones fail until the lease of a dead owner has ended.
  if (!answer.ok && seen.wakes > 0) {
    const { code, message } = answer.error;
    emitter.workFailed('wake', { code, message: `${actor.key} has a half-done operation, and cannot continue it: ${message}` }, actor.key);
  }
  if (answer.ok) {
    seen.failingMicros = undefined;
    return;
  }
  seen.failingMicros ??= startMicros;
  if (platform.clock.monotonicMicros() - seen.failingMicros >= LISTED_AFTER_MICROS)
    await listFailing(runtime, actor, request, answer.error);
}
