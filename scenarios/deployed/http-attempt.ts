/** Makes generated requests through the HTTP API of the nodes, mostly at the same node as the last one, so that they meet there. */
import { UNSEEN_FAILURE } from '../../invariants/clients/requests/conversation.js';
import { type Answer, type Fields, isFields, type Request } from '../../invariants/clients/requests/request.js';
import type { Attempt } from '../../scenarios/shared/requests/request-client.js';
import type { Random, TraceValue } from '../../src/core/ports.js';
import { canonical } from '../../src/core/trace.js';
import { blockPath, type Call, callOf, get, mistakeOf, STREAM } from './http-calls.js';
import { Breach, eventsIn, finalCodeOf, objectIn } from './http-contract.js';
import { followMessage } from './event-source.js';

export interface HttpFronts {
  readonly origins: readonly string[];
  readonly token: string;
}

interface Received extends Pick<Response, 'ok' | 'status' | 'headers'> {
  readonly text: string;
  /** False for a stream that has broken, or that the client has left. */
  readonly isComplete: boolean;
}

type Read = Extract<Request, { readonly action: 'read' }>;

/** A node may be down or cut off for longer. */
const ATTEMPT_MS = 15_000;
const ON_THE_WAY = /-(?:timeout|reset|refused|truncated|unavailable|unknown-host)$/;
/** Attempts are 2 s apart. A node waits up to 90 s for the rest of a request whose connection is lost. */
const LOOKS_AT_LOAD = 55;

/** The attempt has no final answer. */
class Unanswered extends Error {}

/** Its message is the code of a final error. */
class Refused extends Error {}

const EVENT_END = '\n\n';

const isStream = ({ headers }: Pick<Response, 'headers'>): boolean => headers.get('content-type') === STREAM;
const messageOf = ({ incarnation = null, message = null }: Fields): Fields => ({ incarnation, message });
const endOf = ({ status = null, answer = null, error = null, iterations = null }: Fields): Fields => ({
  status,
  answer,
  error,
  iterations,
});

/** In the form in which `AgentService` answers. */
function readAnswerOf(view: Fields): Answer {
  const { incarnation: _, error = null, ...rest } = view;
  const code = isFields(error) && typeof error['code'] === 'string' ? error['code'].replace(ON_THE_WAY, `-${UNSEEN_FAILURE}`) : undefined;
  return { result: { ...rest, error: code === undefined ? error : { code } } };
}

class HttpClient {
  readonly #fronts: HttpFronts;
  readonly #random: Random;
  #turn: number;
  #looksAtLoad = 0;
  /** By message: how it has ended, if its sender has waited for that. */
  readonly #ends = new Map<string, Fields>();

  constructor(fronts: HttpFronts, random: Random) {
    this.#fronts = fronts;
    this.#random = random;
    this.#turn = random.int(fronts.origins.length);
  }

  /** Throws Breach, Refused and Unanswered. */
  async attempt(request: Request): Promise<Answer> {
    const random = this.#random;
    if (random.chance(1, 4)) this.#turn++;
    const call = callOf(request, random);
    if (random.chance(1, 5)) await this.#makeMistake(call);
    if (request.action === 'load') return this.#load(call);
    if (request.action === 'read' && (request.turnsAfter > 0 || request.message % 2 === 1))
      return this.#read(request, await this.#stream(request, call));
    const received = await this.#send(call);
    if (!received.ok) return { refused: this.#codeOf(received) };
    if (request.action === 'send') return this.#sent(received);
    if (request.action === 'read') return this.#read(request, objectIn(received.text));
    const body = objectIn(received.text);
    if (request.action === 'create' && (received.status !== 201 || received.headers.get('location') !== `/v1/agents/${request.target}`)) {
      throw new Breach(`status ${received.status} and Location ${received.headers.get('location')} for a new agent`);
    }
    if (request.action === 'get') return { result: { ...body, blocks: await this.#blocks(request.target, body['blocks'] ?? null) } };
    return { result: request.action === 'add' ? (body['result'] ?? null) : body };
  }

  async #send({ method, path, body, headers }: Call, turn = this.#turn): Promise<Received> {
    const { origins, token } = this.#fronts;
    const sent = { method, headers: { authorization: `Bearer ${token}`, ...headers }, ...(body !== undefined && { body }) };
    try {
      const response = await fetch(`${origins[turn % origins.length]}${path}`, { ...sent, signal: AbortSignal.timeout(ATTEMPT_MS) });
      const content = isStream(response) ? await this.#follow(response) : { text: await response.text(), isComplete: true };
      return { ok: response.ok, status: response.status, headers: response.headers, ...content };
    } catch {
      // The node is down, or its answer was lost.
      this.#turn++;
      throw new Unanswered();
    }
  }

  /** Reads a stream, and sometimes leaves it after an event. Not after a chunk, since versions of Node divide a body differently. */
  async #follow({ body }: Response): Promise<Pick<Received, 'text' | 'isComplete'>> {
    const decoder = new TextDecoder();
    let text = '';
    let read = 0;
    try {
      for await (const chunk of body ?? []) {
        text += decoder.decode(chunk as Uint8Array, { stream: true });
        while (text.includes(EVENT_END, read)) {
          read = text.indexOf(EVENT_END, read) + EVENT_END.length;
          if (this.#random.chance(1, 4)) return { text: text.slice(0, read), isComplete: false };
        }
      }
      return { text, isComplete: true };
    } catch {
      return { text, isComplete: false };
    }
  }

  #codeOf(received: Received): string {
    const code = finalCodeOf(received, received.text);
    if (code === undefined) throw new Unanswered();
    return code;
  }

  async #makeMistake(right: Call): Promise<void> {
    const { what, code, call } = mistakeOf(right, this.#random);
    const received = await this.#send(call);
    const seen = received.ok ? 'ok' : finalCodeOf(received, received.text);
    if (seen === undefined && code !== undefined) throw new Unanswered();
    if (seen !== code) throw new Breach(`status ${received.status} for ${what}`);
  }

  #sent(received: Received): Answer {
    const { status, headers, text, isComplete } = received;
    const { accepted, end } = isStream(received) ? eventsIn(text, isComplete) : { accepted: objectIn(text), end: objectIn(text) };
    if (accepted === undefined) throw new Unanswered();
    const isOpen = end?.['status'] === 'accepted';
    if (status !== (isOpen ? 202 : 200)) throw new Breach(`status ${status} with ${text}`);
    if (
      isOpen &&
      headers
        .get('location')
        ?.split('?')[0]
        ?.endsWith(`/messages/${JSON.stringify(accepted['message'])}`) !== true
    ) {
      throw new Breach(`Location ${headers.get('location')} with ${text}`);
    }
    if (end !== undefined && !isOpen) this.#ends.set(canonical(messageOf(accepted)), endOf(end));
    return { result: messageOf(accepted) };
  }

