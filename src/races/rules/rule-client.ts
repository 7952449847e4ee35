/** Sends the requests of a rule, in a run that is made for that rule. */
import { UsageError } from '../../core/usage-error.js';
import { NotReadyError } from '../../simulation-api/sim.js';
import { isReadMethod } from '../../wire/http.js';
import { joined } from '../access.js';
import { checkRequest, type RaceRequest, type RaceResponse } from '../definition.js';
import { consultedBy, type Message } from '../observation.js';
import { plainHeaders, send } from '../service/client.js';
import type { TrialStage } from '../service/stage.js';
import { isToStore } from '../stores/lookup.js';

/** A request may wait behind a message that the trial holds. */
const TIMEOUT_MS = 30_000;
/** Some tokens expire after five minutes, and trials of jobs skip days. */
const TOKEN_LIFETIME_MS = 200_000;
const TOO_MANY_REQUESTS = 429;
const OF_EXPIRED_TOKEN: readonly number[] = [401, 403];

/** Whether the app has answered the same requests with less work the second time, although no store has a copy of the first answer. */
export function isCachedInMemory(first: readonly Message[], again: readonly Message[]): boolean {
  const isSpared = first.some(({ isStep, signature }) => isStep && !again.some((one) => one.signature === signature));
  const consulted = consultedBy(again);
  return isSpared && ![...joined(first.filter(isToStore)).writes].some((source) => consulted.has(source));
}

export class RuleClient {
  /** What the app has sent meanwhile. */
  readonly messages: Message[] = [];
  /** Why a response says nothing about the rule. A rule may catch the error, so it is kept here. */
  obstacle: string | undefined;
  readonly #stage: TrialStage;
  readonly #begunMs: number;

  /** @param begunMs the date at which the trial began */
  constructor(stage: TrialStage, begunMs: number) {
    this.#stage = stage;
    this.#begunMs = begunMs;
  }

  readonly send = async (given: RaceRequest | string): Promise<RaceResponse> => {
    const request = this.#requestOf(given);
    const [method, path] = request;
    let response = await this.#sendOnce(request);
    // A client may notice a broken connection only when it uses it.
    if (this.#isExcused(response) && isReadMethod(method.toUpperCase())) response = await this.#sendOnce(request);
    if (!this.#isExcused(response)) return response;
    this.obstacle = `${method} ${path} got ${response.status === 0 ? 'no response' : response.status}`;
    throw new NotReadyError(this.obstacle);
  };

  #requestOf(given: RaceRequest | string): RaceRequest {
    const { service } = this.#stage;
    if (typeof given !== 'string') {
      const [method, path, body, own] = checkRequest('a request of a rule', given);
      const { headers } = service.definition;
      return [
        method,
        path,
        body,
        { ...plainHeaders(typeof headers === 'function' ? headers(service.setup) : headers), ...plainHeaders(own) },
      ];
    }
    const request = service.attemptOf(given);
    if (request !== undefined) return request;
    throw new UsageError(
      `there is no request '${given}'; choose from ${[...service.named.requests.keys()].join(', ')}, or pass ['GET', '/path']`,
    );
  }

  async #sendOnce(request: RaceRequest): Promise<RaceResponse> {
    const { service, tap } = this.#stage;
    this.#stage.emit({ type: 'races.send', name: 'rule', isRetry: false });
    const { messages } = tap;
    const from = messages.length;
    tap.openRequests++;
    const response = await send(service.hosts.urlOf(0), request, { timeoutMs: TIMEOUT_MS, isCompared: false }).response;
    tap.openRequests--;
    this.messages.push(...messages.slice(from));
    return response;
  }

  /** Whether the trial itself has caused this response. */
  #isExcused({ status }: RaceResponse): boolean {
    if (status === 0 || status === TOO_MANY_REQUESTS) return true;
    if (OF_EXPIRED_TOKEN.includes(status)) return Date.now() - this.#begunMs > TOKEN_LIFETIME_MS;
    return status >= 500 && this.#stage.isDisturbed;
  }
}
