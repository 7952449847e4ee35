/** The findings and the summary of `kelpie-dst races`, for a terminal and as JUnit XML. */
import { Chalk } from 'chalk';
import { groupedBy } from '../../../src/core/grouped-by.js';
import { junitSuite } from '../../../reports/junit.js';
import { failsSearch, type Participant, type RaceFinding, type RacesReport, type RuleChecks } from './races-report.js';
import { shownSteps } from './races-steps.js';
import { counted, folded, printable, printableLines } from '../../../reports/text.js';
import { shownText } from '../../../reports/plain-events.js';
import { originText } from '../../../reports/origin.js';

const LIST_MAX = 8;
const WIDTH = 120;
/** A text that would get fewer columns beside its head begins on the next line. */
const ROOM_MIN = 50;
const INDENT = ' '.repeat(8);

/** The text after its head, and folded below its own beginning. A word that is too long is divided. */
function hanging(head: string, text: string): readonly string[] {
  if (head.length + text.length <= WIDTH) return [(head + text).trimEnd()];
  const room = WIDTH - head.length;
  if (room < ROOM_MIN) return [...(head.trim() === '' ? [] : [head.trimEnd()]), ...hanging(INDENT, text)];
  const lines = folded(text, room).flatMap((line) => line.trim().match(new RegExp(`.{1,${room}}`, 'gu')) ?? []);
  return lines.map((line, at) => (at === 0 ? head : ' '.repeat(head.length)) + line);
}

export const titleOf = ({ kind, requests }: RaceFinding): string => `${kind} in ${[...new Set(requests)].join(' with ')}`;

/** What a reader copies stays on one line. */
const toCopy = (head: string, text: string): readonly string[] =>
  head.length + text.length <= WIDTH ? [head + text] : [...hanging('', head.trimEnd()), `    ${text}`];

/** When each option is the right answer to a finding. */
const CONDITIONS = [
  ['bestEffort', 'such a write may be lost or repeated'],
  ['looseResponses', 'such responses do no harm'],
  ['rejections', 'that body is a rejection'],
] as const;

const literal = (entry: unknown): string => (typeof entry === 'string' ? `'${entry.replace(/['\\]/g, '\\$&')}'` : JSON.stringify(entry));

export function declarationLines(finding: RaceFinding): readonly string[] {
  const needed = CONDITIONS.filter(([option]) => finding[option] !== undefined);
  const line = needed.map(([option]) => `${option}: [${finding[option]?.map(literal).join(', ')}]`).join(', ');
  return line === '' ? [] : toCopy(`  If ${needed.map(([, when]) => when).join(' and ')}, add to the description: `, printable(line));
}

const excuseText = ({ what, why, trials }: RacesReport['excuses'][number]): string =>
  `${what}${trials === undefined ? '' : ` in ${counted(trials, 'trial')}`}: ${why}`;

function participantText({ name, trials }: Participant): string {
  const tried = Object.entries(trials).map(([how, count]) => `${count} ${how}`);
  return `${name}: ${tried.join(', ') || 'no trial'}`;
}

function ruleText({ name, checks, trials, unchecked, why }: RuleChecks): string {
  const missed = unchecked === 0 ? '' : `; not checked in ${counted(unchecked, 'trial')}${why === undefined ? '' : `: ${why}`}`;
  return `${name}: ${counted(checks, 'check')} in ${counted(trials, 'trial')}${missed}`;
}

export function findingText(finding: RaceFinding, colour: boolean): string {
  const paint = new Chalk({ level: colour ? 1 : 0 });
  const { level, how, outcomes, remedy, reproduce } = finding;
  const steps = shownSteps(finding);
  const widthOf = (texts: readonly string[]): number => Math.max(0, ...texts.map((text) => printable(text).length));
  const nameWidth = widthOf(steps.map(({ request }) => request));
  const [labelWidth, statusWidth] = [
    widthOf(outcomes.map(({ label }) => label)),
    widthOf(outcomes.map(({ statuses }) => statuses.join(', '))),
  ];
  const stepLines = steps.flatMap(({ request, text, source }) => {
    const place = source === undefined ? '' : `(${printable(source)})`;
    const lines = hanging(`    ${printable(request).padEnd(nameWidth)}  `, `${printable(text)}  ${place}`.trimEnd());
    return place === '' ? lines : lines.map((line) => line.replace(place, () => paint.dim(place)));
  });
  const outcomeLines = outcomes.flatMap(({ label, isWrong, statuses, facts }) => {
    const head = `    ${printable(label).padEnd(labelWidth)}  ${statuses.join(', ').padEnd(statusWidth)}  `;
    const lines = (facts.length === 0 ? [''] : facts).flatMap((fact, at) =>
      hanging(at === 0 ? head : ' '.repeat(head.length), shownText(fact)),
    );
    return isWrong ? lines.map((line) => paint.red(line)) : lines;
  });
  return [
    `${(level === 'error' ? paint.red : paint.yellow).bold(level)}: ${paint.bold(printable(titleOf(finding)))}`,
    ...printableLines(how)
      .split('\n')
      .flatMap((line) => hanging('  ', line)),
    ...[stepLines, outcomeLines].flatMap((lines) => (lines.length === 0 ? [] : ['', ...lines])),
    '',
    ...(remedy === '' ? [] : hanging('  ', `Usual remedy: ${remedy}`)),
    ...declarationLines(finding),
    ...(reproduce === undefined ? [] : [`  ${printable(reproduce)}`]),
    '\n',
  ].join('\n');
}

