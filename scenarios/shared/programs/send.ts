/** Makes a generated call through the public API of a client, a node or an actor, and reports it to the reference model. */
import { argumentOf } from '../../../invariants/clients/programs/model.js';
import type { Call } from '../../../invariants/clients/programs/program.js';
import type { ProgramEventBody } from '../../../invariants/clients/programs/program-events.js';
import { asJson, digestOf, shown, thrown } from '../../../invariants/clients/programs/values.js';
import type { Tracer } from '../../../src/core/ports.js';
import { isObject } from '../../../src/core/values.js';
import type { Calls } from '../../../src/kelpie/calls/calls.js';
import { KelpieError } from '../../../src/kelpie/values/errors.js';
import { parseActorKey } from '../../../src/kelpie/values/ids.js';
import type { Json } from '../../../src/kelpie/values/json.js';

export type Api = Pick<Calls, 'actor' | 'call'>;

export const report = (tracer: Tracer, event: ProgramEventBody): void => tracer.emit(event);

/** Changes every object in the value, except the steps of a program. */
export function scribble(value: unknown): void {
  if (!isObject(value)) return;
  for (const [name, part] of Object.entries(value)) if (name !== 'steps') scribble(part);
  if (Array.isArray(value)) value.push('scribbled');
  else Object.assign(value, { scribbled: true });
}

export interface Sender {
  readonly api: Api;
  readonly tracer: Tracer;
  /** Names the call. */
  readonly send: string;
  /** The run that calls, `client` or `node`. */
  readonly by: string;
  /** Replaces `send` in the argument. */
  readonly name?: string;
  /** Some node lacks a type of actors. */
  readonly mayBeUnserved?: boolean;
}

/** Resolves with the result, or rejects with the call's error. With `scribbles`, it changes its argument and the result that it got. */
export async function sendCall(
  { api, tracer, send, by, name: own, mayBeUnserved = false }: Sender,
  given: Call & { readonly scribbles?: true; readonly ignores?: true },
): Promise<unknown> {
  const { actor, operation, steps, argument, typed, deadlineMicros, requestId, scribbles } = given;
  const options = { ...(deadlineMicros === undefined ? {} : { deadlineMicros }), ...(requestId === undefined ? {} : { requestId }) };
  const call: Call = { actor, operation, steps, argument, ...(typed === undefined ? {} : { typed }), ...options };
  // Equal calls with one id must have equal arguments. One without time is never sent.
  const name = requestId === undefined ? own : digestOf([requestId, actor, operation, steps, argument, deadlineMicros === 0]);
  const target = parseActorKey(actor);
  const payload = argumentOf(call, name ?? send) as Json;
  report(tracer, { type: 'program.send', actor, send, by, call, ...(name === undefined ? {} : { name }) });
  try {
    type Untyped = Readonly<Record<string, (argument: Json, options: object) => Promise<unknown>>>;
    const proxy = api.actor(target.namespace as never, target.id) as Untyped;
    const response = typed === true ? proxy[operation]?.(payload, options) : api.call(target, operation, payload, options);
    if (scribbles === true) scribble(payload);
    // The method of plain promises does not count as a use of this one.
    const result = await (given.ignores === true ? Promise.prototype.then.call(response) : response);
    report(tracer, { type: 'program.receive', actor, send, seen: shown(result), unsure: false });
    if (scribbles !== true || result === undefined) return result;
    const copy = asJson(result);
    scribble(result);
    return copy;
  } catch (error) {
    if (!(error instanceof KelpieError)) throw error;
    report(tracer, {
      type: 'program.receive',
      actor,
      send,
      seen: thrown(error.code),
      unsure: error.unsure,
      ...(error.blocked && { blocked: true }),
      ...(error.unserved && mayBeUnserved && { unserved: true }),
    });
    throw error;
  }
}
