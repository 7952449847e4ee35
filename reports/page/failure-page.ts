/** The page of one run as one HTML file. */
import { maskedData } from '../credentials.js';
import { timelineOf } from '../overview/timeline.js';
import { storyText } from '../story/story-text.js';
import { CASE_IN_PAGE, escaped, htmlOf } from './document.js';
import { factsOf, type Failure } from './failure-facts.js';
import { Commands } from './page-commands.js';
import { pageSource } from './page-source.js';

/** What the build makes of `browser/`. */
export interface PageAssets {
  readonly style: string;
  readonly script: string;
}

/** @param caseFile its text. `replay` and tests read it from the page. */
export function failurePage(failure: Failure, caseFile: string, assets: PageAssets): string {
  // A mask would change what a command does.
  const facts = { ...maskedData(factsOf(failure)), commands: failure.commands };
  const { kind, headline, expected, seen, message, caveats, wholeRun, story, commands } = facts;
  const lines = [
    ...(expected === undefined ? [] : [`Expected: ${expected}`]),
    ...(seen === undefined ? [] : [`Seen: ${seen}`]),
    ...message,
    ...caveats.map((caveat) => `Caveat: ${caveat}`),
    ...(wholeRun === undefined ? ((story && storyText(story)) ?? []) : timelineOf(wholeRun).map(({ text }) => text)),
    '',
    new Commands(commands).again,
  ];
  return htmlOf({
    title: `${kind}: ${headline}`,
    // What readers without scripts get, such as the preview of a mail program.
    body: `<div id="page"><h1>${escaped(kind)}: ${escaped(headline)}</h1><pre>${escaped(lines.join('\n'))}</pre></div>`,
    ...assets,
    data: { failure: pageSource(facts, failure.trace), [CASE_IN_PAGE]: caseFile },
  });
}
