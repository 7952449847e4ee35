/** The parts of which the page of a storm is made, as markup. */
import { counted, grouped, printable, printableLines, WITHIN_NUMBER } from '../text.js';
import { escaped } from './document.js';

/** Numbers stay on one line. */
export const text = (value: string): string => escaped(printable(value).replace(WITHIN_NUMBER, '\u00a0'));
export const number = (count: number): string => text(grouped(count));
/** For what a user copies. The script adds the button. @param attributes markup */
export const command = (value: string, attributes = ''): string =>
  `<span class="command"><code${attributes}>${escaped(printableLines(value))}</code></span>`;

/** Content that shows after a click on its summary. */
export const folded = (summary: string, ...content: readonly string[]): string =>
  `<details class="folded"><summary>${text(summary)}</summary>${content.join('')}</details>`;

export const section = (title: string, ...content: readonly string[]): string =>
  `<section><h2>${text(title)}</h2>${content.join('')}</section>`;

/** @param cells markup. */
export function table(head: readonly string[], rows: readonly (readonly string[])[]): string {
  const cells = (name: 'td' | 'th', values: readonly string[]): string =>
    `<tr>${values.map((value) => `<${name}>${value}</${name}>`).join('')}</tr>`;
  return `<table><thead>${cells('th', head.map(text))}</thead><tbody>${rows.map((row) => cells('td', row)).join('')}</tbody></table>`;
}

/** A share as a bar with its figures. */
export function bar(part: number, whole: number): string {
  const filled = whole === 0 ? 0 : Math.floor((100 * part) / whole);
  return `<span class="figure"><svg class="share" width="90" height="9" aria-hidden="true"><rect class="all" width="90" height="9"/><rect class="part" width="${(0.9 * filled).toFixed(1)}" height="9"/></svg> ${number(part)} of ${number(whole)}</span>`;
}

/** The table of what some run has used, and below it the rest, folded away under a summary such as `3 faults never fired`. */
export function usedFirst<Row>(
  rows: readonly Row[],
  isUsed: (row: Row) => boolean,
  tableOf: (rows: readonly Row[]) => string,
  [noun, rest]: readonly [noun: string, rest: string],
): string {
  const used = rows.filter(isUsed);
  const unused = rows.filter((row) => !isUsed(row));
  return (
    (used.length === 0 ? '' : tableOf(used)) +
    (unused.length === 0 ? '' : folded(`${counted(unused.length, noun)} ${rest}`, tableOf(unused)))
  );
}
