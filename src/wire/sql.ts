/**
 * Classifies SQL by its keywords. A grammar would reject the statements of extensions, of other dialects, and those that reports have
 * shortened. A table that only a function or a trigger touches stays unknown.
 */
import { RollingHash } from '../core/trace.js';
import type { Operation, Verb } from './protocol.js';
import { statementsIn } from './sql-statements.js';
import { codeOf, replaceQuoted } from './sql-tokens.js';

const SIGNATURE_LENGTH = 60;
/** Saved cases name statements by their signatures, so this must not change, and lacks the rules of `sql-tokens.ts`. */
const VALUE_OR_COMMENT = /'(?:[^']|'')*'|(?<!\$)\b\d+(?:\.\d+)?\b|\/\*[\s\S]*?\*\//g;

/** PostgreSQL and MySQL take every character outside ASCII for a letter. */
const IDENTIFIER = String.raw`[\w\u0080-\uffff]+`;
const IDENTIFIERS = new RegExp(IDENTIFIER, 'g');
const NAME = String.raw`(?:only\s+)?(?:(?:"[^"]+"|${IDENTIFIER})\.)?("[^"]+"|(?!\d)${IDENTIFIER})`;
const UPDATE = String.raw`(?<!\b(?:for|do|on|key|or|after|before)\s+)update`;
const REFRESH = String.raw`refresh\s+materialized\s+view(?:\s+concurrently)?`;
const CHANGES_ROWS = String.raw`insert\s+into|merge\s+into|delete\s+from|${UPDATE}|truncate(?:\s+table)?|${REFRESH}`;
const CHANGES_TABLE = String.raw`(?:create|alter|drop)\s+table(?:\s+if(?:\s+not)?\s+exists)?`;
const CALLS_FUNCTION = String.raw`call\b|select\s+[\w\u0080-\uffff."]+\s*\(`;
/** These only look like the call of a function that could write. */
const AGGREGATES = String.raw`select\s+(?:count|sum|min|max|avg|exists|distinct)\s*\(`;

