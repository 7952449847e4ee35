/** Reads SQL for reports, by its keywords alone. A table that only a function or a trigger touches stays unknown. */
import type { Access } from '../../core/observed.js';

const LENGTH_MAX = 160;
const COLUMNS_LENGTH_MAX = 50;
const NAME = String.raw`(?:only\s+)?(?:(?:"[^"]+"|\w+)\.)?("[^"]+"|[a-z_]\w*)`;
const WRITTEN = new RegExp(
  String.raw`\b(?:insert\s+into|merge\s+into|delete\s+from|(?<!\b(?:for|do|on|key|or|after|before)\s+)update|truncate(?:\s+table)?|(?:create|alter|drop)\s+table(?:\s+if(?:\s+not)?\s+exists)?)\s+${NAME}`,
  'gi',
);
const READ = new RegExp(String.raw`\b(?:from|join)\s+${NAME}`, 'gi');
const STRINGS_AND_COMMENTS = /'(?:[^']|'')*'|--.*|\/\*[\s\S]*?\*\//g;
const CHANNEL = /^\s*(listen|notify)\s+("[^"]+"|\w+)/i;

const plainName = (name = ''): string => (name.startsWith('"') ? name.slice(1, -1) : name.toLowerCase());

const namesIn = (sql: string, pattern: RegExp): readonly string[] => [
  ...new Set([...sql.matchAll(pattern)].map(([, name]) => `table ${plainName(name)}`)),
];

export function tablesOf(sql: string): Required<Access> {
  const [, verb, channel] = CHANNEL.exec(sql) ?? [];
  if (verb !== undefined) return { reads: [], writes: [`channel ${plainName(channel)}`] };
  const bare = sql.replace(STRINGS_AND_COMMENTS, ' ');
  const writes = namesIn(bare, WRITTEN);
  return { reads: namesIn(bare, READ).filter((name) => !writes.includes(name)), writes };
}

const literal = (value: string | null): string => (value === null ? 'null' : /^-?[\d.]+$/.test(value) ? value : `'${value}'`);

/** One line with the values in place of their parameters. The long lists of columns that ORMs write go first. */
export function shortSql(sql: string, values: readonly (string | null)[]): string {
  const line = sql
    .replace(/\s+/g, ' ')
    .trim()
    .replace(/\$(\d+)/g, (parameter, nth: string) => (Number(nth) <= values.length ? literal(values[Number(nth) - 1] ?? null) : parameter));
  if (line.length <= LENGTH_MAX) return line;
  const short = line.replace(/\b(select|returning) (.*?)(?= from |$)/gi, (whole, verb: string, columns: string) =>
    columns.length <= COLUMNS_LENGTH_MAX ? whole : `${verb} ...`,
  );
  return short.length <= LENGTH_MAX ? short : `${short.slice(0, LENGTH_MAX)}...`;
}
