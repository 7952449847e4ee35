/** Responses of PostgreSQL that a client may ignore or catch, so that a run passes although the service does not work. */
import type { Caveat } from '../../core/run.js';
import { invalidSql, usesOwnData } from '../sql-text.js';
import { errorIn, type Message } from './messages.js';
import type { Outcome } from './statements.js';

const ACTIVE_TRANSACTION = '25001';
const SYNTAX_ERROR = '42601';
/**
 * The others are an unknown table, column and function; an ambiguous column, function and parameter; a wrong GROUP BY; a wrong or unknown type;
 * and an ON CONFLICT without its constraint.
 */
const INVALID_SQL = [SYNTAX_ERROR, '42P01', '42703', '42883', '42702', '42725', '42P08', '42803', '42804', '42P18', '42P10'];
const COMMITS = /^(?:\s|--.*\n|\/\*[^*]*\*\/)*(?:commit|end)\b[^;]*;?\s*$/i;

const NESTED_BEGIN: Caveat = {
  id: 'postgres/nested-begin',
  text: "A client sent BEGIN inside a transaction. Two requests may share a connection, as with pool.query('begin'), and commit or undo each other's work. Give each transaction its own connection, and always end it.",
};

const FAILED_COMMIT: Caveat = {
  id: 'postgres/commit-rolled-back',
  text: 'A client sent COMMIT after an error in its transaction, so PostgreSQL rolled all of it back without a further error. Use a savepoint around a statement whose error is caught.',
};

export const OWN_COLLATION: Caveat = {
  id: 'postgres/collation',
  text: 'A collation needs locale data of ICU or libc, which postgres() lacks, so it may compare and sort wrongly. A case-insensitive unique index may accept duplicates. Use citext, or an index on lower().',
};

/** The collations of the schema that need locale data. */
export const OWN_COLLATIONS = `select from pg_collation c where collprovider <> 'b' and coalesce(collcollate, '') !~ '^(C|POSIX)\\M'
  and (collnamespace <> 'pg_catalog'::regnamespace or collprovider = 'c' and c.oid in (select refobjid from pg_depend where refclassid = c.tableoid))`;

export const needsLocale = (sql: string): boolean => /\bcreate\s+collation\b|\bicu_locale\b|\bcollate\s+(?:\w+\.)?"en_US/i.test(sql);

/** @param outcome of the statement that the message ends, if any */
export function caveatOf(message: Message, outcome: Outcome | undefined): Caveat | undefined {
  if (outcome === undefined) return message.type === 'N' && errorIn(message).code === ACTIVE_TRANSACTION ? NESTED_BEGIN : undefined;
  const { sql, tags, error } = outcome;
  if (error === undefined && needsLocale(sql)) return OWN_COLLATION;
  if (error === undefined) return tags[0] === 'ROLLBACK' && COMMITS.test(sql) ? FAILED_COMMIT : undefined;
  if (!INVALID_SQL.includes(error.code) || !usesOwnData(sql)) return undefined;
  // The message of a syntax error quotes the SQL, which may contain data.
  const reason = error.code === SYNTAX_ERROR ? 'syntax error' : error.message;
  return invalidSql('postgres', 'PostgreSQL', reason);
}
