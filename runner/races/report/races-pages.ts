/** The pages of `races`: one for each finding, in the words of its terminal report, and their index. */
import type { RaceFinding, RacesReport } from './races-report.js';
import { shownSteps } from './races-steps.js';
import { declarationLines, summaryText, titleOf } from './races-text.js';
import { shownText } from '../../../reports/plain-events.js';
import { printableLines } from '../../../reports/text.js';
import { CASE_IN_PAGE, escaped, htmlOf } from '../../../reports/page/document.js';
import type { PageAssets } from '../../../reports/page/failure-page.js';
import { type CommandSetting, settingNotes } from '../../../reports/page/page-commands.js';
import { inSetting } from '../../../reports/page/storm-cards.js';
import { section, table, text } from '../../../reports/page/storm-markup.js';

export interface RacesPageParts {
  readonly setting: CommandSetting;
  readonly assets: PageAssets;
}

const lines = (words: string): string => words.split('\n').map(text).join('<br>');
const preformatted = (words: string): string => `<pre>${escaped(printableLines(words))}</pre>`;
const levelOf = ({ level, accepted }: RaceFinding): string =>
  accepted !== undefined ? 'Accepted' : level === 'error' ? 'Error' : 'Warning';
const notes = (setting: CommandSetting): string =>
  settingNotes(setting)
    .map((note) => `<p class="hint">${text(note)}</p>`)
    .join('');

function outcomeRow({ label, isWrong, statuses, facts }: RaceFinding['outcomes'][number]): readonly string[] {
  const cells = [text(label), text(statuses.join(', ')), lines(facts.map(shownText).join('\n'))];
  return isWrong ? cells.map((cell) => `<span class="wrong">${cell}</span>`) : cells;
}

/** @param caseFile the text of its case, if that is saved. */
export function findingPage(finding: RaceFinding, caseFile: string | undefined, { setting, assets }: RacesPageParts): string {
  const { id, exactId = id, how, outcomes, remedy, reproduce, accepted } = finding;
  const steps = shownSteps(finding).map(({ request, text: words, source = '' }) => [text(request), text(words), text(source)]);
  const declaration = declarationLines(finding).join('\n');
  const body = [
    '<div class="storm">',
    `<header class="summary"><h1><b>${levelOf(finding)}:</b> ${text(titleOf(finding))}</h1><p>${lines(how)}</p>`,
    `<p class="hint"><a href="index.html">All findings</a> · ${text(exactId)}${accepted === undefined ? '' : text(`, accepted: ${accepted}`)}</p></header>`,
    steps.length === 0 ? '' : section('What happened', table(['Request', 'Step', 'Line'], steps)),
    outcomes.length === 0 ? '' : section('Outcomes', table(['Order', 'Statuses', 'Data'], outcomes.map(outcomeRow))),
    remedy === '' ? '' : section('Usual remedy', `<p>${text(remedy)}</p>`),
    declaration === '' ? '' : section('If this is intended', preformatted(declaration)),
    reproduce === undefined
      ? ''
      : section(
          'Run it again',
          inSetting(reproduce, setting),
          notes(setting),
          '<p class="hint">With --html FILE, it writes a page of all events.</p>',
        ),
    '</div>',
  ];
  return htmlOf({
    title: `${levelOf(finding)}: ${printableLines(titleOf(finding))}`,
    body: body.join('\n'),
    ...assets,
    ...(caseFile !== undefined && { data: { [CASE_IN_PAGE]: caseFile } }),
  });
}

function cardOf(finding: RaceFinding, address: string | undefined, setting: CommandSetting): string {
  const link = address === undefined ? '' : `<a href="${escaped(encodeURIComponent(address))}">Open it</a>`;
  return [
    `<article class="card${finding.accepted === undefined ? '' : ' accepted'}">`,
    `<header><h3>${text(`${levelOf(finding)}: ${titleOf(finding)}`)}</h3>${link}</header>`,
    `<p>${lines(finding.how)}</p>`,
    finding.reproduce === undefined ? '' : inSetting(finding.reproduce, setting),
    '</article>',
  ].join('');
}

/** @param addresses of the page of each finding, beside this one. */
export function racesIndex(report: RacesReport, addresses: readonly (string | undefined)[], { setting, assets }: RacesPageParts): string {
  const { findings, verdict, file } = report;
  const [headline = '', ...summary] = summaryText(report).split('\n');
  const body = [
    '<div class="storm">',
    `<header class="summary"><h1><b class="${verdict === 'pass' ? 'passes' : ''}">Races:</b> ${text(headline)}</h1>`,
    `<p>${text(file)}</p>${notes(setting)}</header>`,
    findings.length === 0 ? '' : section('Findings', ...findings.map((finding, nth) => cardOf(finding, addresses[nth], setting))),
    section('The search', preformatted(summary.join('\n'))),
    '</div>',
  ];
  return htmlOf({ title: `Races: ${headline}`, body: body.join('\n'), ...assets });
}
