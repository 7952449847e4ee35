/**
 * `snapshot-reads` compares reads of one key. Reads of different keys can also mix two versions of an actor, each of them true by itself. That
 * takes a commit in the middle of the invocation, and so a reader that has been deposed, whose reads no other invariant judges.
 */
import { COMMIT_TYPES, type Commit, CommitTracker } from '../bookkeeping/commits.js';
import { getOrInsert, localKey } from '../bookkeeping/event-keys.js';
import { inRange } from '../bookkeeping/key-range.js';
import { NodeSettings, SETTINGS_TYPES } from '../bookkeeping/node-settings.js';
import { TRANSACTION_TYPES, type Transaction, TransactionTracker } from '../bookkeeping/transactions.js';
import { bodyOf, type EventBody } from '../../src/kelpie/events/kelpie-events.js';
import type { TraceEvent } from '../../src/core/trace.js';
import { type Checker, type Invariant, violationAt, type ViolationDetails } from '../../src/core/invariant.js';

/** An invocation may replace its transaction after half of `storeMicros`, by a clock that may run fast. */
const ONE_TRANSACTION_PERCENT = 45;

interface Change extends Pick<Transaction, 'writes' | 'cleared'> {
  readonly commit: Commit;
}

/** What a read or a list has shown about a key: a checksum, null for no value, or only that it has one. */
interface Sight {
  readonly key: string;
  readonly value: number | null | 'present';
  readonly event: number;
}

/** Whether the key may have had this value after so many commits. */
function mayFit(changes: readonly Change[], version: number, { key, value }: Sight): boolean {
  for (let number = version; number > 0; number--) {
    const possible = changes.filter(({ commit }) => commit.stateVersion === number && commit.fate !== 'refused');
    const applied = possible.filter(({ commit }) => commit.fate === 'applied');
    const candidates = applied.length > 0 ? applied : possible;
    if (candidates.length === 0) return true;
    const written = candidates.flatMap(({ writes, cleared }) => (writes.has(key) || cleared ? [writes.get(key) ?? null] : []));
    if (written.some((one) => (value === 'present' ? one !== null : one === value))) return true;
    if (written.length === candidates.length) return false;
  }
  return value === null;
}

class ReadsSeeOneVersionChecker implements Checker {
  readonly #nodes = new NodeSettings();
  readonly #commits = new CommitTracker();
  readonly #transactions = new TransactionTracker();
  /** By actor. */
  readonly #changes = new Map<string, Change[]>();
  /** The running attempt of each activation. */
  readonly #attempts = new Map<string, { readonly start: TraceEvent; readonly sights: Sight[] }>();

  observe(event: TraceEvent): ViolationDetails | undefined {
    const body = bodyOf(event);
    const commit = this.#commits.observe(event)?.commit;
    this.#transactions.observe(event);
    switch (body.type) {
      case 'commit.start': {
        const { writes, cleared } = this.#transactions.of(event, body.actor, body.token);
        if (commit !== undefined) getOrInsert(this.#changes, body.actor, () => []).push({ commit, writes: new Map(writes), cleared });
        return undefined;
      }
      case 'invoke.start':
        return void this.#attempts.set(localKey(event, body.actor, body.token), { start: event, sights: [] });
      case 'invoke.end':
        return void this.#attempts.delete(localKey(event, body.actor, body.token));
      case 'kv.read':
        return this.#see(event, body, [{ key: body.key, value: body.value, event: event.index }]);
      case 'kv.list': {
        const { writes, cleared } = this.#transactions.of(event, body.actor, body.token);
        const listed = new Set(body.keys);
        const known = body.limited ? [] : (this.#changes.get(body.actor) ?? []).flatMap((change) => [...change.writes.keys()]);
        const keys = [...new Set([...listed, ...known])].filter(
          (key) => !cleared && !writes.has(key) && inRange(key, body.begin, body.end),
        );
        return this.#see(
          event,
          body,
          keys.map((key) => ({ key, value: listed.has(key) ? 'present' : null, event: event.index })),
        );
      }
      default:
        return this.#nodes.observe(event);
    }
  }

  #see(event: TraceEvent, { actor, token }: { actor: string; token: number }, seen: readonly Sight[]): ViolationDetails | undefined {
    const attempt = this.#attempts.get(localKey(event, actor, token));
    if (attempt === undefined || 100 * (event.at - attempt.start.at) > ONE_TRANSACTION_PERCENT * this.#nodes.of(event, 'storeMicros'))
      return undefined;
    const { sights } = attempt;
    sights.push(...seen);
    const changes = this.#changes.get(actor) ?? [];
    if (!changes.some(({ commit }) => commit.token > token)) return undefined;
    const versions = [0, ...new Set(changes.map(({ commit }) => commit.stateVersion))];
    if (versions.some((version) => sights.every((sight) => mayFit(changes, version, sight)))) return undefined;
    return violationAt(
      event,
      `the reads of this invocation show ${actor} after one of its commits`,
      `no version has these values of ${[...new Set(sights.map(({ key }) => key))].join(', ')}`,
      undefined,
      [...new Set(sights.map((sight) => sight.event))].filter((index) => index !== event.index),
    );
  }
}

export const readsSeeOneVersion: Invariant<EventBody> = {
  id: 'reads-see-one-version',
  statement: 'Until its transaction is replaced, an invocation reads and lists one version of its actor, even while a new owner commits.',
  kind: 'always',
  eventTypes: [...new Set([...SETTINGS_TYPES, ...COMMIT_TYPES, ...TRANSACTION_TYPES])],
  start: () => new ReadsSeeOneVersionChecker(),
};
