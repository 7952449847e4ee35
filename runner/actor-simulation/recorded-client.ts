/** A client of the simulated cluster that records its calls as a history, by which invariants and models judge them. */
import type { AgentCaller } from '../../src/kelpie/agents/agent-service.js';
import type { CallResult, KelpieClient } from '../../src/kelpie/calls/client.js';
import { KELPIE_ERROR_CODES, isRetriable, KelpieError, type KelpieErrorCode } from '../../src/kelpie/values/errors.js';
import type { OperationEvent } from '../../src/kelpie/events/kelpie-events.js';
import type { Micros, Platform } from '../../src/core/ports.js';
import { asJson, type CallArguments } from './call-events.js';

/** What the code of an actor may throw. `corrupted` would be a failure of the runtime. */
const REFUSALS: readonly KelpieErrorCode[] = KELPIE_ERROR_CODES.filter((code) => !isRetriable(code) && code !== 'corrupted');

/** The calls of an actor that have the same `requestId`. */
export interface SharedRequest {
  open: number;
  /** One of them has taken effect, or may still. */
  mayHaveEffect: boolean;
}

export interface RecordingOptions {
  /** Gives each call a name that is unique in the run. */
  readonly names: () => string;
  /** Requests of the run whose first call is recorded: a repetition takes no effect, so it is no operation of its own. */
  readonly requests: Map<string, SharedRequest>;
  /** For calls without a deadline of their own. */
  readonly deadlineMicros: Micros;
}

export function recordedClient(
  { node, tracer }: Pick<Platform, 'node' | 'tracer'>,
  client: KelpieClient,
  { names, requests, deadlineMicros }: RecordingOptions,
): AgentCaller {
  const emit = (event: OperationEvent): void => tracer.emit(event);
  return {
    async invoke(actor, operation, payload, options = {}) {
      const request = options.requestId === undefined ? undefined : `${actor.key} ${options.requestId}`;
      const known = request === undefined ? undefined : requests.get(request);
      const isRepeated = known !== undefined;
      const shared = known ?? { open: 0, mayHaveEffect: false };
      if (request !== undefined) requests.set(request, shared);
      shared.open += 1;
      const op = names();
      const args: CallArguments = { actor: actor.key, operation, argument: asJson(payload) };
      const call = { kind: `${actor.namespace}.${operation}`, args: { ...args }, writes: [], refusals: REFUSALS, actor: actor.key };
      if (!isRepeated) emit({ type: 'op.invoke', op, client: node, ...call });
      let origin: { readonly isUnsent?: true } = {};
      const result = await client.invoke(actor, operation, payload, { deadlineMicros, ...options }).catch((error: unknown) => {
        origin = { isUnsent: true };
        return unsent(error);
      });
      shared.open -= 1;
      shared.mayHaveEffect ||= result.kind !== 'error';
      // A repetition may take effect in place of a first call that failed.
      const hasFailed = shared.open === 0 && !shared.mayHaveEffect;
      // A failed call runs again under its id.
      if (hasFailed && request !== undefined) requests.delete(request);
      if (isRepeated) return result;
      if (result.kind === 'ok') emit({ type: 'op.ok', op, actor: actor.key, result: result.result });
      else emit({ type: hasFailed ? 'op.fail' : 'op.info', op, code: result.error.code, ...origin });
      return result;
    },
  };
}

/** The client rejects a call that it cannot send, such as one that is too large. Its operation must end in the history too. */
function unsent(error: unknown): CallResult {
  if (error instanceof KelpieError) return { kind: 'error', error };
  throw error;
}
