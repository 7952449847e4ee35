/** The parts of which the page of a storm is made, as markup. */
import { grouped, printable, WITHIN_NUMBER } from '../text.js';
import { escaped } from './document.js';

/** Numbers stay on one line. */
export const text = (value: string): string => escaped(printable(value).replace(WITHIN_NUMBER, '\u00a0'));
export const number = (count: number): string => text(grouped(count));
/** For what a user copies. */
export const code = (value: string): string => `<code>${escaped(printable(value))}</code>`;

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
