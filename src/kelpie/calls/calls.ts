/** What a program uses of a cluster, from outside or on one of its nodes: typed calls of actors, calls by name, and agents. */
import type { Clock } from '../../core/ports.js';
import { type ActorCalls, actorCalls } from './actor-proxy.js';
import { type AgentCaller, AgentService } from '../agents/agent-service.js';
import type { ClientCallOptions } from './client.js';
import { type ActorRef, completeRef } from '../values/ids.js';
import type { Json } from '../values/json.js';
import type { OptionNames } from '../../core/options.js';
import { checkCallOptions } from '../values/errors.js';

/** Failed actor calls reject with a `KelpieError`, whose `unsure` tells whether the call may have taken effect. */
export interface Calls {
  /** Calls an actor: `await client.actor(Cart, 'c1').add(item)`. */
  readonly actor: ActorCalls<ClientCallOptions>;
  /** Calls an actor by its name, without types. */
  readonly call: (target: ActorRef, operation: string, payload: Json, options?: ClientCallOptions) => Promise<Json>;
  readonly agents: AgentService;
}

const CALL_OPTIONS: OptionNames<ClientCallOptions> = { requestId: true, deadlineMicros: true };

export function callsThrough(caller: AgentCaller, clock: Clock): Calls {
  const call: Calls['call'] = async (target, operation, payload, options) => {
    checkCallOptions(`the call of '${operation}'`, options, CALL_OPTIONS);
    const result = await caller.invoke(completeRef(target), operation, payload, options);
    if (result.kind === 'ok') return result.result;
    throw result.error;
  };
  return { actor: actorCalls(call), call, agents: new AgentService(caller, clock) };
}
