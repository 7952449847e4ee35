/**
 * A server of chat completions in front of the simulator's scripted model. It rejects what real providers reject, and reports each mistake
 * of its client. It runs at the client's end of the simulated network, so it knows that its `Retry-After` has arrived.
 */
import type { ChatCompletionCreateParamsNonStreaming as ChatRequest } from 'openai/resources/chat/completions';
import { type ProviderEvent, stepNameOf } from '../../../../invariants/clients/requests/request-events.js';
import { isFields } from '../../../../invariants/clients/requests/request.js';
import {
  type Micros,
  type Platform,
  type Random,
  ServiceError,
  type ServiceRequest,
  type ServiceResponse,
  type Services,
} from '../../../../src/core/ports.js';
import { SECOND } from '../../../../src/core/time.js';
import { fromUtf8, utf8 } from '../../../../src/kelpie/values/json.js';
import { aboutStep, jsonIn } from '../watched-services.js';
import { CHARACTERS_PER_TOKEN, completionOf } from './completions.js';
import { errorOf, NO_PARALLEL_FIELD, NO_REASONING, OVERFLOWS } from './rejections.js';
import { callsOf, ECHOING, functionsOf, unmetDemand } from './rules.js';
import type { ProviderTraits } from './traits.js';

type Surroundings = Pick<Platform, 'services' | 'clock' | 'random' | 'tracer'>;

const PLAIN_RESPONSE_BYTES_MAX = 65_536;

const responseOf = (status: number, body: object, headers: ServiceResponse['headers'] = {}): ServiceResponse => ({
  status,
  headers,
  body: utf8(JSON.stringify(body)),
});

/** The scripted model counts results, and knows only of the first call of each message. */
function plainRequestOf(request: ChatRequest): object {
  const messages = request.messages.filter(({ role }, at) => role !== 'tool' || callsOf(request.messages[at - 1]).length > 0);
  return { messages: messages.map(({ role, content }) => ({ role, content })), tools: functionsOf(request).map(({ name }) => ({ name })) };
}

export class StrictProvider implements Services {
  readonly #around: Surroundings;
  readonly #traits: ProviderTraits;
  readonly #random: Random;
  /** By idempotency key, on the client's monotonic clock. */
  readonly #limitedUntil = new Map<string, Micros>();
  /** The body of the rejection that the last request of a step has got. */
  readonly #rejected = new Map<string, object>();

  constructor(around: Surroundings, traits: ProviderTraits) {
    this.#around = around;
    this.#traits = traits;
    this.#random = around.random.fork('provider');
  }

  async call(request: ServiceRequest): Promise<ServiceResponse> {
    const { services, clock, tracer } = this.#around;
    if (request.service !== 'model') return services.call(request);
    if (request.operation !== 'chat/completions') return responseOf(404, errorOf('unknown_url', `no route ${request.operation}`));
    const chat = JSON.parse(fromUtf8(request.body)) as ChatRequest;
    const about = aboutStep(request);
    const step = stepNameOf(about.step);
    const unmet = this.#breach(chat, this.#rejected.get(step)) ?? null;
    this.#rejected.delete(step);
    const now = clock.monotonicMicros();
    const earlyMicros = Math.max(0, (this.#limitedUntil.get(about.step) ?? now) - now);
    const { traits, overflow, overflowStatus = 400, fieldStatus = 400 } = this.#traits;
    const demand = unmetDemand(chat, traits);
    const rejection = this.#rejection(chat);
    const overflows = demand === undefined && rejection === OVERFLOWS[overflow];
    const hasHistory = chat.messages.filter(({ role }) => role === 'user').length > 1;
    const length = overflows && hasHistory ? ({ hasTooMuchHistory: true } as const) : {};
    tracer.emit({ type: 'provider.verdict', ...about, unmet, earlyMicros, ...length } satisfies ProviderEvent);
    if (demand !== undefined) return responseOf(400, errorOf('invalid_request', `expected that ${demand}`));
    const status = overflows ? overflowStatus : rejection === NO_REASONING ? fieldStatus : 400;
    if (status === 'reset') throw new ServiceError('reset', 'the provider has closed the connection');
    const response =
      rejection === undefined ? (this.#rateLimit(about.step) ?? (await this.#complete(request, chat))) : responseOf(status, rejection);
    // RFC 9110, section 10.2.3. Faults send the header too.
    const seconds = response.headers['retry-after'];
    // A fault may reject a request too.
    if (response.status >= 400 && seconds === undefined) this.#rejected.set(step, rejection ?? {});
    if (seconds === undefined) this.#limitedUntil.delete(about.step);
    else this.#limitedUntil.set(about.step, clock.monotonicMicros() + Number(seconds) * SECOND);
    return response;
  }

  /** What the client should have known. */
  #breach(chat: ChatRequest, rejection: object | undefined): string | undefined {
    const { traits } = this.#traits;
    if (rejection === NO_REASONING && this.#hasUnwantedField(chat))
      return 'a rejected field is left out before the conversation is shortened';
    return unmetDemand(chat, rejection === undefined ? traits : traits.filter((trait) => !ECHOING.includes(trait)));
  }

  #hasUnwantedField({ messages }: ChatRequest): boolean {
    const { traits } = this.#traits;
    const rejects = traits.includes('unwanted-reasoning') && !traits.some((trait) => ECHOING.includes(trait));
    return rejects && messages.some((message) => 'reasoning_content' in message);
  }

  /** For what a client cannot know beforehand. */
  #rejection(chat: ChatRequest): object | undefined {
    const { traits, contextTokens, overflow } = this.#traits;
    if (traits.includes('no-parallel-field') && chat.parallel_tool_calls !== undefined) return NO_PARALLEL_FIELD;
    if (this.#hasUnwantedField(chat)) return NO_REASONING;
    return JSON.stringify(chat.messages).length > CHARACTERS_PER_TOKEN * contextTokens ? OVERFLOWS[overflow] : undefined;
  }

  #rateLimit(key: string): ServiceResponse | undefined {
    if (!this.#traits.traits.includes('rate-limits') || this.#limitedUntil.has(key) || !this.#random.chance(1, 16)) return undefined;
    return responseOf(429, errorOf('rate_limit_exceeded', 'too many requests'), { 'retry-after': this.#random.pick(['1', '60']) });
  }

  async #complete(request: ServiceRequest, chat: ChatRequest): Promise<ServiceResponse> {
    const body = utf8(JSON.stringify(plainRequestOf(chat)));
    const response = await this.#around.services.call({ ...request, operation: 'chat', body, responseBytesMax: PLAIN_RESPONSE_BYTES_MAX });
    const answer = jsonIn(response.body);
    if (response.status !== 200 || !isFields(answer)) return response;
    const tokensMax = chat.max_completion_tokens ?? Number.POSITIVE_INFINITY;
    return responseOf(200, completionOf(answer, chat.model, { traits: this.#traits.traits, random: this.#random, tokensMax }));
  }
}
