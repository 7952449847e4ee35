/**
 * The possible contents of the store for each actor, derived from its commits. There is usually one. There are more while the outcome of a
 * commit is unknown because its process died or its response was lost.
 */
import type { TraceEvent } from '../../src/core/trace.js';
import { bodyOf, type EventBody } from '../../src/kelpie/events/kelpie-events.js';

/** Checksums of the stored values; null means that nothing is stored. */
export interface Content {
  readonly state: number | null;
  readonly keys: ReadonlyMap<string, number | null>;
}

/** Uncommitted writes of an invocation. */
export interface Buffer {
  readonly cleared: boolean;
  readonly writes: Map<string, number | null>;
}

interface PendingCommit {
  readonly commit: string;
  readonly request: string | null;
  readonly token: number;
  /** Null if the commit deletes the state. */
  readonly state: number | null | 'unchanged';
  readonly buffer: Buffer;
}

interface ActorRecord {
  /** Undefined when there were more than `CONTENTS_MAX`: the actor is no longer judged. */
  contents: readonly Content[] | undefined;
  /** Commits without an outcome, oldest first. */
  pending: PendingCommit[];
  /** Writes that no commit contains yet, by token. */
  readonly buffers: Map<number, Buffer>;
  /** Index of the latest event about a commit; -1 for none. */
  latest: number;
  /** The same for each key that was written since the keys were last cleared, and under null for the state. */
  readonly writtenBy: Map<string | null, number>;
  /** Token of the newest activation. Reads and writes of older ones are ignored, because the fence rejects their commits. */
  token: number;
}

/** An actor with more possible contents than this makes the judgement "unknown". */
const CONTENTS_MAX = 64;

const EMPTY: Content = { state: null, keys: new Map() };
const emptyBuffer = (cleared = false): Buffer => ({ cleared, writes: new Map() });

export const CONTENT_TYPES = [
  'invoke.start',
  'rollback',
  'kv.clear',
  'kv.write',
  'commit.start',
  'commit.done',
  'commit.resolved',
  'commit.conflict',
  'commit.fenced',
  'activate.load',
  'kv.read',
] as const satisfies readonly EventBody['type'][];

/** The stored keys after these writes. */
export function overlaid(keys: Content['keys'], { cleared, writes }: Buffer): Map<string, number | null> {
  const after = new Map(cleared ? [] : keys);
  for (const [key, value] of writes) {
    if (value === null) after.delete(key);
    else after.set(key, value);
  }
  return after;
}

const applied = (content: Content, { state, buffer }: PendingCommit): Content => ({
  state: state === 'unchanged' ? content.state : state,
  keys: overlaid(content.keys, buffer),
});

/** A value that an activation has read from the store. */
export interface StoreRead {
  /** Names the value in messages. */
  readonly what: string;
  /** Null for the state. */
  readonly key: string | null;
  readonly seen: number | null;
  valueOf(content: Content): number | null;
}

export class StoreContents {
  readonly #actors = new Map<string, ActorRecord>();

