/**
 * Where answers are falsified: between a client of a scenario and its history. So the log of the run and the client agree on what was
 * answered. The answers to single calls that no operation reports as they are, and to repeated requests, are falsified where the client gets
 * them.
 */
import { History } from '../../scenarios/shared/workloads/history.js';
import { KelpieClient } from '../../src/kelpie/calls/client.js';
import type { TraceValue } from '../../src/core/ports.js';
import type { Answer } from './lie.js';

/** Gets the true answer, and returns what the client sees. */
export type Tell = (answer: Answer) => TraceValue;

/** Arguments that say how or under which name something is asked, and not of what. */
const NOT_THE_OBJECT: ReadonlySet<string> = new Set(['op', 'key', 'text', 'times', 'amount', 'reads', 'spoils']);

type Arguments = { readonly [name: string]: TraceValue };
const argumentsOf = (args: TraceValue): Arguments =>
  typeof args === 'object' && args !== null && !Array.isArray(args) ? (args as Arguments) : {};

/** Operations of different actors may have the same name, and differ in their first argument. */
function operationOf(kind: string, args: TraceValue): string {
  const [first] = Object.keys(argumentsOf(args));
  return kind.includes(' ') || first === undefined ? kind : `${kind} (${first})`;
}

function objectOf(args: TraceValue, writes: readonly string[] = []): string {
  return writes[0] ?? JSON.stringify(Object.entries(argumentsOf(args)).filter(([name]) => !NOT_THE_OBJECT.has(name)));
}

/** Runs `act` while all answers to clients in this thread go through `tell`. */
export async function falsifying<T>(tell: Tell, act: () => Promise<T>): Promise<T> {
  const { record } = History.prototype;
  const { invoke } = KelpieClient.prototype;
  History.prototype.record = function (entry, perform) {
    const { kind, args, writes } = entry;
    return record.call(this, entry as never, async () => {
      const outcome = await perform();
      if (outcome.kind !== 'ok') return outcome;
      return { ...outcome, result: tell({ operation: operationOf(kind, args), object: objectOf(args, writes), result: outcome.result }) };
    }) as never;
  };
  const sent = new Set<string>();
  KelpieClient.prototype.invoke = async function (...call: Parameters<KelpieClient['invoke']>) {
    const [actor, operation, payload, options] = call;
    const { key } = argumentsOf(payload);
    const request = options?.requestId ?? (actor.namespace === 'agents' && typeof key === 'string' ? key : undefined);
    const name = `${actor.key} ${request}`;
    const isAgain = request !== undefined && sent.has(name);
    sent.add(name);
    const outcome = await invoke.apply(this, call);
    if (outcome.kind !== 'ok' || (!isAgain && operation !== 'send')) return outcome;
    return {
      ...outcome,
      result: tell({ operation: `call of ${operation}${isAgain ? ', again' : ''}`, object: actor.key, result: outcome.result }) as never,
    };
  };
  try {
    return await act();
  } finally {
    History.prototype.record = record;
    KelpieClient.prototype.invoke = invoke;
  }
}
