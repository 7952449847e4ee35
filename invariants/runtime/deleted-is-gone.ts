/**
 * A deleted agent or sandbox may have held secrets, and its id may be used again. Responses do not show what is left of it, and a later sweep
 * would hide that from the audit at the end.
 */
import { violationAt, type Checker, type Invariant, type ViolationDetails } from '../../src/core/invariant.js';
import type { TraceEvent } from '../../src/core/trace.js';
import { bodyOf, type EventBody } from '../../src/kelpie/events/kelpie-events.js';
import { localKey } from '../shared/event-keys.js';
import { listed } from '../shared/message-text.js';
import { CONTENT_TYPES, StoreContents } from '../shared/store-contents.js';

/** By type of actor: the keys that may outlast its deletion. Users' actors decide that themselves. */
const MAY_STAY: ReadonlyMap<string, (key: string) => boolean> = new Map([
  ['agents', (key: string) => key.startsWith('idempotency/')],
  ['sandboxes', () => false],
]);

const mayStayOf = (actor: string): ((key: string) => boolean) | undefined => MAY_STAY.get(actor.slice(0, actor.indexOf(':')));

class DeletedIsGoneChecker implements Checker {
  comparisons = 0;
  readonly #contents = new StoreContents();
  /** By actor: its latest commit, if that deletes it. */
  readonly #deleting = new Map<string, string>();
  /** By slot: the last change of a sandbox that has not ended. */
  readonly #sandboxes = new Map<string, { readonly holder: string; readonly state: string; readonly event: number }>();

  observe(event: TraceEvent): ViolationDetails | undefined {
    const body = bodyOf(event);
    if (body.type === 'sandbox.change') {
      const slot = localKey(event, body.slot);
      if (body.actor === null || body.to === 'stopped') this.#sandboxes.delete(slot);
      else this.#sandboxes.set(slot, { holder: localKey(event, body.actor), state: body.to, event: event.index });
      return undefined;
    }
    if (!('actor' in body) || typeof body.actor !== 'string' || mayStayOf(body.actor) === undefined) return undefined;
    this.#contents.observe(event);
    if (body.type === 'commit.start') {
      if (body.stateDeleted) this.#deleting.set(body.actor, body.commit);
      else this.#deleting.delete(body.actor);
    }
    if (body.type !== 'commit.done' || this.#deleting.get(body.actor) !== body.commit) return undefined;
    this.comparisons++;
    return this.#leftKeys(event, body.actor) ?? this.#leftSandbox(event, body.actor);
  }

  #leftKeys(event: TraceEvent, actor: string): ViolationDetails | undefined {
    const isLeft = (key: string): boolean => mayStayOf(actor)?.(key) === false;
    const possible = this.#contents.contents(actor)?.map(({ keys }) => [...keys.keys()].filter(isLeft)) ?? [];
    const [left] = possible;
    if (left === undefined || possible.some((keys) => keys.length === 0)) return undefined;
    return violationAt(event, `the commit that deletes ${actor} removes its data`, `it leaves ${listed(left)}`, undefined, [
      this.#contents.latestCommit(actor, left[0]),
    ]);
  }

  #leftSandbox(event: TraceEvent, actor: string): ViolationDetails | undefined {
    const left = [...this.#sandboxes.values()].find(({ holder }) => holder === localKey(event, actor));
    return left && violationAt(event, `the sandbox of the deleted ${actor} has ended`, `it is ${left.state}`, undefined, [left.event]);
  }
}

export const deletedIsGone: Invariant<EventBody> = {
  id: 'deleted-is-gone',
  statement: 'When the deletion of an agent or a sandbox commits, its sandbox has ended, and the database keeps only its idempotency keys.',
  kind: 'always',
  eventTypes: [...CONTENT_TYPES, 'sandbox.change'],
  start: () => new DeletedIsGoneChecker(),
};
