/** What `races` needs to know about tables, read from the statements that create them. */
import type { Layout } from '../contract.js';
import { codeOf, unquoted } from '../sql-text.js';
import type { Structure } from './dump.js';

const NAME = '`(?:[^`]|``)+`';
const COUNTER_COLUMN = new RegExp(String.raw`^ {2}(${NAME}) .* AUTO_INCREMENT\b`, 'gm');
const FOREIGN_COLUMNS = /^ {2}CONSTRAINT .* FOREIGN KEY \((.*?)\) REFERENCES /gm;
/** A trigger that only sets a column, such as `updated_at`, reaches no other table. */
const HAS_QUERY = /\beach row\b[^]*\b(?:select|insert|update|delete|replace|call)\b/i;

function idColumnsOf(create: string): readonly string[] {
  const lists = [...create.matchAll(COUNTER_COLUMN), ...create.matchAll(FOREIGN_COLUMNS)].map(([, list = '']) => list);
  return [...new Set(lists.flatMap((list) => list.match(new RegExp(NAME, 'g')) ?? []).map(unquoted))];
}

/** @param prefix of the paths of its tables */
export function layoutOf({ tables, definitions }: Structure, prefix: string): Layout {
  const callsRoutine = (sql: string): boolean => definitions.some(({ name }) => sql.includes(name));
  const triggering = tables.filter(({ triggers }) => triggers.some(({ sql }) => HAS_QUERY.test(codeOf(sql)) || callsRoutine(sql)));
  return {
    tables: tables.map(({ name, create }) => ({
      path: prefix + name,
      isGuarded: /^ {2}UNIQUE KEY /m.test(create),
      idColumns: idColumnsOf(create),
    })),
    indirect: definitions.map(({ name }) => name),
    triggering: triggering.map(({ name }) => name),
  };
}
