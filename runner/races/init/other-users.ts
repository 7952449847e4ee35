/**
 * Finds the request of a second user to the same resource. Suppose a test lets Ann book the last seat, and then expects a refusal for Ben.
 * Ann's request races only with itself, which a unique index on her name decides. The class is overbooked only if Ben's takes part.
 */
import type { Exchange } from './journal.js';
import { claimsOf, JWT } from './jwt.js';

const CREDENTIAL_HEADER = /^(?:authorization|cookie)$|token|key|session|user/i;
/** They differ between requests of one user. */
const NO_CREDENTIAL = /^(?:user-agent|(?:x-)?idempotency-key)$/i;
const CLAIM_OF_ONE_TOKEN = /"(?:iat|nbf|exp|jti)":\s*(?:\d+|"[^"]*")/g;
/** The second user has no access, so the request would fail alone. */
const TURNED_AWAY: ReadonlySet<number> = new Set([401, 403, 404]);

const subjectOf = (_token: string, payload: string): string => claimsOf(payload).replace(CLAIM_OF_ONE_TOKEN, '');

/** Empty without credentials. Tests often sign a new token for each request, so a JWT counts as its claims. */
export const userOf = ({ headers }: Exchange): string =>
  Object.entries(headers)
    .filter(([name]) => CREDENTIAL_HEADER.test(name) && !NO_CREDENTIAL.test(name))
    .map(([name, value]) => `${name}: ${String(value).replace(JWT, subjectOf)}`)
    .sort()
    .join('\n');

/**
 * For each request that writes, the next one on its database that is no GET, if another user sends that to the same URL. No login lies between the
 * two, so the rows of the first know both users.
 * @param exchanges in the order of their times
 */
export function otherUsersOf<T extends Exchange>(exchanges: readonly T[]): ReadonlyMap<T, T> {
  const found = new Map<T, T>();
  const lastOn = new Map<string, T>();
  for (const next of exchanges) {
    if (next.state === undefined || next.method === 'GET') continue;
    const database = JSON.stringify(next.state.database);
    const first = lastOn.get(database);
    lastOn.set(database, next);
    if (first === undefined || first.writes === 0 || first.method !== next.method || first.url !== next.url) continue;
    const hasAccess = next.status < 500 && !TURNED_AWAY.has(next.status) && next.problem === undefined;
    if (hasAccess && userOf(next) !== '' && userOf(next) !== userOf(first)) found.set(first, next);
  }
  return found;
}