  /** A failed connection ends the attempt, so the next one reads from the beginning. */
  #stream({ turnsAfter }: Read, { path }: Call): Promise<Fields> {
    return followMessage(`${this.#fronts.origins[0]}${path}`, async (headers) => {
      if (this.#random.chance(1, 4)) this.#turn++;
      const received = await this.#send(
        get(path, { 'last-event-id': String(turnsAfter), ...headers, prefer: `wait=${this.#random.pick([1, 10])}` }),
      );
      if (!received.ok) throw new Refused(this.#codeOf(received));
      if (!isStream(received)) throw new Breach(`no stream, but ${received.text}`);
      eventsIn(received.text, received.isComplete);
      return received;
    });
  }

  #read(request: Read, view: Fields): Answer {
    if (view['status'] === 'accepted') throw new Unanswered();
    const told = this.#ends.get(canonical(messageOf(request)));
    if (told !== undefined && canonical(told) !== canonical(endOf(view))) throw new Breach(`${canonical(told)} for the sender alone`);
    return readAnswerOf(view);
  }

  /** The same blocks from one of the routes that have them. Nothing changes an agent while its client reads it. */
  async #blocks(agent: string, blocks: TraceValue): Promise<TraceValue> {
    const fieldsAt = async (path: string): Promise<Fields> => {
      const received = await this.#send(get(path));
      if (!received.ok) throw new Breach(`${this.#codeOf(received)} for ${path}`);
      return objectIn(received.text);
    };
    if (!Array.isArray(blocks) || this.#random.chance(1, 3)) return blocks;
    if (this.#random.chance(1, 2)) return (await fieldsAt(`/v1/agents/${agent}/blocks`))['blocks'] ?? null;
    return Promise.all((blocks as readonly { readonly label: string }[]).map(({ label }) => fieldsAt(blockPath(agent, label))));
  }

  /** The requests that the first busy node has open, besides the one for its metrics. */
  async #load(call: Call): Promise<Answer> {
    let open = 0;
    for (const turn of this.#fronts.origins.keys()) {
      const received = await this.#send(call, turn);
      if (!received.ok) return { refused: this.#codeOf(received) };
      const gauge = /^kelpie_http_requests_open\S* (\S+)$/m.exec(received.text)?.[1];
      if (gauge === undefined) throw new Breach('metrics without kelpie_http_requests_open');
      open ||= Number(gauge) - 1;
    }
    if (open !== 0 && ++this.#looksAtLoad < LOOKS_AT_LOAD) throw new Unanswered();
    return { result: { openRequests: open } };
  }
}

export function httpAttempt(fronts: HttpFronts, random: Random): Attempt {
  const client = new HttpClient(fronts, random);
  return (request) =>
    client.attempt(request).catch((error: unknown) => {
      if (error instanceof Breach || error instanceof Refused) return { refused: error.message };
      if (error instanceof Unanswered) return undefined;
      throw error;
    });
}
