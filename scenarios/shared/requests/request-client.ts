/** Sends generated requests through any interface of the runtime, and reports them for `requests-follow-the-model`. */
import type { RequestEventBody } from '../../../invariants/clients/requests/request-events.js';
import { type Answer, isFields, type Request } from '../../../invariants/clients/requests/request.js';
import type { Clock, Micros, Tracer } from '../../../src/core/ports.js';
import { SECOND } from '../../../src/core/time.js';
import { firstProfileOf, KEPT, KEYS, OTHERS, RENEWED, type RequestOperation, type Surface } from './generate.js';

/** Makes one attempt. Undefined if its answer is not final, also while a message has not ended. */
export type Attempt = (request: Request) => Promise<Answer | undefined>;

export interface RequestContext extends Pick<Surface, 'others'> {
  readonly clock: Clock;
  readonly tracer: Tracer;
  readonly attempt: Attempt;
  /** By target. Clients that continue the work of earlier ones share it. */
  readonly memory?: Map<string, TargetMemory>;
}

export interface TargetMemory {
  /** Keys under which a request has taken effect. */
  readonly keys: Set<string>;
  exists: boolean;
}

const PAUSE_MICROS_MIN: Micros = 200_000;
const PAUSE_MICROS_MAX: Micros = 2 * SECOND;

/** The requests to one target, one after the other. */
class Lane {
  readonly #context: RequestContext;
  readonly #target: string;
  readonly #known: TargetMemory;
  readonly #unread: { readonly incarnation: string; readonly message: number }[] = [];

  constructor(context: RequestContext, target: string) {
    this.#context = context;
    this.#target = target;
    this.#known = context.memory?.get(target) ?? { keys: new Set(), exists: false };
    context.memory?.set(target, this.#known);
  }

  async perform({ request, waits }: Pick<RequestOperation, 'request' | 'waits'>): Promise<void> {
    const { action, key } = request;
    // An agent may be deleted at work, and its successor must get nothing of that work.
    // A message under a used key is refused as long as the first one is open.
    if (waits || (action !== 'send' && action !== 'delete') || this.#known.keys.has(key)) await this.settle();
    const isNew = !this.#known.keys.has(key) && action !== 'get' && action !== 'list';
    if (this.#target === RENEWED && isNew && (action === 'create') === this.#known.exists) return this.#instead(request, waits);
    const answer = await this.ask(request);
    if (!isNew || !('result' in answer)) return;
    this.#known.keys.add(key);
    if (action === 'create' || action === 'delete') this.#known.exists = action === 'create';
    const { incarnation, message } = isFields(answer.result) ? answer.result : { incarnation: null, message: null };
    if (action === 'send' && typeof incarnation === 'string' && typeof message === 'number') this.#unread.push({ incarnation, message });
  }

  /** Reads how the messages have ended. */
  async settle(): Promise<void> {
    for (const accepted of this.#unread.splice(0)) {
      // Every third read skips some turns.
      const turnsAfter = accepted.message % 3 === 0 ? 2 * accepted.message : 0;
      await this.ask({ action: 'read', target: this.#target, key: '', ...accepted, turnsAfter });
    }
  }

  async ask(request: Request): Promise<Answer> {
    const { clock, tracer, attempt, others } = this.#context;
    const target = this.#target;
    const actor = `${OTHERS.includes(target) ? (others === 'counters' ? 'counter' : others) : 'agents'}:${target}`;
    tracer.emit({ type: 'user.request', actor, request } satisfies RequestEventBody);
    for (let pause = PAUSE_MICROS_MIN; ; pause = Math.min(2 * pause, PAUSE_MICROS_MAX)) {
      const answer = await attempt(request);
      if (answer !== undefined) {
        tracer.emit({ type: 'user.answer', actor, target, answer } satisfies RequestEventBody);
        return answer;
      }
      await clock.sleep(pause);
    }
  }

  /** Turns the agent that comes and goes into one that accepts the request. */
  async #instead(request: Request, waits: boolean): Promise<void> {
    const to = { target: this.#target, key: `${request.key}-${this.#known.keys.size}` };
    const first: Request = this.#known.exists
      ? { ...to, action: 'delete' }
      : { ...to, action: 'create', profile: firstProfileOf(this.#context) };
    await this.perform({ request: first, waits });
    if (this.#known.keys.has(to.key)) await this.perform({ request, waits });
  }
}

/** Creates the agent that always exists. */
export async function prepareRequests(context: RequestContext): Promise<void> {
  await new Lane(context, KEPT).ask({ action: 'create', target: KEPT, key: 'first', profile: firstProfileOf(context) });
}

/** Each target gets its requests in order, and none before its time. */
export async function performRequests(context: RequestContext, operations: readonly RequestOperation[]): Promise<void> {
  const { clock } = context;
  const startMicros = clock.monotonicMicros();
  const serve = async (target: string): Promise<void> => {
    const lane = new Lane(context, target);
    for (const operation of operations.filter(({ request }) => request.target === target)) {
      const waitMicros = startMicros + operation.atMicros - clock.monotonicMicros();
      if (waitMicros > 0) await clock.sleep(waitMicros);
      await lane.perform(operation);
    }
    await lane.settle();
  };
  await Promise.all([...new Set(operations.map(({ request }) => request.target))].map(serve));
}

/** Reads everything back. A last message shows the conversation and the memory. Nodes with counters are those with an HTTP API. */
export function verifyRequests(context: RequestContext): Promise<void> {
  return readBackRequests(context, 'last');
}

/** @param key one that no request has used. */
export async function readBackRequests(context: RequestContext, key: string): Promise<void> {
  const text = ['use archival_search {"query":""}', ...KEYS.slice(0, 2).map((one) => `use working_get {"key":"${one}"}`)].join('\n');
  const requests: readonly Request[] = [
    { action: 'send', target: KEPT, key, text },
    { action: 'get', target: KEPT, key },
    { action: 'get', target: RENEWED, key },
    { action: 'list', target: RENEWED, key, after: null, limit: 100 },
    ...OTHERS.map(
      (target): Request =>
        context.others === 'counters' ? { action: 'add', target, key, amount: 0 } : { action: 'run', target, key, command: 'show' },
    ),
  ];
  await performRequests(
    context,
    requests.map((request) => ({ kind: request.action, client: 0, atMicros: 0, request, waits: true })),
  );
  if (context.others === 'counters') await new Lane(context, 'cluster').ask({ action: 'load', target: 'cluster', key: '' });
}
