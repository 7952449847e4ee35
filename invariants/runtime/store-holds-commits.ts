/**
 * The database holds exactly what the commits of an actor wrote: the latest state and keys, nothing that was deleted or replaced, and only
 * the request outcomes that are still kept. The runtime never reads such leftovers, so an auditor does.
 */
import { type AuditEvent, bodyOf, type EventBody } from '../../src/kelpie/events/kelpie-events.js';
import type { TraceEvent } from '../../src/core/trace.js';
import { CONTENT_TYPES, type Content, StoreContents } from '../shared/store-contents.js';
import { counted, listed } from '../shared/message-text.js';
import { type ViolationDetails, violationAt, type Checker, type Invariant, type Knobs } from '../../src/core/invariant.js';
import { limits } from '../../src/kelpie/tuning.js';

type Audit = Extract<AuditEvent, { type: 'audit.actor' }>;

/** After more commits than these, the old epochs of an actor are deleted in the background. */
const COMMITS_THAT_DELETE_EPOCHS = limits.OUTCOMES_DELETED_AT_ONCE;

/** `key` is null for the state. */
type Difference = readonly [expected: string, seen: string, key: string | null];

interface LatestCommits {
  /** Number of the latest commit that started. */
  begun: number;
  /** The latest commit that is known to have taken effect. */
  done: { readonly number: number; readonly version: number; readonly event: number } | undefined;
}

class StoreHoldsCommitsChecker implements Checker {
  comparisons = 0;
  readonly #contents = new StoreContents();
  readonly #commits = new Map<string, LatestCommits>();
  readonly #audited = new Set<string>();
  #complete = false;

  constructor(private readonly knobs: Knobs) {}

  observe(event: TraceEvent): ViolationDetails | undefined {
    this.#contents.observe(event);
    const body = bodyOf(event);
    switch (body.type) {
      case 'commit.start': {
        const commits = this.#of(body.actor);
        commits.begun = Math.max(commits.begun, body.stateVersion);
        return undefined;
      }
      case 'commit.done': {
        const commits = this.#of(body.actor);
        if (body.version >= 0 && body.stateVersion > (commits.done?.number ?? 0)) {
          commits.done = { number: body.stateVersion, version: body.version, event: event.index };
        }
        return undefined;
      }
      case 'audit.actor':
        this.#audited.add(body.actor);
        return this.#judge(event, body);
      case 'audit.end': {
        const violation = body.complete ? this.#judgeMissing(event) : undefined;
        this.#complete = body.complete;
        // Each round has an audit of its own.
        this.#audited.clear();
        return violation;
      }
      default:
        return undefined;
    }
  }

  #of(actor: string): LatestCommits {
    const commits = this.#commits.get(actor) ?? { begun: 0, done: undefined };
    this.#commits.set(actor, commits);
    return commits;
  }

  #judge(event: TraceEvent, audit: Audit): ViolationDetails | undefined {
    const { actor, readVersion, stateVersion, strayChunks, damaged, epoch, outcomeEpochs } = audit;
    const { begun, done } = this.#of(actor);
    this.comparisons++;
    if (damaged.length > 0) return violationAt(event, `all data of ${actor} can be read`, `damaged: ${listed(damaged)}`);
    if (strayChunks > 0) return violationAt(event, `every chunk of ${actor} belongs to a value`, `chunks without a value: ${strayChunks}`);
    const oldestKept = stateVersion > (this.knobs['capacities.outcomesDeleted'] ?? COMMITS_THAT_DELETE_EPOCHS) ? 0 : epoch - 1;
    const stale = outcomeEpochs.find((kept) => kept < oldestKept || kept > epoch);
    if (stale !== undefined) {
      return violationAt(
        event,
        `request outcomes of ${actor} are kept only for epoch ${epoch} and the one before`,
        `there are outcomes of epoch ${stale}`,
      );
    }
    if (done !== undefined && done.version <= readVersion && stateVersion < done.number) {
      const expected = `${actor} has at least ${counted(done.number, 'commit')}, as it had at version ${done.version}`;
      return violationAt(event, expected, `it has ${stateVersion} at version ${readVersion}`, undefined, [done.event]);
    }
    // The audit may miss a commit that started later.
    if (begun > stateVersion) return undefined;
    const contents = this.#contents.settled(actor);
    if (contents === undefined || contents.some((content) => differenceOf(content, audit) === undefined)) return undefined;
    const [newest] = contents.slice(-1);
    const [expected, seen, key] = (newest === undefined ? undefined : differenceOf(newest, audit)) ?? ['', ''];
    return violationAt(
      event,
      `after ${counted(stateVersion, 'commit')} of ${actor} the database holds ${expected}`,
      `it holds ${seen}`,
      undefined,
      [this.#contents.latestCommit(actor, key)],
    );
  }

  /** Every actor that has ever committed has a permanent record. */
  #judgeMissing(event: TraceEvent): ViolationDetails | undefined {
    for (const [actor, { done }] of this.#commits) {
      if (done === undefined || this.#audited.has(actor)) continue;
      return violationAt(
        event,
        `the database holds ${actor}, which has ${counted(done.number, 'commit')}`,
        'it holds nothing of it',
        undefined,
        [done.event],
      );
    }
    return undefined;
  }

  finish(): 'unknown' | undefined {
    return this.#complete && !this.#contents.incomplete ? undefined : 'unknown';
  }
}

/** The first difference between the expected content and the database. Undefined if there is none. */
function differenceOf({ state, keys }: Content, audit: Audit): Difference | undefined {
  const shown = (what: string, checksum: number | null): string =>
    checksum === null ? `no ${what}` : `a ${what} with checksum ${checksum}`;
  if (state !== audit.state) return [shown('state', state), shown('state', audit.state), null];
  const stored = new Map(audit.values.map(({ key, value }) => [key, value]));
  const valuesOf = (key: string, expected: number | null, seen: number | null): Difference => [
    `${shown('value', expected)} under key ${key}`,
    `${shown('value', seen)} under key ${key}`,
    key,
  ];
  for (const [key, value] of keys) if ((stored.get(key) ?? null) !== value) return valuesOf(key, value, stored.get(key) ?? null);
  for (const [key, value] of stored) if (!keys.has(key)) return valuesOf(key, null, value);
  return undefined;
}

export const storeHoldsCommits: Invariant<EventBody> = {
  id: 'store-holds-commits',
  statement: 'The database holds exactly what each actor has committed, and nothing that was deleted, replaced or has expired.',
  kind: 'always',
  eventTypes: [...CONTENT_TYPES, 'audit.actor', 'audit.end'],
  start: (knobs = {}) => new StoreHoldsCommitsChecker(knobs),
};
