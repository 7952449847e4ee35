/** The page of one failure as one HTML file. */
import { timelineOf } from '../overview/timeline.js';
import { escaped, htmlOf } from './document.js';
import type { Failure } from './failure-facts.js';
import { openSource, pageSource } from './page-source.js';
import { withoutPaths } from './without-paths.js';

/** What the build makes of `browser/`. */
export interface PageAssets {
  readonly style: string;
  readonly script: string;
  /** The simulator with Kelpie's scenarios, as the script of a worker. */
  readonly simulator: string;
}

/** @param folders absolute paths of this machine, which the page must not contain. */
export function failurePage(failure: Failure, assets: PageAssets, folders: readonly string[]): string {
  const source = withoutPaths(pageSource(failure), folders);
  const { facts, events } = openSource(source);
  const { wholeRun } = facts;
  const texts =
    wholeRun === undefined
      ? events.all(facts.events).map(({ host, words }) => `${host} ${words}`.trim())
      : timelineOf(wholeRun).map(({ text }) => text);
  const lines = texts.map((text) => `<li>${escaped(text)}</li>`);
  const { possible } = facts.rerun;
  return htmlOf({
    title: `${facts.kind}: ${facts.headline}`,
    // What readers without scripts get, such as the preview of a mail program.
    body: [
      '<div id="page">',
      `<h1>${escaped(facts.kind)}: ${escaped(facts.headline)}</h1>`,
      `<p>Expected: ${escaped(facts.expected ?? 'the run ends')}<br>Seen: ${escaped(facts.seen ?? facts.pending.join('; '))}</p>`,
      ...facts.caveats.map((caveat) => `<p>Caveat: ${escaped(caveat)}</p>`),
      `<ol>${lines.join('')}</ol>`,
      `<p><code>${escaped(facts.commands.again)}</code></p>`,
      '</div>',
    ].join('\n'),
    style: assets.style,
    script: assets.script,
    data: { failure: source, ...(possible ? { simulator: assets.simulator } : {}) },
    startsWorker: possible,
  });
}
