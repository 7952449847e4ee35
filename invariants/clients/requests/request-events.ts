/** What enters and leaves the runtime: the requests of generated clients, and those of agents to their model and tools. */
import { describing, type EventDescriptions } from '../../../src/core/event-descriptions.js';
import type { TraceValue } from '../../../src/core/ports.js';
import type { Sentences } from '../../../src/core/trace.js';
import type { Answer, Request } from './request.js';

/** `step` is the idempotency key of the request, which begins with agent, incarnation, message and step. */
export type PeerRequest = { readonly step: string; readonly service: string; readonly operation: string; readonly body: TraceValue };
/** `outcome` is `status-200` or the like, or the code of a failure. `body` is null unless it is JSON. */
export type PeerResponse = { readonly step: string; readonly outcome: string; readonly body: TraceValue };

export type RequestEventBody =
  | { readonly type: 'user.request'; readonly actor: string; readonly request: Request }
  | { readonly type: 'user.answer'; readonly actor: string; readonly target: string; readonly answer: Answer }
  | ({ readonly type: 'outside.request'; readonly actor: string } & PeerRequest)
  | ({ readonly type: 'outside.response'; readonly actor: string } & PeerResponse);

/** `unmet` is a demand of the provider. `earlyMicros` is what remains of its `Retry-After`. */
export type ProviderEvent = {
  readonly type: 'provider.verdict';
  readonly actor: string;
  readonly step: string;
  readonly unmet: string | null;
  readonly earlyMicros: number;
  /** The request fails for its length, and has earlier exchanges. */
  readonly hasTooMuchHistory?: true;
};

/** An idempotency key without its random part. */
export const stepNameOf = (key: string): string => key.split('/', 4).join('/');

const SENTENCES: Sentences<RequestEventBody | ProviderEvent> = {
  'provider.verdict': ({ step, unmet }) => `the provider checks step ${step}: ${unmet === null ? 'well-formed' : `expected that ${unmet}`}`,
  'user.request': ({ request: { target, action, key, ...rest } }) =>
    `asks ${target}: ${action}${Object.keys(rest).length === 0 ? '' : ` ${JSON.stringify(rest)}`}${key === '' ? '' : ` under the key ${key}`}`,
  'user.answer': ({ target, answer }) => `gets from ${target}: ${'refused' in answer ? answer.refused : JSON.stringify(answer.result)}`,
  'outside.request': ({ step, service }) => `shows step ${step} to the service ${service}`,
  'outside.response': ({ step, outcome, body }) => `gets the response to step ${step}: ${body === null ? outcome : JSON.stringify(body)}`,
};

const IMPORTANCE = 46;

export const requestEvents: EventDescriptions = describing(SENTENCES, () => IMPORTANCE);
