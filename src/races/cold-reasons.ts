/** Why trials start the app again, and what to change. Each completes a sentence after "because". */

const NAMED_MAX = 3;
const TOO_MANY_REQUESTS = /\b429\b/;

export function listOf(names: readonly string[]): string {
  const more = names.length - NAMED_MAX;
  return `${names.slice(0, NAMED_MAX).join(', ')}${more > 0 ? ` and ${more} more` : ''}`;
}

export const hasNoStore = (files: readonly string[]): string =>
  `the service has no database to restore, and only a start resets its memory${files.length === 0 ? '' : ` and ${listOf(files)}`}. Shorten the search with --only or more workers`;

export const cannotRestore = (what: readonly string[]): string =>
  `${listOf(what)} cannot be restored. Leave such data out of the start and the setup`;

/** @param who such as `the setup` */
export const writesFiles = (who: string, files: readonly string[]): string =>
  `${who} writes ${listOf(files)}, and files are not restored. Keep that data in a store, or list it in 'ignore' if no request depends on it`;

export const leavesWork = (who: string, sources: readonly string[]): string =>
  `a timer changes ${listOf(sources)} long after ${who}. Shorten its delay or switch it off, as through 'env'`;

/**
 * @param difference what a running app does, and a new one does not
 * @param fakes those whose responses may be the reason
 */
export function keepsState(difference: string, fakes: readonly string[] = []): string {
  const remedy = TOO_MANY_REQUESTS.test(difference) ? 'Raise that rate limit' : 'Keep that state in a store';
  return `${['the app', ...fakes].join(' or ')} keeps state in memory: ${difference}. ${remedy} or switch it off, as through 'env'`;
}

export const fakeKeepsState = (fake: string): string =>
  `the host ${fake} responds differently once it has run for a while. Let that fake compute its responses from the request, or from random values`;

export const otherStatus = (warm: string, cold: string): string =>
  `it responds ${warm} once it has run for a while, and ${cold} after a start`;
