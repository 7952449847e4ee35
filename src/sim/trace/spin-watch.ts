/**
 * Finds a host that repeats the same few requests without ever waiting, as a poll or a retry without a delay does. Each round takes only the
 * latency of the network, so a minute of it has millions of events. A long job is different: it keeps sending new requests.
 */
import type { NodeId } from '../../core/ports.js';
import type { Caveat } from '../../core/run.js';
import type { TraceEvent } from '../../core/trace.js';

/** Only events at the end of so long a chain without a wait are looked at, so that other runs pay nothing. */
export const STREAK_MIN = 1_000;
/** A loop has at most so many different requests. */
const LOOP_LENGTH_MAX = 16;
const REPEATS_FOR_CAVEAT = 1_000;
const REPEATS_MAX = 50_000;
const SHOWN_MAX = 100;

interface Sent {
  readonly from: NodeId;
  readonly to: string;
  readonly request: string;
}

interface Loop {
  readonly requests: Set<string>;
  /** Since its last new request. */
  repeats: number;
}

/** A request that a server handles, or a connection that has failed. */
function sentIn({ node, body }: TraceEvent): Sent | undefined {
  const { from, to, port, body: request, values } = body as Partial<Record<'from' | 'to' | 'port' | 'body' | 'values', unknown>>;
  if (body.type === 'connection') return { from: node, to: String(to), request: `a connection to port ${String(port)}` };
  if (body.type !== 'handle' || typeof from !== 'string') return undefined;
  return { from, to: node, request: [request, values].flatMap((part) => JSON.stringify(part) ?? []).join(' ') };
}

export class SpinWatch {
  readonly #loops = new Map<NodeId, Loop>();
  readonly #caveat: (caveat: Caveat) => void;
  readonly #endRun: (reason: string) => void;

  constructor(caveat: (caveat: Caveat) => void, endRun: (reason: string) => void) {
    this.#caveat = caveat;
    this.#endRun = endRun;
  }

  observe(event: TraceEvent): void {
    const sent = sentIn(event);
    if (sent === undefined) return;
    const repeats = this.#count(sent);
    if (repeats !== REPEATS_FOR_CAVEAT && repeats !== REPEATS_MAX) return;
    const { from, to, request } = sent;
    const loop = `${from} repeats its requests to ${to} without a wait`;
    const details = `${repeats} times, such as: ${request.slice(0, SHOWN_MAX)}. If it polls or retries, add a delay to that loop.`;
    if (repeats === REPEATS_MAX) this.#endRun(`${loop}\n  The run was ended after ${details}`);
    else this.#caveat({ id: `spin/${from}`, text: `${loop}, at least ${details}` });
  }

  #count({ from, to, request }: Sent): number {
    const loop = this.#loops.get(from) ?? { requests: new Set<string>(), repeats: 0 };
    this.#loops.set(from, loop);
    const key = `${to} ${request}`;
    if (loop.requests.has(key)) return ++loop.repeats;
    if (loop.requests.size === LOOP_LENGTH_MAX) loop.requests.clear();
    loop.requests.add(key);
    loop.repeats = 0;
    return 0;
  }
}
