/**
 * Sends a conversation that may be too long for its model. Providers share no status for that, so only their behaviour can tell: a shorter
 * request is answered, and the whole one then fails again. Only requests get shorter, never the stored turns.
 */
import { type Micros, ServiceError, type ServiceResponse } from '../../core/ports.js';
import type { Doubt } from './agent-state.js';
import { shortened, type Turn } from './conversation.js';
import { objectOf, reasonIn, retryAfterMicros } from './peer-responses.js';
import type { PeerAccess } from './peers.js';
import type { Findings, ModelRequest } from './steps.js';

/** Statuses that blame the content of a request. Others are doubted only after a step has failed. */
const REJECTIONS: readonly number[] = [400, 413, 422];
const TOO_MANY_REQUESTS = 429;

/** Makes one request. Each number of `halvings` has a conversation of its own. */
export type Send = (messages: readonly Turn[], halvings: number, timeoutMicros: Micros) => Promise<ServiceResponse>;

type Reply = ServiceResponse | ServiceError;

/** `no-room`: the answer was cut before its first word, as when a conversation just fits into the context. */
function kindOf(reply: Reply): 'answer' | 'rejection' | 'no-room' | 'transient' | 'other' {
  if (reply instanceof ServiceError) return 'transient';
  const { status, body } = reply;
  if (REJECTIONS.includes(status)) return 'rejection';
  if (status === TOO_MANY_REQUESTS || status >= 500) return 'transient';
  if (status < 200 || status >= 300) return 'other';
  const { type, text } = objectOf(body) ?? {};
  if (type === 'cut' && text === '') return 'no-room';
  return type === 'text' || type === 'tool-call' || type === 'cut' ? 'answer' : 'other';
}

export class Shortening {
  /** Of the latest attempt. */
  findings: Findings = {};
  readonly #access: PeerAccess;
  readonly #send: Send;
  readonly #doubt: Doubt | undefined;
  /** The whole conversation, and then each shorter one that was needed. */
  readonly #conversations: (readonly Turn[])[];
  #attempts = 0;
  #hasMadeRoom = false;
  /** The latest attempt has timed out, or got a `Retry-After`. So it could not try a shorter request. */
  #wasHeldUp = false;

  constructor(access: PeerAccess, { messages, doubt }: ModelRequest, send: Send) {
    this.#access = access;
    this.#send = send;
    this.#doubt = doubt;
    this.#conversations = [messages];
  }

  /** One attempt, within `agents.peerMicros`. Errors: `ServiceError`. */
  async attempt(): Promise<ServiceResponse> {
    const { clock, options } = this.#access;
    const untilMicros = clock.monotonicMicros() + options.peerMicros;
    const leftMicros = (): Micros => Math.max(1, untilMicros - clock.monotonicMicros());
    const isLast = ++this.#attempts >= options.peerTries;
    const doubt = this.#doubt;
    const beginsWhole = doubt === undefined || (doubt.triesWhole === true && this.#attempts === 1 && !isLast);
    let halvings = beginsWhole ? 0 : this.#atMost(doubt.halvings + (isLast && this.#wasHeldUp ? 1 : 0));
    let reply = await this.#request(halvings, options.peerMicros);
    while (this.#triesShorter(reply, isLast) && this.#atMost(halvings + 1) > halvings) {
      reply = await this.#request(++halvings, leftMicros());
    }
    if (kindOf(reply) === 'answer') {
      // An outage may just have ended.
      const whole = halvings === 0 ? reply : await this.#request(0, leftMicros());
      const isWhole = kindOf(whole) === 'answer';
      this.findings = isWhole ? {} : this.#report(halvings, whole);
      if (isWhole) reply = whole;
    } else {
      this.#wasHeldUp = this.#holdsUp(reply);
      this.findings = { doubt: { halvings: doubt !== undefined && this.#wasHeldUp ? this.#atMost(halvings + 1) : 0 } };
    }
    if (reply instanceof ServiceError) throw reply;
    return reply;
  }

  #triesShorter(reply: Reply, isLast: boolean): boolean {
    const kind = kindOf(reply);
    if (kind === 'answer') return false;
    if (kind === 'rejection') return true;
    // Only once, since each try costs tokens, and the cause may be the model's own limit.
    if (kind === 'no-room' && !this.#hasMadeRoom) return (this.#hasMadeRoom = true);
    if (this.#doubt === undefined || this.#holdsUp(reply)) return false;
    // Without a connection, the provider has seen no conversation.
    if (reply instanceof ServiceError && reply.code === 'refused') return false;
    return kind !== 'transient' || isLast || this.#doubt.isProved === true;
  }

  #holdsUp(reply: Reply): boolean {
    return reply instanceof ServiceError ? reply.code === 'timeout' : retryAfterMicros(reply, this.#access.clock) > 0;
  }

  /** Fewer halvings if nothing more can go. */
  #atMost(halvings: number): number {
    const all = this.#conversations;
    while (all.length <= halvings) {
      const shorter = shortened(all.at(-1) ?? []);
      if (shorter === undefined) return all.length - 1;
      all.push(shorter);
    }
    return halvings;
  }

  async #request(halvings: number, timeoutMicros: Micros): Promise<Reply> {
    try {
      return await this.#send(this.#conversations[halvings] ?? [], halvings, timeoutMicros);
    } catch (error) {
      if (error instanceof ServiceError) return error;
      throw error;
    }
  }

  #report(halvings: number, whole: Reply): Findings {
    const { emitter, actor, key, clock, options } = this.#access;
    const [all = [], sent = []] = [this.#conversations[0], this.#conversations[halvings]];
    const reason = whole instanceof ServiceError ? whole.message : `status ${whole.status}: ${reasonIn(whole.body)}`;
    emitter.emit({ type: 'peer.shorten', actor, key, turns: sent.length }, reason);
    const isCut = sent.some((turn) => !all.includes(turn));
    const omitted = all.length - sent.length;
    const lacking = [...(omitted > 0 ? [`the oldest ${omitted} turns`] : []), ...(isCut ? ['the ends of long results'] : [])];
    const message = `the model did not see ${lacking.join(' and ')}, which are still stored; the whole conversation failed with ${reason}`;
    const leavesTime = whole instanceof ServiceError || retryAfterMicros(whole, clock) <= options.takeOverMicros / 2;
    const doubt: Doubt = { halvings: this.#holdsUp(whole) ? halvings : 0, isProved: true, ...(leavesTime && { triesWhole: true }) };
    return { doubt, warning: { code: 'conversation-shortened', message } };
  }
}
