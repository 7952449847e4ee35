/**
 * One HTML file that needs nothing else. Its security policy allows only its own style and script, by their hashes: a page shows text of the
 * program under test, and nothing of that may ever run.
 */
import { createHash } from 'node:crypto';
import { gunzipSync, gzipSync } from 'node:zlib';
import { markOf } from '../own-mark.js';

export interface PageDocument {
  readonly title: string;
  /** Markup that shows without scripts; a script may replace it. Text in it must have gone through `escaped`. */
  readonly body: string;
  readonly style: string;
  readonly script?: string;
  /** Texts for the script, by the id of their element. They are compressed. */
  readonly data?: Readonly<Record<string, string>>;
}

/** The id of the `data` that is the case file of the run. */
export const CASE_IN_PAGE = 'case-file';

const ENTITIES: Readonly<Record<string, string>> = { '&': '&amp;', '<': '&lt;', '>': '&gt;', '"': '&quot;', "'": '&#39;' };

/** Text as markup that shows it, both between tags and in attributes. */
export const escaped = (text: string): string => text.replace(/[&<>"']/g, (character) => ENTITIES[character] ?? character);

const sourceHash = (text: string): string => `'sha256-${createHash('sha256').update(text).digest('base64')}'`;

function policyOf({ style, script }: PageDocument): string {
  return [
    "default-src 'none'",
    `style-src ${sourceHash(style)}`,
    `script-src ${script === undefined ? "'none'" : sourceHash(script)}`,
    "base-uri 'none'",
    "form-action 'none'",
  ].join('; ');
}

/** Throws RangeError for a style or script that would end its own element. */
export function htmlOf(page: PageDocument): string {
  const { title, body, style, script, data = {} } = page;
  for (const text of [style, script ?? '']) {
    if (/<\/(?:script|style)|<!--/i.test(text))
      throw new RangeError('the style or script of a page contains a tag that would end it; rebuild the package');
  }
  return [
    '<!doctype html>',
    `<!-- ${markOf('page')} -->`,
    '<html lang="en">',
    '<head>',
    '<meta charset="utf-8">',
    `<meta http-equiv="Content-Security-Policy" content="${escaped(policyOf(page))}">`,
    '<meta name="viewport" content="width=device-width,initial-scale=1">',
    '<meta name="referrer" content="no-referrer">',
    `<title>${escaped(title)}</title>`,
    `<style>${style}</style>`,
    '</head>',
    '<body>',
    body,
    ...Object.entries(data).map(
      ([id, text]) => `<script type="application/octet-stream" id="${id}">${gzipSync(text).toString('base64')}</script>`,
    ),
    ...(script === undefined ? [] : [`<script>${script}</script>`]),
    '</body>',
    '</html>',
    '',
  ].join('\n');
}

/** One of the `data` of a page; undefined if it has none with this id. Throws for data that is damaged. */
export function dataIn(html: string, id: string): string | undefined {
  const packed = new RegExp(`^<script type="application/octet-stream" id="${id}">([^<]*)<`, 'm').exec(html)?.[1];
  return packed === undefined ? undefined : gunzipSync(Buffer.from(packed, 'base64')).toString();
}
