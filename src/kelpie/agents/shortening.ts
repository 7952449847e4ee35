/**
 * The answer to a shorter conversation counts only if the provider refuses the whole one before and after it. A timeout or a `Retry-After` is
 * no refusal. Only requests get shorter, never the stored turns.
 */
import { type Micros, ServiceError, type ServiceResponse } from '../../core/ports.js';
import { fitted, shortened, type Turn } from './conversation.js';
import { objectOf, reasonIn, retryAfterMicros } from './peer-responses.js';
import type { PeerAccess } from './peers.js';
import type { Findings, ModelRequest } from './steps.js';

/** Statuses that blame the content of a request, so that one is enough. Any other refusal may be an outage, and must last into a second step. */
const REJECTIONS: readonly number[] = [400, 413, 422];
/** 524 is Cloudflare's. */
const TIMEOUTS: readonly number[] = [408, 504, 524];

/** Makes one request. Each number of `halvings` has a conversation of its own. */
export type Send = (messages: readonly Turn[], halvings: number, timeoutMicros: Micros) => Promise<ServiceResponse>;

/** `shortening` is present if the response answers a shorter conversation, and has the provider's response to the whole one. */
export interface Attempt {
  readonly response: ServiceResponse;
  /** Absent without an answer. */
  readonly findings?: Findings;
  readonly shortening?: { readonly turns: number; readonly status: number; readonly reason: string };
}

/** `no-room`: the answer was cut before its first word, as when a conversation just fits into the context. */
export function kindOf(response: ServiceResponse, { clock }: PeerAccess): 'answer' | 'rejection' | 'no-room' | 'refusal' | 'delay' {
  if (TIMEOUTS.includes(response.status)) return 'delay';
  if (REJECTIONS.includes(response.status)) return 'rejection';
  const { type, text } = (response.status < 300 && objectOf(response.body)) || {};
  if (type === 'cut' && text === '') return 'no-room';
  if (type === 'text' || type === 'tool-call' || type === 'cut') return 'answer';
  return retryAfterMicros(response, clock) > 0 ? 'delay' : 'refusal';
}

/** One attempt, within `agents.modelMicros`. Errors: `ServiceError`. */
export async function attempt(
  access: PeerAccess,
  { messages, doubt, omitted = 0 }: ModelRequest,
  send: Send,
  isLast: boolean,
): Promise<Attempt> {
  const { clock, options } = access;
  const untilMicros = clock.monotonicMicros() + options.modelMicros;
  const leftMicros = (): Micros => Math.max(1, untilMicros - clock.monotonicMicros());
  const whole = fitted(messages, options.conversationBytesMax);
  const limit = whole === messages ? 'the limits of an agent' : 'agents.conversationBytesMax';
  const answered = (response: ServiceResponse): Attempt => ({
    response,
    findings: whole === messages && omitted === 0 ? {} : warningOf(messages, whole, omitted, `the whole conversation exceeds ${limit}`),
  });
  const first = await send(whole, 0, options.modelMicros);
  const isLasting = doubt !== undefined && (doubt.isProved === true || isLast || (first.status !== 429 && first.status < 500));
  let [sent, response, halvings] = [whole, first, 0];
  for (let kind = kindOf(first, access); kind !== 'answer'; kind = kindOf(response, access)) {
    if (kind === 'delay') return { response };
    // An empty answer costs tokens, and its cause may be the model's own limit.
    const shorter = isLasting || kind === 'rejection' || (kind === 'no-room' && halvings === 0) ? shortened(sent) : undefined;
    if (shorter === undefined) return { response };
    [sent, response] = [shorter, await send(shorter, ++halvings, leftMicros())];
  }
  if (halvings === 0) return answered(first);
  // After a rejection, the shorter request may use up the time or the quota that the whole one would need for a second one.
  const isRejected = ['rejection', 'no-room'].includes(kindOf(first, access));
  const again = await send(whole, 0, leftMicros()).catch((error: unknown) =>
    isRejected && error instanceof ServiceError ? first : Promise.reject(error),
  );
  if (kindOf(again, access) === 'answer') return answered(again);
  if (kindOf(again, access) === 'delay' && !isRejected) return { response: again };
  const reason = `status ${first.status}: ${reasonIn(first.body)}`;
  const warning = warningOf(messages, sent, omitted, `the whole conversation failed with ${reason}`);
  const findings: Findings = isRejected ? warning : { ...warning, doubt: { isProved: true } };
  return { response, findings, shortening: { turns: sent.length, status: first.status, reason } };
}

function warningOf(all: readonly Turn[], sent: readonly Turn[], unread: number, reason: string): Findings {
  const omitted = unread + all.length - sent.length;
  const isCut = sent.some((turn) => !all.includes(turn));
  const lacking = [...(omitted > 0 ? [`the oldest ${omitted} turns`] : []), ...(isCut ? ['the ends of long results'] : [])];
  const message = `the model did not see ${lacking.join(' and ')}${unread === 0 ? ', which are still stored' : ''}; ${reason}`;
  return { warning: { code: 'conversation-shortened', message } };
}
