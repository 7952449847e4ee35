/**
 * What operations on agents did, and which commit made it durable. An operation emits its events inside an invocation, once for each
 * attempt.
 */
import type { TraceEvent } from '../../src/core/trace.js';
import { bodyOf, type EventBody } from '../../src/kelpie/events/kelpie-events.js';
import { COMMIT_TYPES, type Commit, CommitTracker } from './commits.js';
import { localKey } from './event-keys.js';

export interface AgentEffect {
  readonly actor: string;
  /** The idempotency key that the operation looked up and did not find, if any. */
  key: string | undefined;
  /** The agent's incarnation and version afterwards, see `stampOf`. Null: it is deleted. Undefined: unchanged. */
  after: string | null | undefined;
}

export const AGENT_EFFECT_TYPES = [
  ...COMMIT_TYPES,
  'invoke.start',
  'agent.key',
  'agent.create',
  'agent.update',
  'agent.delete',
] as const satisfies readonly EventBody['type'][];

/** Describes the state of an agent, in messages too. */
export const stampOf = (incarnation: string, version: number): string => `version ${version} of incarnation ${incarnation}`;

export class AgentEffectTracker {
  readonly #commits = new CommitTracker();
  /** What each running invocation has done so far. */
  readonly #running = new Map<string, AgentEffect>();
  readonly #effects = new Map<Commit, AgentEffect>();

  /** Returns the effect whose commit this event starts or decides. */
  observe(event: TraceEvent): { readonly commit: Commit; readonly effect: AgentEffect } | undefined {
    const body = bodyOf(event);
    switch (body.type) {
      case 'invoke.start':
        this.#running.delete(localKey(event, body.actor, body.request));
        return undefined;
      case 'agent.key':
        if (body.how === 'miss') this.#effect(event, body.actor, body.request).key = body.key;
        return undefined;
      case 'agent.create':
      case 'agent.update':
        this.#effect(event, body.actor, body.request).after = stampOf(body.incarnation, body.version);
        return undefined;
      case 'agent.delete':
        this.#effect(event, body.actor, body.request).after = null;
        return undefined;
      default:
        break;
    }
    const commit = this.#commits.observe(event)?.commit;
    if (commit === undefined || body.type === 'rollback') return undefined;
    if (body.type === 'commit.start') {
      const effect = this.#running.get(localKey(event, body.actor, body.request ?? ''));
      if (effect !== undefined) this.#effects.set(commit, effect);
    }
    const effect = this.#effects.get(commit);
    return effect === undefined ? undefined : { commit, effect };
  }

  /** Every known effect, with its commit. */
  all(): IterableIterator<[Commit, AgentEffect]> {
    return this.#effects.entries();
  }

  #effect(event: TraceEvent, actor: string, request: string | null): AgentEffect {
    return this.#running.getOrInsertComputed(localKey(event, actor, request ?? ''), () => ({ actor, key: undefined, after: undefined }));
  }
}