const WRITTEN_TABLE = new RegExp(String.raw`\b(?:${CHANGES_ROWS}|${CHANGES_TABLE})\s+${NAME}`, 'gi');
const READ_TABLE = new RegExp(String.raw`\b(?:from|join)\s+${NAME}`, 'gi');
const WRITES = new RegExp(String.raw`\b(?:${CHANGES_ROWS})\s|^(?:call|copy)\b`, 'i');
const READS_A_RELATION = new RegExp(String.raw`\bfrom\b|^(?:execute\b|${CALLS_FUNCTION})`, 'i');
const READS_WHILE_WRITING = [
  new RegExp(String.raw`\b(?:select|with)\b.*\b(?:insert|${UPDATE}|delete)\b`, 'i'),
  /\b(?:insert|update|delete)\b.*\bselect\b/i,
  /^(?:update\b.*\bfrom|delete\b.*\busing)\b/i,
  new RegExp(String.raw`^(?!${AGGREGATES})(?:do\b|merge\b|${CALLS_FUNCTION})`, 'i'),
];
const QUALIFIED_RELATION = /\b(?:from|join)\s+([\w\u0080-\uffff."]+)/gi;
/** Not the views of locks, sessions, sequences and large objects, which change with the data. */
const OF_CATALOG = /^(?:information_schema\.|(?:pg_catalog\.)?pg_(?!catalog|lock|stat|sequences|largeobject))/i;
const ASKS_FOR_SCHEMA = /^select\s+(?:pg_catalog\.)?(?:current_schemas?|current_database|version)\s*\([^()]*\)[^(]*$/i;
const LOCKS = /\bfor (?:no key )?update\b/i;
const BEGINS = /^(?:begin|start)\b/i;
const ENDS = /^(?:commit|end|rollback|abort)\b(?!.*\bto\b)/i;
const CHAINS = /\band chain\b/i;
/** `SELECT INTO` creates a table in PostgreSQL. In MySQL it sets variables. */
const CHANGES_SCHEMA = /^(?:create|alter|drop|rename)\b|^select\b.*\binto [^@]/i;
/** A query string counts as the first of these that it has. */
const VERBS: readonly Verb[] = ['update', 'insert', 'delete', 'lock', 'read'];
/** Drivers also look types up when they connect. */
const PREPARES = /^(?:$|(?:set|show|begin|start|deallocate|discard|listen|savepoint)\b[^;]*;?$)|\bpg_type\b/i;
/** The SET of a key-value store has another form. */
const ROUTINE = /^(?:begin|start transaction|savepoint|release|show|set (?:local|session|transaction|time zone|\w+(?= ?=)|\w+ to))\b/i;
const RAISES_ISOLATION = /\bisolation level (?:repeatable|serializable)/i;

const oneLine = (sql: string): string => sql.replace(/\s+/g, ' ').trim();
const keywordsOf = (sql: string): string => oneLine(codeOf(sql));
const withoutBlockComments = (sql: string): string => replaceQuoted(sql, ({ text }) => (text.startsWith('/*') ? '' : text));

export const plainName = (name = ''): string => (name.startsWith('"') ? name.slice(1, -1) : name.toLowerCase());

function namesAfter(pattern: RegExp, sql: string): readonly string[] {
  const matches = [...keywordsOf(sql).matchAll(pattern)];
  return [...new Set(matches.map(([, name]) => plainName(name)))];
}

/** Without their schemas. */
export const writtenTables = (sql: string): readonly string[] => namesAfter(WRITTEN_TABLE, sql);

/** Those after FROM and JOIN. */
export const queriedTables = (sql: string): readonly string[] => namesAfter(READ_TABLE, sql);

/** Every word and quoted identifier, in lower case. The tables of the statement are among them. */
export function identifiersIn(sql: string): ReadonlySet<string> {
  const lower = sql.toLowerCase();
  const words = lower.match(IDENTIFIERS) ?? [];
  const quoted = lower.match(/"[^"]+"/g) ?? [];
  return new Set([...words, ...quoted.map((name) => plainName(name))]);
}

export const readsRelation = (sql: string): boolean => READS_A_RELATION.test(keywordsOf(sql));

/** Whether it only inspects the schema, as an ORM does before its first query. */
export function readsOnlyCatalog(sql: string): boolean {
  const keywords = keywordsOf(sql);
  const relations = [...keywords.matchAll(QUALIFIED_RELATION)].map(([, name = '']) => name.replaceAll('"', ''));
  if (relations.length === 0) return ASKS_FOR_SCHEMA.test(keywords);
  return relations.every((name) => OF_CATALOG.test(name)) && !/advisory|nextval|setval/i.test(keywords);
}

/** Whether drivers send it by themselves, and it says nothing about a race. */
export const isRoutineSql = (sql: string): boolean => ROUTINE.test(sql) && !RAISES_ISOLATION.test(sql);

export const endsWithCommit = (sql: string): boolean => /^(?:commit|end)\b/i.test(keywordsOf(statementsIn(sql).at(-1) ?? ''));

export function signatureOf(sql: string): string {
  const bare = oneLine(sql.replace(VALUE_OR_COMMENT, '?'));
  if (bare.length <= SIGNATURE_LENGTH) return bare;
  const hash = new RollingHash();
  hash.value(bare);
  return `${bare.slice(0, SIGNATURE_LENGTH)} ${hash.digest()}`;
}

function verbOf(keywords: string): Verb {
  if (WRITES.test(keywords)) {
    if (/^insert\b(?!.*\bdo update\b)/i.test(keywords)) return 'insert';
    return /^(?:delete|truncate)\b/i.test(keywords) ? 'delete' : 'update';
  }
  if (PREPARES.test(keywords) || ENDS.test(keywords)) return 'none';
  return LOCKS.test(keywords) ? 'lock' : 'read';
}

function transactionEdgeOf(keywords: string): Operation['transaction'] {
  if (BEGINS.test(keywords)) return 'begin';
  return ENDS.test(keywords) ? 'end' : undefined;
}

/** Takes all of the SQL for one statement. */
export function statementOperation(protocol: string, sql: string): Operation {
  const keywords = keywordsOf(sql);
  const isWrite = WRITES.test(keywords);
  const operation: Operation = {
    protocol,
    text: oneLine(withoutBlockComments(sql)),
    signature: signatureOf(sql),
    verb: verbOf(keywords),
    keys: [],
    isWrite,
    isStep: !PREPARES.test(keywords),
    transaction: transactionEdgeOf(keywords),
    takesSnapshot: /\brepeatable read\b/i.test(keywords),
    changesSchema: CHANGES_SCHEMA.test(keywords),
    hasQuery: isWrite && /\bselect\b/i.test(keywords),
    hasGapWithin: READS_WHILE_WRITING.some((pattern) => pattern.test(keywords)),
  };
  if (operation.transaction !== 'end' || !CHAINS.test(keywords)) return operation;
  return { ...operation, statements: [operation, statementOperation(protocol, 'begin')] };
}

/** `end` if they end a transaction that was open before them, and otherwise `begin` if they leave one open. */
export function edgeOfAll(statements: readonly Operation[]): Operation['transaction'] {
  const edges = statements.flatMap(({ transaction }) => transaction ?? []);
  if (edges[0] === 'end') return 'end';
  return edges.at(-1) === 'begin' ? 'begin' : undefined;
}

/**
 * The operation of a query string.
 * @param whole all of it taken for one statement, which gives its text and its signature
 */
export function withStatements(whole: Operation, statements: readonly Operation[]): Operation {
  if (statements.length < 2) return whole;
  const any = (flag: 'isWrite' | 'isStep' | 'changesSchema' | 'hasGapWithin'): boolean =>
    whole[flag] === true || statements.some((statement) => statement[flag] === true);
  const firstWithData = statements.findIndex(({ verb }) => verb !== 'none');
  const flat = statements.flatMap((statement) => statement.statements ?? [statement]);
  return {
    ...whole,
    verb: VERBS.find((verb) => statements.some((statement) => statement.verb === verb)) ?? 'none',
    isWrite: any('isWrite'),
    isStep: any('isStep'),
    changesSchema: any('changesSchema'),
    hasGapWithin: any('hasGapWithin'),
    transaction: edgeOfAll(flat),
    statements: flat,
    gaps: statements.flatMap(({ isStep }, at) => (isStep && firstWithData !== -1 && at > firstWithData ? [at] : [])),
  };
}

export function sqlOperation(protocol: string, sql: string): Operation {
  const statements = statementsIn(sql);
  const several = statements.length < 2 ? [] : statements.map((statement) => statementOperation(protocol, statement));
  return withStatements(statementOperation(protocol, sql), several);
}
