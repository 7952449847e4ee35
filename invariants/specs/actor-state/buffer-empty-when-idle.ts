/**
 * The write buffer of an actor is in use only while code of the actor runs, and a commit contains exactly the writes of its own invocation.
 * Code runs during an invocation, and as a hook during activation and deactivation.
 */
import { actorOf, localKey } from '../../shared/event-keys.js';
import { listed } from '../../shared/message-text.js';
import { bodyOf, type EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import { violationAt, type CountingInvariant } from '../../../src/core/invariant.js';

/** Written keys that are named as witnesses. */
const KEYS_SHOWN = 2;

interface Activation {
  /** Code that may be running. Hooks have no events of their own. */
  runs: 'invocation' | 'hook' | 'nothing';
  /** The deactivation hook follows the running invocation. */
  deactivating: boolean;
  /** Written keys, with the indices of their events. */
  readonly written: Map<string, number>;
}

export const bufferEmptyWhenIdle: CountingInvariant<EventBody> = {
  id: 'buffer-empty-when-idle',
  statement:
    'The write buffer of an actor is empty between its invocations: each commit contains exactly the writes of its own invocation.',
  kind: 'always',
  spec: 'KelpieActorState!BufferEmptyWhenIdle',
  eventTypes: [
    'activate.load',
    'activate.done',
    'deactivate.start',
    'deactivate.done',
    'invoke.start',
    'invoke.end',
    'kv.write',
    'kv.clear',
    'rollback',
    'commit.start',
  ],
  start() {
    const activations = new Map<string, Activation>();
    /** Token of the current activation, by incarnation and actor. */
    const tokens = new Map<string, number>();
    return {
      comparisons: 0,
      observe(event) {
        const body = bodyOf(event);
        const actor = actorOf(body);
        if (actor === undefined) return undefined;
        if (body.type === 'activate.load') tokens.set(localKey(event, body.actor), body.token);
        const token = 'token' in body && typeof body.token === 'number' ? body.token : tokens.get(localKey(event, actor));
        if (token === undefined) return undefined;
        const activation = activations.getOrInsertComputed(localKey(event, actor, token), () => ({
          runs: 'hook' as const,
          deactivating: false,
          written: new Map<string, number>(),
        }));
        const enter = (runs: Activation['runs']): undefined => {
          activation.runs = runs;
          activation.written.clear();
        };
        switch (body.type) {
          case 'activate.load':
            return enter('hook');
          case 'activate.done':
          case 'deactivate.done':
            return enter('nothing');
          case 'invoke.start':
            return enter('invocation');
          case 'deactivate.start':
            activation.deactivating = true;
            return activation.runs === 'nothing' ? enter('hook') : undefined;
          case 'invoke.end':
            return enter(activation.deactivating ? 'hook' : 'nothing');
          case 'rollback':
            activation.written.clear();
            return undefined;
          case 'kv.clear':
          case 'kv.write':
            this.comparisons++;
            if (activation.runs === 'nothing') {
              return violationAt(event, `${body.actor} writes nothing while none of its code runs`, `${event.node} buffers a write`);
            }
            if (body.type === 'kv.clear') activation.written.clear();
            else activation.written.set(body.key, event.index);
            return undefined;
          case 'commit.start': {
            const { written } = activation;
            const writes = new Set(body.writes);
            const extra = body.writes.filter((key) => !written.has(key));
            const missing = [...written.keys()].filter((key) => !writes.has(key));
            this.comparisons++;
            if (extra.length + missing.length === 0) return undefined;
            return violationAt(
              event,
              `commit ${body.commit} of ${body.actor} contains exactly the keys that its invocation wrote (${written.size})`,
              `missing keys: ${listed(missing)}; unexpected keys: ${listed(extra)}`,
              undefined,
              missing.slice(-KEYS_SHOWN).map((key) => written.get(key)),
            );
          }
          default:
            return undefined;
        }
      },
    };
  },
};
