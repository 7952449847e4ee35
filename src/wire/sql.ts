/**
 * Classifies SQL by its keywords. A grammar would reject the statements of extensions, of other dialects, and those that reports have
 * shortened. A table that only a function or a trigger touches stays unknown.
 */
import { RollingHash } from '../core/trace.js';
import type { Operation, Verb } from './protocol.js';

const SIGNATURE_LENGTH = 60;
const BLOCK_COMMENT = /\/\*[\s\S]*?\*\//g;
const STRING_OR_COMMENT = /'(?:[^']|'')*'|--.*|\/\*[\s\S]*?\*\//g;
const VALUE_OR_COMMENT = /'(?:[^']|'')*'|(?<!\$)\b\d+(?:\.\d+)?\b|\/\*[\s\S]*?\*\//g;

const NAME = String.raw`(?:only\s+)?(?:(?:"[^"]+"|\w+)\.)?("[^"]+"|[a-z_]\w*)`;
const UPDATE = String.raw`(?<!\b(?:for|do|on|key|or|after|before)\s+)update`;
const CHANGES_ROWS = String.raw`insert\s+into|merge\s+into|delete\s+from|${UPDATE}|truncate(?:\s+table)?`;
const CHANGES_TABLE = String.raw`(?:create|alter|drop)\s+table(?:\s+if(?:\s+not)?\s+exists)?`;
const CALLS_FUNCTION = String.raw`call\b|select\s+[\w."]+\s*\(`;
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
const LOCKS = /\bfor (?:no key )?update\b/i;
const BEGINS = /^(?:begin|start)\b(?!.*\bcommit\b)/i;
const ENDS = /^(?:commit|end|rollback)\b(?!.*\bto\b)/i;
/** Drivers also look types up when they connect. */
const PREPARES = /^(?:$|(?:set|show|begin|start|deallocate|discard|listen|savepoint)\b[^;]*;?$)|\bpg_type\b/i;
/** The SET of a key-value store has another form. */
const ROUTINE = /^(?:begin|start transaction|savepoint|release|show|set (?:local|session|transaction|time zone|\w+(?= ?=)|\w+ to))\b/i;
const RAISES_ISOLATION = /\bisolation level (?:repeatable|serializable)/i;

const oneLine = (sql: string): string => sql.replace(/\s+/g, ' ').trim();
const keywordsOf = (sql: string): string => oneLine(sql.replace(STRING_OR_COMMENT, ' '));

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
  const words = lower.match(/[\p{L}\d_]+/gu) ?? [];
  const quoted = lower.match(/"[^"]+"/g) ?? [];
  return new Set([...words, ...quoted.map((name) => plainName(name))]);
}

export const readsRelation = (sql: string): boolean => READS_A_RELATION.test(keywordsOf(sql));

/** Whether drivers send it by themselves, and it says nothing about a race. */
export const isRoutineSql = (sql: string): boolean => ROUTINE.test(sql) && !RAISES_ISOLATION.test(sql);

function signatureOf(sql: string): string {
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

export function sqlOperation(protocol: string, sql: string): Operation {
  const keywords = keywordsOf(sql);
  const isWrite = WRITES.test(keywords);
  return {
    protocol,
    text: oneLine(sql.replace(BLOCK_COMMENT, '')),
    signature: signatureOf(sql),
    verb: verbOf(keywords),
    keys: [],
    isWrite,
    isStep: !PREPARES.test(keywords),
    transaction: transactionEdgeOf(keywords),
    takesSnapshot: /\brepeatable read\b/i.test(keywords),
    changesSchema: /^(?:create|alter|drop)\b/i.test(keywords),
    hasQuery: isWrite && /\bselect\b/i.test(keywords),
    hasGapWithin: READS_WHILE_WRITING.some((pattern) => pattern.test(keywords)),
  };
}
