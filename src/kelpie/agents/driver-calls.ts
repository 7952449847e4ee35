/** The calls that the driver of steps makes to agents and sandboxes, with their request ids and retries. */
import type { Micros } from '../../core/ports.js';
import { DamagedSnapshotError, KelpieError } from '../values/errors.js';
import { type ActorRef, requestId } from '../values/ids.js';
import type { Json } from '../values/json.js';
import type { NodeAccess } from '../node-service.js';
import { pauseMicros } from '../primitives/retry.js';
import { agentRef } from './agent-state.js';

/** Attempts of one call before the work on the agent starts again. */
const CALL_TRIES_MAX = 10;

export class DriverCalls {
  readonly #isStopped: () => boolean;
  #calls = 0;

  /** @param isStopped from then on, no call is retried. */
  constructor(isStopped: () => boolean) {
    this.#isStopped = isStopped;
  }

  /**
   * Calls an agent on any node. With `once` the call takes effect at most once over all attempts. All attempts together take at most
   * `withinMicros`. Errors: any `KelpieError`.
   */
  agent(access: NodeAccess, agent: string, operation: string, payload: Json, once: boolean, withinMicros?: Micros): Promise<Json> {
    return this.actor(access, agentRef(agent), operation, payload, { once, withinMicros });
  }

  /** With `request`, the call takes effect once over all nodes that make it under this id. */
  async actor(
    { runtime, dispatcher }: NodeAccess,
    actor: ActorRef,
    operation: string,
    payload: Json,
    { once = true, withinMicros, request: shared }: { once?: boolean; withinMicros?: Micros | undefined; request?: string } = {},
  ): Promise<Json> {
    const { platform, config, node, incarnation } = runtime;
    const { clock } = platform;
    const until = withinMicros === undefined ? undefined : clock.monotonicMicros() + withinMicros;
    // A later repetition might not find the outcome of the first attempt. That one needs time for its commit in any case.
    const keptMicros = Math.max(config.outcomeKeptMicros, config.storeMicros);
    const keptUntil = once && shared === undefined ? clock.monotonicMicros() + keptMicros : Number.POSITIVE_INFINITY;
    this.#calls += 1;
    const request = shared ?? `${node}.${incarnation}.agents.${this.#calls}`;
    for (let tries = 1; ; tries++) {
      const answer = await dispatcher.dispatch({
        actor,
        request: requestId(once ? request : `${request}.${tries}`),
        operation,
        payload,
        chain: [],
        hops: 0,
        deadlineMicros: Math.min(until ?? clock.monotonicMicros() + config.invocationMicros, keptUntil),
        mayRepeat: shared !== undefined || (once && tries > 1),
        place: false,
      });
      if (answer.ok) return answer.result;
      if (answer.error.ofSnapshot) throw new DamagedSnapshotError(answer.error.message);
      const error = KelpieError.fromData(answer.error);
      const late = clock.monotonicMicros() >= Math.min(until ?? keptUntil, keptUntil);
      if (!error.retriable || tries >= CALL_TRIES_MAX || late || this.#isStopped()) throw error;
      await clock.sleep(pauseMicros(tries, platform.random));
    }
  }
}
