/**
 * A call that only fetches a credential is not compared, since a restarted app fetches it again.
 *
 * Needed by: a service that gets a token from its bank before it charges a card.
 * Must not hide: a second charge.
 */
import { isObject } from '../../core/values.js';
import type { JsonValue } from '../../simulation-api/sim.js';
import { leavesIn } from '../judge/paths.js';
import { structured } from '../sources.js';
import { type Call, credentialsOf, sourceOfCall } from '../stores/calls/calls.js';
import type { Tolerance } from './tolerance.js';

/** Whether it is a token request of OAuth (RFC 6749), or another call presents a value of its response as a credential. */
function fetchesCredential(call: Call, presented: readonly string[]): boolean {
  const reply = structured(call.reply ?? '') as JsonValue;
  if (/\bgrant_type\b/.test(call.body + call.path) || (isObject(reply) && 'access_token' in reply && 'expires_in' in reply)) return true;
  const isNew = (value: string): boolean => !credentialsOf(call).includes(value);
  return leavesIn([['', reply]]).some(({ value }) => typeof value === 'string' && presented.includes(value) && isNew(value));
}

/** The sources of the calls that fetch a credential. */
export function loginsIn(writing: readonly Call[], all: readonly Call[]): readonly string[] {
  const presented = all.flatMap(credentialsOf);
  return [...new Set(writing.filter((call) => fetchesCredential(call, presented)).map(sourceOfCall))];
}

export const credentials: Tolerance = {
  id: 'credentials',
  omitsCalls(writing, all) {
    const logins = loginsIn(writing, all);
    return writing.map(sourceOfCall).map((what) => (logins.includes(what) ? { what, why: 'it only fetches a credential' } : undefined));
  },
};
