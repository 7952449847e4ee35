/** A client of the simulated cluster that records its calls as a history, by which invariants and models judge them. */
import type { AgentCaller } from '../../src/kelpie/agents/agent-service.js';
import type { KelpieClient } from '../../src/kelpie/client.js';
import { KELPIE_ERROR_CODES, isRetriable, type KelpieErrorCode } from '../../src/kelpie/errors.js';
import type { OperationEvent } from '../../src/kelpie/events/kelpie-events.js';
import type { Micros, Platform } from '../../src/core/ports.js';
import { asJson, type CallArguments } from './call-events.js';

/** What the code of an actor may throw. `corrupted` would be a failure of the runtime. */
const REFUSALS: readonly KelpieErrorCode[] = KELPIE_ERROR_CODES.filter((code) => !isRetriable(code) && code !== 'corrupted');

export interface RecordingOptions {
  /** Gives each call a name that is unique in the run. */
  readonly names: () => string;
  /** Requests of the run whose first call is recorded: a repetition takes no effect, so it is no operation of its own. */
  readonly requests: Set<string>;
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
      const isRepeated = request !== undefined && requests.has(request);
      if (request !== undefined) requests.add(request);
      const op = names();
      const args: CallArguments = { actor: actor.key, operation, argument: asJson(payload) };
      const call = { kind: `${actor.namespace}.${operation}`, args: { ...args }, writes: [], refusals: REFUSALS, actor: actor.key };
      if (!isRepeated) emit({ type: 'op.invoke', op, client: node, ...call });
      const result = await client.invoke(actor, operation, payload, { deadlineMicros, ...options });
      if (isRepeated) return result;
      // A failed call runs again under its id.
      if (result.kind === 'error' && request !== undefined) requests.delete(request);
      if (result.kind === 'ok') emit({ type: 'op.ok', op, actor: actor.key, result: result.result });
      else emit({ type: result.kind === 'error' ? 'op.fail' : 'op.info', op, code: result.error.code });
      return result;
    },
  };
}
