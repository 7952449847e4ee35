/** How a conversation may be shortened after a request to its model has failed. */
import type { TraceValue } from '../../../src/core/ports.js';
import { type Mismatch, mismatchOf } from './difference.js';
import { type Fields, isFields } from './request.js';

export const REJECTIONS: readonly string[] = ['status-400', 'status-413', 'status-422'];

/** The key of a shortened request has a number after the name of its step and the random part. */
export const isShortenedKey = (key: string): boolean => key.split('/').length > 5;

/** The beginning of a result that is always kept. */
export const KEPT_CHARACTERS = 50;

const messagesOf = (body: TraceValue): readonly Fields[] =>
  isFields(body) && Array.isArray(body['messages']) ? (body['messages'] as readonly TraceValue[]).filter(isFields) : [];

const exchangesIn = (body: TraceValue): number => messagesOf(body).filter(({ role }) => role === 'user').length;

export const hasEarlierExchanges = (body: TraceValue): boolean => exchangesIn(body) > 1;

const beginningOf = (turn: Fields): Fields =>
  turn['role'] === 'tool' && typeof turn['content'] === 'string' ? { ...turn, content: turn['content'].slice(0, KEPT_CHARACTERS) } : turn;

/** A shortened request has the system prompt and the newest exchanges. Results may be cut once a single exchange is left. */
export function mismatchOfShortened(what: string, whole: TraceValue, shortened: TraceValue): Mismatch | undefined {
  const all = messagesOf(whole);
  const starts = all.flatMap(({ role }, at) => (role === 'user' ? [at] : []));
  const expected = [...all.slice(0, 1), ...all.slice(starts.at(-exchangesIn(shortened)))];
  const compared = (body: TraceValue, messages: readonly Fields[]): Fields => ({
    ...(isFields(body) ? body : {}),
    messages: hasEarlierExchanges(shortened) ? messages : messages.map(beginningOf),
  });
  return mismatchOf(what, compared(whole, expected), compared(shortened, messagesOf(shortened)));
}