const labelled = (label: string, items: readonly string[]): readonly string[] =>
  items.flatMap((item, at) => hanging(`  ${(at === 0 ? label : '').padEnd(13)} `, printable(item)));

function listed(label: string, items: readonly string[]): readonly string[] {
  const more = `and ${items.length - LIST_MAX} more; --json lists all`;
  return labelled(label, items.length <= LIST_MAX + 1 ? items : [...items.slice(0, LIST_MAX), more]);
}

/** Each gets a line, however many there are. Many get only their number of trials, and that of their open findings. */
function participantLines(all: readonly Participant[], open: readonly RaceFinding[]): readonly string[] {
  if (all.length <= LIST_MAX + 1) return all.map(participantText);
  return all.map(({ name, trials }) => {
    const total = Object.values(trials).reduce((sum, count) => sum + count, 0);
    const own = open.filter(({ requests }) => requests[0] === name);
    const found = [...groupedBy(own, ({ level }) => level)].map(([level, { length }]) => counted(length, level));
    return `${name}: ${[total === 0 ? 'no trial' : counted(total, 'trial'), ...found].join(', ')}`;
  });
}

const requestsText = (requests: number, requestsLeftOut: number): string =>
  requestsLeftOut === 0 ? counted(requests, 'request') : `${requests} of ${counted(requests + requestsLeftOut, 'request')}`;

export function summaryText({
  findings,
  tried,
  requestsLeftOut = 0,
  rules = [],
  participants = [],
  notTried,
  notCompared,
  excuses,
  notes,
  caveats,
  acceptedFile,
  verdict,
  wallMs,
  origin,
}: RacesReport): string {
  const open = findings.filter(({ accepted }) => accepted === undefined);
  const errors = open.filter(({ level }) => level === 'error').length;
  const counts = [
    counted(errors, 'error'),
    counted(open.length - errors, 'warning'),
    ...(open.length < findings.length ? [`${findings.length - open.length} accepted`] : []),
  ];
  const some = (count: number, name: string): readonly string[] => (count === 0 ? [] : [counted(count, name)]);
  const kinds = Object.entries(tried.kinds);
  const work = [
    counted(tried.pairs, 'pair'),
    `${counted(tried.interleavings, 'interleaving')}${tried.onTwoInstances === 0 ? '' : ` (${tried.onTwoInstances} on two instances)`}`,
    counted(tried.crashPoints, 'crash point'),
    ...some(tried.lostResponses, 'lost response'),
    ...some(tried.limits, 'limit'),
    ...some(tried.triples, 'triple'),
  ];
  const linesOf = ({ id, level, alsoWith }: RaceFinding): readonly string[] =>
    labelled(level, [`${id}${alsoWith.length === 0 ? '' : `, also with ${alsoWith.join(', ')}`}`]);
  return [
    `${counts.join(', ')} in ${requestsText(tried.requests, requestsLeftOut)}${verdict === 'unknown' ? ', and no result: see what was not tried' : ''}`,
    ...open.flatMap(linesOf),
    ...listed('tried', [work.join(', '), kinds.flatMap(([kind, trials]) => some(trials, `${kind} trial`)).join(', ')].filter(Boolean)),
    ...listed('rules', rules.map(ruleText)),
    ...labelled('participants', participantLines(participants, open)),
    ...listed('did not apply', [kinds.flatMap(([kind, trials]) => (trials === 0 ? [kind] : [])).join(', ')].filter(Boolean)),
    ...listed('not tried', notTried),
    ...listed('not compared', notCompared.length === 0 ? [] : folded(notCompared.join(', '), WIDTH - 16)),
    ...listed('excused', excuses.map(excuseText)),
    ...listed('note', notes),
    ...listed(
      'caveat',
      caveats.map(({ text }) => text),
    ),
    ...listed('version', origin === undefined ? [] : [originText(origin)]),
    ...listed('took', [
      `${(wallMs / 1_000).toFixed(1)} s for ${counted(tried.runs, 'run')}, ${tried.runs - tried.warmRuns} of them in a newly started app`,
    ]),
    ...(open.length === 0
      ? []
      : [
          '',
          ...toCopy(
            `To accept a finding, add its id and a reason to ${printable(acceptedFile)}: `,
            `{ ${printable(JSON.stringify(open.at(-1)?.exactId ?? open.at(-1)?.id))}: "why" }`,
          ),
          'To accept all of them, so that only new ones fail, run again with --accept-all.',
        ]),
    '',
  ].join('\n');
}

/** A failing test for each error, and one test for the search as a whole. */
export function racesJunit(report: RacesReport): string {
  const { findings, verdict, notTried, wallMs, origin } = report;
  const cases = findings.map((finding) => ({
    name: finding.id,
    failure: failsSearch(finding, report.failOn) ? { message: titleOf(finding), text: findingText(finding, false) } : undefined,
  }));
  const whole = {
    name: `${report.file} is searched for races`,
    failure: verdict === 'unknown' ? { message: 'no result', text: notTried.join('\n') } : undefined,
  };
  return junitSuite('races', [...cases, whole], { wallMs, origin });
}
