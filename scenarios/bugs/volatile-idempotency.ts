/**
 * Idempotency keys are kept only in the memory of the activation. A request that is repeated after the activation has ended is executed
 * again.
 */
import type { IdempotencyLog, KeyRecord } from '../../src/kelpie/agents/idempotency.js';
import type { ActorKv } from '../../src/kelpie/actor/actor.js';
import { kelpieBug } from './bug.js';

class VolatileIdempotencyLog implements IdempotencyLog {
  readonly #records = new Map<string, KeyRecord>();

  find(_: ActorKv, key: string): Promise<KeyRecord | undefined> {
    return Promise.resolve(this.#records.get(key));
  }

  store(_: ActorKv, key: string, record: KeyRecord): Promise<void> {
    this.#records.set(key, record);
    return Promise.resolve();
  }

  clearOthers(kv: ActorKv): Promise<void> {
    return kv.clear();
  }
}

export const volatileIdempotency = kelpieBug({
  id: 'volatile-idempotency',
  summary: 'Idempotency keys are forgotten when the agent is deactivated',
  spec: { module: 'KelpieAgentService', config: 'VolatileIdempotency' },
  violates: 'idempotency-guarantee',
  scenarios: ['agent-idempotency', 'aimed-crashes'],
  parts: () => ({ idempotency: () => new VolatileIdempotencyLog() }),
});
