/**
 * Calls actors from the program of a node, as `KelpieClient` does from outside. A call is repeated under the same request id until it is
 * answered, so it takes effect at most once.
 */
import type { Micros } from '../../core/ports.js';
import { checkedPayload } from './call-messages.js';
import { finalError, isTransient } from './call.js';
import type { CallResult } from './client.js';
import { checkTimeout } from '../primitives/deadlines.js';
import { KelpieError, type KelpieErrorData } from '../values/errors.js';
import { type ActorRef, operationName, requestId } from '../values/ids.js';
import type { Json } from '../values/json.js';
import { type KeyedRequest, requestDigest } from './keyed-request.js';
import { REQUEST_ID_BYTES_ROOT_MAX } from '../settings/limits.js';
import type { NodeAccess } from '../node-service.js';
import { pauseMicros } from '../primitives/retry.js';

export interface LocalCallOptions {
  /** Id of the request: calls with the same id take effect at most once, and get the same answer, or `idempotency-mismatch` if they differ. Generated when absent. */
  readonly requestId?: string;
  /**
   * Idempotency key: characters of a request id, at most 200 bytes. A request with the key of an earlier one gets its answer, for at least an
   * hour. Errors of the call: `idempotency-mismatch` when the earlier request was another one, `in-progress` when it has not ended.
   */
  readonly key?: string;
  /** Limit over all attempts. As long as an invocation may take when absent. */
  readonly deadlineMicros?: Micros;
}

export class LocalCaller {
  readonly #access: NodeAccess;

  constructor(access: NodeAccess) {
    this.#access = access;
  }

  /** Failures of the cluster are results; only a call that can never be sent rejects. Errors: `invalid-argument`, `too-large`. */
  async invoke(actor: ActorRef, operation: string, argument: Json, options: LocalCallOptions = {}): Promise<CallResult> {
    const { dispatcher, runtime } = this.#access;
    const { config, platform } = runtime;
    const { clock, random } = platform;
    const payload = checkedPayload(argument);
    const micros = checkTimeout(options.deadlineMicros ?? config.invocationMicros, 'deadlineMicros');
    const caller = dispatcher.callName();
    const { key, requestId: given } = options;
    const keyed: KeyedRequest | undefined = key === undefined ? undefined : { digest: requestDigest({ operation, payload }), caller };
    const call = {
      actor,
      request: requestId(key ?? given ?? caller, REQUEST_ID_BYTES_ROOT_MAX),
      operation: operationName(operation),
      payload,
      chain: [],
      hops: 0,
      deadlineMicros: clock.monotonicMicros() + Math.min(micros, config.invocationMicros),
      place: false,
      ...(keyed === undefined ? {} : { keyed }),
      ...(given === undefined ? {} : { chosenId: true as const }),
    };
    const mayRepeat = keyed !== undefined || given !== undefined;
    let unsure = false;
    let last: KelpieErrorData;
    let reason: KelpieErrorData | undefined;
    for (let tries = 1; ; tries++) {
      const answer = await dispatcher.dispatch({ mayRepeat: mayRepeat || tries > 1, ...(tries > 1 && { isRetry: true }), ...call });
      if (answer.ok) return { kind: 'ok', result: answer.result };
      last = answer.error;
      if (last.code !== 'timeout') reason = last;
      // An attempt without a certain answer may take effect later, whatever later attempts return.
      unsure ||= last.unsure === true;
      const pause = pauseMicros(tries, random);
      const over = dispatcher.closed || clock.monotonicMicros() + pause >= call.deadlineMicros;
      // A caller learns at once that there is too much to do, so that it can slow down.
      if (over || !isTransient(answer) || last.code === 'overloaded') break;
      await clock.sleep(pause);
    }
    const error = KelpieError.fromData(finalError(last, reason));
    return unsure ? { kind: 'unknown', error: error.asUnsure() } : { kind: 'error', error };
  }
}
