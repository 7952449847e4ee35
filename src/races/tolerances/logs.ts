/**
 * A file that the app only appends to is a log, and is not compared.
 *
 * Needed by: a service that writes several lines to `server.log` for each request.
 * Must not hide: a missing line in `ledger.log`, which the service reads when it starts.
 */
import { type Fact, factsIn, isAppendOnly } from '../facts.js';
import { nodesIn } from '../judge/paths.js';
import type { Tolerance } from './tolerance.js';

const hasOneLine = (file: Fact): boolean =>
  nodesIn([file]).filter(({ path, value }) => path === `${file[0]}.content[]` && value !== '').length <= 1;

/** What the runs of one request show about a file to which it has appended. */
interface FileEvidence {
  readonly before: readonly Fact[];
  /** The facts after a restart, and after each other request. */
  readonly later: readonly Fact[];
  /** Whether the request changes nothing but such files. */
  readonly isAllItDoes: boolean;
}

/** A file with a single line for each request is a record of attempts. */
export function roleOf(file: Fact, { before, later, isAllItDoes }: FileEvidence): 'data' | 'record' | 'log' {
  const [source] = file;
  const isRead = !factsIn(later, source).every(isAppendOnly);
  if (isRead || isAllItDoes) return 'data';
  return factsIn(before, source).length === 0 && hasOneLine(file) ? 'record' : 'log';
}

export const logs: Tolerance = {
  id: 'logs',
  skips: (rules) => (fact) => isAppendOnly(fact) && rules.dataFiles?.includes(fact[0]) === false,
};
