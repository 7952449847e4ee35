/** Tells the queries that prepare a transaction from those that use data. */
import { replaceQuoted } from '../../../../src/wire/sql-tokens.js';
import type { Statement } from './session.js';

const PREPARATION = /^\s*(?:$|(?:begin|start|set|reset|show|savepoint|release|lock|select\s+(?:pg_catalog\.)?set_config)\b)/i;
const NEEDS_NO_SNAPSHOT = /isolation|deferrable|\bsnapshot\b|\bread\s+write\b/i;

export function statementOf(sql: string): Statement {
  const parts = replaceQuoted(sql, () => ' ').split(';');
  const firstUse = parts.findIndex((part) => !PREPARATION.test(part));
  if (firstUse === -1) return 'preparation';
  return parts.slice(0, firstUse).some((part) => NEEDS_NO_SNAPSHOT.test(part)) ? 'first' : 'ordinary';
}