  /** Returns the value that the event read, if the newest activation read it. */
  observe(event: TraceEvent): (StoreRead & { readonly actor: string }) | undefined {
    const body = bodyOf(event);
    switch (body.type) {
      case 'invoke.start':
        this.#actor(body.actor).buffers.delete(body.token);
        return undefined;
      case 'rollback': {
        const actor = this.#actor(body.actor);
        actor.buffers.delete(body.token);
        // The store already had the outcome of this request, so the commit was never sent.
        if (body.reason === 'duplicate') {
          actor.pending = actor.pending.filter(({ token, request }) => token !== body.token || request !== body.request);
        }
        return undefined;
      }
      case 'kv.clear':
        this.#actor(body.actor).buffers.set(body.token, emptyBuffer(true));
        return undefined;
      case 'kv.write':
        this.#actor(body.actor)
          .buffers.getOrInsertComputed(body.token, () => emptyBuffer())
          .writes.set(body.key, body.value);
        return undefined;
      case 'commit.start': {
        const actor = this.#actor(body.actor);
        if (body.token < actor.token) return undefined;
        settle(actor);
        const state = body.state !== null || body.stateDeleted ? body.state : 'unchanged';
        const buffer = actor.buffers.get(body.token) ?? emptyBuffer();
        actor.pending.push({ commit: body.commit, request: body.request, token: body.token, state, buffer });
        actor.buffers.delete(body.token);
        return undefined;
      }
      case 'commit.done':
        return this.#decided(event, body.actor, body.commit, true);
      case 'commit.resolved':
        return this.#decided(event, body.actor, body.commit, body.applied);
      case 'commit.conflict':
      case 'commit.fenced':
        return this.#decided(event, body.actor, body.commit, false);
      case 'activate.load': {
        const actor = this.#actor(body.actor);
        if (body.token < actor.token) return undefined;
        actor.token = body.token;
        settle(actor);
        return { actor: body.actor, what: `the state of ${body.actor}`, key: null, seen: body.state, valueOf: ({ state }) => state };
      }
      case 'kv.read': {
        const { actor, key, value } = body;
        if (!this.isCurrent(actor, body.token)) return undefined;
        settle(this.#actor(actor));
        return { actor, what: `key ${key} of ${actor}`, key, seen: value, valueOf: ({ keys }) => keys.get(key) ?? null };
      }
      default:
        return undefined;
    }
  }

  /** Whether this token belongs to the newest activation. */
  isCurrent(actor: string, token: number): boolean {
    return this.#actor(actor).token === token;
  }

  /** Index of the event of the latest commit that took effect, or of the one that wrote this key (null: the state); -1 for none. */
  latestCommit(actor: string, key?: string | null): number {
    const { writtenBy, latest } = this.#actor(actor);
    return (key === undefined ? undefined : writtenBy.get(key)) ?? latest;
  }

  /** The possible contents; undefined if there are too many. */
  contents(actor: string): readonly Content[] | undefined {
    return this.#actor(actor).contents;
  }

  /** The possible contents if every pending commit may have taken effect by now. */
  settled(actor: string): readonly Content[] | undefined {
    settle(this.#actor(actor));
    return this.contents(actor);
  }

  /** Uncommitted writes of the running invocation. */
  buffer(actor: string, token: number): Buffer {
    return this.#actor(actor).buffers.get(token) ?? emptyBuffer();
  }

  /** Keeps only the contents that fit. Returns false and changes nothing if none fits. */
  narrow(actor: string, fits: (content: Content) => boolean): boolean {
    const record = this.#actor(actor);
    const fitting = record.contents?.filter(fits);
    if (fitting?.length === 0) return false;
    record.contents = fitting;
    return true;
  }

  /** Whether some actor has too many possible contents to be judged. */
  get incomplete(): boolean {
    return [...this.#actors.values()].some(({ contents }) => contents === undefined);
  }

  #actor(name: string): ActorRecord {
    return this.#actors.getOrInsertComputed(name, () => ({
      contents: [EMPTY],
      pending: [],
      buffers: new Map(),
      latest: -1,
      writtenBy: new Map(),
      token: 0,
    }));
  }

  #decided(event: TraceEvent, name: string, commit: string, tookEffect: boolean): undefined {
    const actor = this.#actor(name);
    const decided = actor.pending.find((one) => one.commit === commit);
    if (decided === undefined) return;
    actor.pending = actor.pending.filter((one) => one !== decided);
    if (!tookEffect) return;
    actor.contents = actor.contents?.map((content) => applied(content, decided));
    actor.latest = event.index;
    if (decided.buffer.cleared) actor.writtenBy.clear();
    for (const key of decided.buffer.writes.keys()) actor.writtenBy.set(key, event.index);
    if (decided.state !== 'unchanged') actor.writtenBy.set(null, event.index);
  }
}

/** Called when the actor takes a later step. A pending commit has taken effect by then or never will, so both contents are possible. */
function settle(actor: ActorRecord): void {
  for (const commit of actor.pending) {
    actor.contents = actor.contents?.flatMap((content) => [content, applied(content, commit)]);
    if ((actor.contents?.length ?? 0) > CONTENTS_MAX) actor.contents = undefined;
  }
  actor.pending = [];
}
