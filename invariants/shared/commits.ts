/** The commits of each actor and their outcomes. `stateVersion` numbers the commits of an actor, so it also names the predecessor. */
import type { TraceEvent } from '../../src/core/trace.js';
import { bodyOf, type EventBody } from '../../src/kelpie/events/kelpie-events.js';

export interface Commit {
  readonly commit: string;
  readonly request: string | null;
  readonly token: number;
  readonly stateVersion: number;
  readonly state: number | null | 'unchanged';
  fate: 'open' | 'applied' | 'refused';
  /** Database version of the commit, -1 if unknown. */
  version: number;
  /** Index of the event that decided it, or else started it. */
  event: number;
}

export const COMMIT_TYPES = [
  'commit.start',
  'commit.done',
  'commit.resolved',
  'commit.conflict',
  'commit.fenced',
  'rollback',
] as const satisfies readonly EventBody['type'][];

export class CommitTracker {
  readonly #actors = new Map<string, Map<string, Commit>>();

  of(actor: string): ReadonlyMap<string, Commit> {
    return this.#actors.getOrInsertComputed(actor, () => new Map<string, Commit>());
  }

  /** Returns the commit that this event starts or decides. */
  observe(event: TraceEvent): { readonly actor: string; readonly commit: Commit } | undefined {
    const body = bodyOf(event);
    switch (body.type) {
      case 'commit.start': {
        const { actor, commit: name, request, token, stateVersion } = body;
        const state = body.state !== null || body.stateDeleted ? body.state : 'unchanged';
        const commit: Commit = { commit: name, request, token, stateVersion, state, fate: 'open', version: -1, event: event.index };
        this.#actors.getOrInsertComputed(actor, () => new Map<string, Commit>()).set(name, commit);
        return { actor, commit };
      }
      case 'commit.done':
        return this.#decide(event, body.actor, body.commit, 'applied', body.version);
      case 'commit.resolved':
        return this.#decide(event, body.actor, body.commit, body.applied ? 'applied' : 'refused', -1);
      case 'commit.conflict':
      case 'commit.fenced':
        return this.#decide(event, body.actor, body.commit, 'refused', -1);
      case 'rollback': {
        if (body.reason !== 'duplicate') return undefined;
        for (const commit of this.of(body.actor).values()) {
          if (commit.fate === 'open' && commit.token === body.token && commit.request === body.request) commit.fate = 'refused';
        }
        return undefined;
      }
      default:
        return undefined;
    }
  }

  #decide(
    event: TraceEvent,
    actor: string,
    name: string,
    fate: 'applied' | 'refused',
    version: number,
  ): { readonly actor: string; readonly commit: Commit } | undefined {
    const commit = this.of(actor).get(name);
    if (commit === undefined) return undefined;
    commit.fate = fate;
    commit.event = event.index;
    commit.version = Math.max(commit.version, version);
    return { actor, commit };
  }
}
