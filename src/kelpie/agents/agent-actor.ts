/** The actor behind an agent. It dispatches calls to the agent's operations. */
import type { AgentEvent, MemoryEvent } from '../events/kelpie-events.js';
import type { Clock, Micros } from '../../core/ports.js';
import type { Actor, ActorContext } from '../actor/actor.js';
import type { ClusterClock } from '../storage/cluster-clock.js';
import { KelpieError } from '../values/errors.js';
import type { Json } from '../values/json.js';
import { AgentMemory } from '../memory-tiers/agent-memory.js';
import { agentRef, type AgentState, fieldsOf } from './agent-state.js';
import { IdempotencyLog } from './idempotency.js';
import { agentLoop } from './loop.js';
import { type AgentAccess, type AgentOperation, agentOperations } from './operations.js';

/** What the actors of agents use of their node. */
export interface AgentHost {
  readonly clock: Clock;
  /** Undefined until the node serves. */
  readonly clusterClock: ClusterClock | undefined;
  /** Shortest time for which idempotency keys are kept. */
  readonly keptMicros: Micros;
  /** How many keys the next page of a scan takes. */
  readonly pageSize: (max: number) => number;
  emit(event: AgentEvent | MemoryEvent): void;
  /** Makes this node work on the agent's messages soon. */
  wake(agent: string): void;
}

type Context = ActorContext<AgentState | null | undefined>;

export class AgentActor implements Actor<AgentState | null | undefined> {
  readonly #host: AgentHost;
  readonly #keys: IdempotencyLog;

  constructor(host: AgentHost) {
    this.#host = host;
    this.#keys = new IdempotencyLog(() => host.clusterClock, host.keptMicros, host.pageSize);
  }

  initialState(): null {
    return null;
  }

  /** Continues messages that another node did not finish. */
  onActivate(ctx: Context): void {
    if ((ctx.state?.queue.length ?? 0) > 0) this.#host.wake(ctx.actor.id);
  }

  async invoke(ctx: Context, operation: string, payload: Json): Promise<Json> {
    const perform = operationOf(agentOperations, operation) ?? operationOf(agentLoop, operation);
    if (perform === undefined) {
      const known = [...Object.keys(agentOperations), ...Object.keys(agentLoop)].join(', ');
      throw new KelpieError('invalid-argument', `agents have no operation ${operation}; they have ${known}`);
    }
    agentRef(ctx.actor.id);
    return perform(this.#access(ctx), fieldsOf(payload, `the payload of ${operation}`));
  }

  #access(ctx: Context): AgentAccess {
    const host = this.#host;
    return {
      ctx,
      clock: host.clock,
      memory: new AgentMemory(ctx.kv, () => ctx.wallMicros(), host.pageSize),
      pageSize: host.pageSize,
      keys: this.#keys,
      emit: (event) => host.emit(event),
      wake: () => host.wake(ctx.actor.id),
    };
  }
}

const operationOf = (operations: object, name: string): AgentOperation | undefined =>
  Object.hasOwn(operations, name) ? (operations as Readonly<Record<string, AgentOperation>>)[name] : undefined;
