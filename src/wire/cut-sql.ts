/**
 * Shortens a statement for a report. ORMs put long lists of columns, joins and assignments before the condition, which says what rows are meant.
 * So the parts that say least go first, and only until the statement fits.
 */
import { quotedIn, replaceQuoted } from './sql-tokens.js';

const GAP = '...';
const SQL = /^(?:\/\*.*?\*\/ ?)?\(?(?:select|insert|update|delete|merge|with)\s/i;
const NAME = String.raw`(?:"[^"]+"|\w+)`;
const FIRST_TABLE = new RegExp(String.raw`\b(?:from|into|update) (?:${NAME}\.)?(${NAME})(?: (?:as )?(${NAME}))?`, 'i');
const JOINED_TABLE = new RegExp(String.raw`\b(?:join|from) (?!lateral\b)(?:${NAME}\.)?(${NAME})`, 'gi');
const LOCK = / (?:for (?:no key update|update|share|key share)|lock in share mode)\b.*$/i;
/** A shorter list of columns stays, since `count(*)` or `stock` says what the statement is for. */
const COLUMNS_LENGTH_MAX = 24;
/** Of a write that is cut, beside the wanted ones. */
const VALUES_MAX = 12;
/** Enough for the verb and the table. */
const HEAD_SHARE = 0.4;

export const cut = (text: string, length: number): string => (text.length <= length ? text : text.slice(0, length - GAP.length) + GAP);

const withoutStrings = (sql: string): string =>
  replaceQuoted(sql, ({ kind, text }) => (kind === 'string' ? `'${'_'.repeat(text.length - 2)}'` : text));

/** Of the same length, with `_` for all that is in strings and parentheses. */
function outlineOf(sql: string): string {
  let depth = 0;
  return withoutStrings(sql).replace(/[()]|[^()]+/g, (part) => {
    if (part === ')') depth = Math.max(0, depth - 1);
    const shown = depth === 0 ? part : '_'.repeat(part.length);
    if (part === '(') depth++;
    return shown;
  });
}

/** Changes the groups of the first match that is in no string and no parentheses. The pattern needs the flag `d`. */
function inOutline(sql: string, pattern: RegExp, change: (groups: readonly string[]) => readonly string[]): string {
  const [, ...places] = pattern.exec(outlineOf(sql))?.indices ?? [];
  const spans = places.filter((span) => span !== undefined);
  if (spans.length === 0) return sql;
  const changed = change(spans.map((span) => sql.slice(...span)));
  return spans.reduceRight((text, [start, end], at) => text.slice(0, start) + changed[at] + text.slice(end), sql);
}

function outsideStrings(sql: string, change: (code: string) => string): string {
  const strings = quotedIn(sql).filter(({ kind }) => kind === 'string');
  const changed = strings.map(({ start, text }, at) => change(sql.slice(strings[at - 1]?.end, start)) + text);
  return changed.join('') + change(sql.slice(strings.at(-1)?.end));
}

function itemsOf(list: string): readonly string[] {
  const commas = [...outlineOf(list).matchAll(/,/g)].map(({ index }) => index);
  return [-1, ...commas].map((start, at) => list.slice(start + 1, commas[at]).trim());
}

const gapIfLong = ([list = '']: readonly string[]): readonly string[] => [list.length <= COLUMNS_LENGTH_MAX ? list : GAP];

const withoutColumns = (sql: string): string =>
  inOutline(inOutline(sql, /\bselect (.*?) from /di, gapIfLong), / returning (.*)/di, gapIfLong);

/** A table keeps the quotes that its capital letters need. */
function withPlainNames(sql: string): string {
  const plain = outsideStrings(sql, (code) => code.replace(/"([a-z_][a-z\d_]*)"|`(\w+)`/g, '$1$2').replace(/\bpublic\./g, ''));
  const [, ...names] = FIRST_TABLE.exec(outlineOf(plain)) ?? [];
  const qualifier = new RegExp(String.raw`(?<![\w."])(${NAME})\.(?=["a-z_*])`, 'gi');
  const bare = outsideStrings(plain, (code) => code.replace(qualifier, (whole, name: string) => (names.includes(name) ? '' : whole)));
  return inOutline(bare, / from (\S+)( (?:as )?\1)(?= |$)/di, ([table = '']) => [table, '']);
}

/** Without the quotes and qualifiers that an ORM adds. What has no quoted name stays as its author wrote it. */
export const plainSql = (line: string): string => (SQL.test(line) && /["`]/.test(withoutStrings(line)) ? withPlainNames(line) : line);

/** The names of the joined tables stay, since one of them may have the wrong data. */
const withoutJoins = (sql: string): string =>
  inOutline(sql, / ((?:(?:left|right|inner|full|cross|outer) )*join .*?) where /di, ([joins = '']) => {
    const tables = [...withoutStrings(joins).matchAll(JOINED_TABLE)].map(([, name]) => name);
    return [`join ${[...new Set(tables)].join(', ')} ${GAP}`];
  });

const withoutOrder = (sql: string): string =>
  inOutline(sql, / where .*? ((?:order by|limit|offset) .*?)(?= for | lock in |$)/di, () => [GAP]);

const withoutInnerColumns = (sql: string): string =>
  outsideStrings(sql, (code) => code.replace(/(?<=\(select ).*?(?= from )/gi, (list) => gapIfLong([list]).join()));

/** Keeps the wanted columns of a write, and so many others. Those with a value come before those without. */
function withFewerValues(sql: string, wanted: readonly string[], others: number): string {
  const kept = (names: readonly string[], values: readonly string[], items: readonly string[]): string => {
    const isWanted = (at: number): boolean => wanted.includes(/(\w+)["`]?\s*(?:=|$)/.exec(names[at] ?? '')?.[1] ?? '');
    const isEmpty = (at: number): number => Number(/(?:^|= ?)(?:default|null)$/i.test(values[at] ?? ''));
    const places = [...items.keys()];
    const rest = places.filter((at) => !isWanted(at)).toSorted((a, b) => isEmpty(a) - isEmpty(b));
    const dropped = rest.slice(rest.length === items.length ? Math.max(1, others) : others);
    return [...items.filter((_item, at) => !dropped.includes(at)), ...(dropped.length > 0 ? [GAP] : [])].join(', ');
  };
  const firstRow = inOutline(sql, /^insert .*? values ?\(_+\)((?:, ?\(_+\))+)/di, () => [`, ${GAP}`]);
  const inserted = inOutline(firstRow, /^insert into [^(]*\((_+)\) values ?\((_+)\)/di, (lists) => {
    const [names = [], values = []] = lists.map(itemsOf);
    return names.length === values.length ? [kept(names, values, names), kept(names, values, values)] : lists;
  });
  return inOutline(inserted, /\b(?:update(?: .*?)? set|duplicate key update) (.*?)(?= where | returning | from |$)/di, ([list = '']) => {
    const items = itemsOf(list);
    return [kept(items, items, items)];
  });
}

/** The statement's own condition stays with its lock, or else the first of a subquery. */
function aroundCondition(sql: string, length: number): string {
  const whereAt = [outlineOf(sql), withoutStrings(sql)].map((text) => text.search(/ where /i)).find((at) => at !== -1);
  if (whereAt === undefined) return cut(sql, length);
  const lockAt = outlineOf(sql).search(LOCK);
  const lock = lockAt > whereAt ? cut(sql.slice(lockAt), Math.floor(length / 4)) : '';
  const room = length - lock.length - Math.min(whereAt, Math.floor(length * HEAD_SHARE));
  const condition = cut(sql.slice(whereAt, lock === '' ? undefined : lockAt), room) + lock;
  return cut(sql.slice(0, whereAt), length - condition.length) + condition;
}

/**
 * Other text, such as a command of Redis, only loses its end.
 * @param wanted the columns whose values are kept longest
 */
export function cutSql(line: string, length: number, wanted: readonly string[] = []): string {
  if (!SQL.test(line)) return cut(line, length);
  let sql = line;
  for (const shorten of [withoutColumns, withPlainNames, withoutJoins, withoutInnerColumns, withoutOrder])
    if (sql.length > length) sql = shorten(sql);
  if (sql.length <= length) return sql;
  let short = withFewerValues(sql, wanted, 0);
  if (short.length > length) return aroundCondition(short, length);
  for (let others = 1; others <= VALUES_MAX; others++) {
    const longer = withFewerValues(sql, wanted, others);
    if (longer.length > length) break;
    short = longer;
  }
  return short;
}
