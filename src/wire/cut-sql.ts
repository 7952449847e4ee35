/** Shortens a statement for a report. ORMs put long joins and assignments before the condition, which says what rows are meant. */

const STRING_OR_WHERE = /'[^']*'| where /gi;
const GAP = '...';

export const cut = (text: string, length: number): string => (text.length <= length ? text : text.slice(0, length - GAP.length) + GAP);

/** The first condition gets up to half of the length. Other text, such as a command of Redis, only loses its end. */
export function cutSql(line: string, length: number): string {
  if (line.length <= length) return line;
  const half = Math.floor(length / 2);
  const where = [...line.matchAll(STRING_OR_WHERE)].find(([match]) => !match.startsWith("'"));
  if (where === undefined || where.index <= half) return cut(line, length);
  const condition = cut(line.slice(where.index), half);
  return cut(line.slice(0, where.index), length - condition.length) + condition;
}
