/** Makes generated requests through the HTTP API of the nodes, mostly at the same node as the last one, so that they meet there. */
import { UNSEEN_FAILURE } from '../../invariants/requests/reference-model.js';
import { type Answer, type Fields, isFields, named, PROFILES, type Request, textOf } from '../../invariants/requests/request.js';
import type { Attempt } from '../../scenarios/requests/request-client.js';
import type { Random } from '../../src/core/ports.js';

export interface HttpFronts {
  readonly origins: readonly string[];
  readonly token: string;
}

type Call = readonly [method: string, path: string, body?: unknown, headers?: Readonly<Record<string, string>>];

/** A node may be down or cut off for longer. */
const ATTEMPT_MS = 15_000;
/** Each final refusal has its status. */
const STATUSES: Readonly<Record<string, readonly number[]>> = {
  'invalid-argument': [400],
  'too-large': [413],
  'not-found': [404],
  'already-exists': [409],
  'idempotency-mismatch': [422],
};
const ON_THE_WAY = /-(?:timeout|reset|refused|truncated|unavailable|unknown-host)$/;

function callOf(request: Request): Call {
  const agent = `/v1/agents/${request.target}`;
  const keyed = { 'idempotency-key': request.key };
  switch (request.action) {
    case 'create':
      return ['POST', '/v1/agents', { id: request.target, ...named(PROFILES, request.profile)[0] }, keyed];
    case 'update':
      return ['PATCH', agent, named(PROFILES, request.profile)[0], keyed];
    case 'delete':
      return ['DELETE', agent, undefined, keyed];
    case 'get':
      return ['GET', agent];
    case 'send':
      return ['POST', `${agent}/messages`, { text: textOf(request.text) }, { ...keyed, prefer: 'respond-async' }];
    case 'read': {
      const path = `${agent}/messages/${request.message}?incarnation=${request.incarnation}`;
      const isStreamed = request.turnsAfter > 0 || request.message % 2 === 1;
      return [
        'GET',
        path,
        undefined,
        isStreamed ? { accept: 'text/event-stream', 'last-event-id': `${request.turnsAfter}`, prefer: 'wait=10' } : {},
      ];
    }
    case 'list':
      return ['GET', `/v1/agents?limit=${request.limit}${request.after === null ? '' : `&after=${request.after}`}`];
    case 'add':
      return ['POST', `/v1/actors/counter/${request.target}/add`, request.amount, keyed];
    default:
      throw new RangeError(`these nodes have no sandboxes, so they cannot ${request.action}`);
  }
}

/** The last event of a stream, with the turns before it. Undefined if the stream has ended before the message. */
function endOfStream(text: string): Fields | undefined {
  const events = [...text.matchAll(/^event: (.*)\ndata: (.*)$/gm)].map(([, type, data = '']) => ({
    type,
    data: JSON.parse(data) as Fields,
  }));
  const last = events.at(-1);
  if (last?.type !== 'done' && last?.type !== 'failed') return undefined;
  return { ...last.data, turns: events.filter(({ type }) => type === 'turn').map(({ data }) => data) };
}

/** In the form in which `AgentService` answers. */
function answerOf({ action }: Request, body: Fields): Answer | undefined {
  if (action === 'add') return { result: body['result'] ?? null };
  if (action === 'send') return { result: { incarnation: body['incarnation'] ?? null, message: body['message'] ?? null } };
  if (action !== 'read') return { result: body };
  const { incarnation: _, error = null, ...rest } = body;
  if (rest['status'] === 'accepted') return undefined;
  const code = isFields(error) && typeof error['code'] === 'string' ? error['code'].replace(ON_THE_WAY, `-${UNSEEN_FAILURE}`) : undefined;
  return { result: { ...rest, error: code === undefined ? error : { code } } };
}

function refusalOf(status: number, { code, retriable, unsure }: Fields): Answer | undefined {
  if (retriable === true || unsure === true) return undefined;
  return {
    refused: typeof code === 'string' && STATUSES[code]?.includes(status) === true ? code : `${JSON.stringify(code)} with status ${status}`,
  };
}

export function httpAttempt({ origins, token }: HttpFronts, random: Random): Attempt {
  let turn = random.int(origins.length);
  return async (request) => {
    if (random.chance(1, 4)) turn++;
    const [method, path, body, more = {}] = callOf(request);
    const sent = body === undefined ? {} : { body: JSON.stringify(body) };
    const headers = { authorization: `Bearer ${token}`, ...(body === undefined ? {} : { 'content-type': 'application/json' }), ...more };
    let response: Response;
    let text: string;
    try {
      response = await fetch(`${origins[turn % origins.length]}${path}`, {
        method,
        headers,
        signal: AbortSignal.timeout(ATTEMPT_MS),
        ...sent,
      });
      text = await response.text();
    } catch {
      // The node is down, or its answer was lost.
      turn++;
      return undefined;
    }
    if (!response.ok) return refusalOf(response.status, JSON.parse(text) as Fields);
    const fields = response.headers.get('content-type') === 'text/event-stream' ? endOfStream(text) : (JSON.parse(text) as Fields);
    return fields && answerOf(request, fields);
  };
}
