/** The page of a storm: its verdict, its failures with their own pages, what ran, what it has checked least, and all its coverage. */
import { isOpen, listedGroups } from '../failure-groups.js';
import { storedOriginText } from '../origin.js';
import {
  examinationText,
  failsCoverage,
  type FaultFigures,
  faultsText,
  newFailuresOf,
  type StormReport,
  whyUndecided,
} from '../storm-report.js';
import { briefFigures } from '../storm-terminal.js';
import { stormCrossCheckLines } from '../cross-check.js';
import { counted, grouped } from '../text.js';
import { htmlOf } from './document.js';
import type { PageAssets } from './failure-page.js';
import { type CommandSetting, settingNotes } from './page-commands.js';
import { cardOf, inSetting, type SavedPage } from './storm-cards.js';
import { checksSection, crossCheckSection, leastCheckedSection } from './storm-checks-section.js';
import { bar, folded, number, section, table, text, usedFirst } from './storm-markup.js';

export interface StormPageInput {
  readonly storm: StormReport;
  /** For each of `listedGroups`; undefined where there is none. */
  readonly pages: readonly (SavedPage | undefined)[];
  readonly setting: CommandSetting;
  readonly assets: PageAssets;
}

export function stormPage({ storm, pages, setting, assets }: StormPageInput): string {
  const { failed, seeds, passed } = storm;
  const groups = listedGroups(storm);
  const open = groups.filter(isOpen);
  const kinds = new Set(open.map(({ kind }) => kind)).size;
  const found =
    kinds === 0
      ? `No ${failed === 0 ? '' : 'new '}failure`
      : `${counted(kinds, 'kind')} of failure${open.length === kinds ? '' : `, with ${grouped(open.length)} groups,`}`;
  const headline = `${found} in ${counted(seeds, 'run')}.`;
  const accepted = failed - newFailuresOf(storm);
  const examined = examinationText(storm);
  const objection =
    storm.failedBeforeSeeds?.join(' ') ??
    whyUndecided(storm) ??
    (failsCoverage(storm) ? 'The storm fails because of a gap in its coverage.' : undefined);
  const body = [
    '<div class="storm">',
    `<header class="summary"><h1><b class="${failed === accepted && objection === undefined ? 'passes' : ''}">Storm:</b> ${text(headline)}</h1>`,
    `<p>${text(`${grouped(passed)} passed, ${accepted === 0 ? '' : `${grouped(accepted)} accepted, `}${grouped(failed - accepted)} failed. Seeds from ${storm.from}, ${faultsText(storm)}${storm.bug === null ? '' : `, with the known bug ${storm.bug}`}.${storm.notRun === 0 ? '' : ` It ended early: ${counted(storm.notRun, 'run')} not done.`}`)}</p>`,
    ...(storm.tlc === undefined ? [] : [`<p>${text(`${stormCrossCheckLines(storm.tlc).join('; ')}.`)}</p>`]),
    ...(objection === undefined ? [] : [`<p class="caveat">${text(objection)}</p>`]),
    ...(storm.caveats ?? []).map((caveat) => `<p class="caveat">${text(`Caveat in ${counted(caveat.runs, 'run')}: ${caveat.text}`)}</p>`),
    `<p class="hint">${text([`The seeds belong to ${storedOriginText(storm.origin)}.`, ...settingNotes(setting)].join(' '))}</p></header>`,
    ...(groups.length === 0
      ? []
      : [
          section(
            'Failures, those that need the least first',
            ...groups.map((group, place) => cardOf(group, pages[place], setting)),
            examined === undefined ? '' : `<p class="hint">${text(`Examined ${examined}.`)}</p>`,
          ),
        ]),
    ...(storm.running === undefined
      ? []
      : [section('Seeds that were running at the end', ...storm.running.map(({ reproduce }) => inSetting(reproduce, setting)))]),
    `<div class="columns">${section('Totals', totals(storm))}${section('What ran', scenarioTable(storm))}</div>`,
    leastCheckedSection(storm),
    ...(storm.checks === undefined ? [] : [checksSection(storm.checks, storm.scenarios.length > 1)]),
    ...(storm.tlc === undefined ? [] : [crossCheckSection(storm.tlc, setting)]),
    section('What the seeds have shown, from the first to the last', discoveryChart(storm), `<p class="hint">${text(missing(storm))}</p>`),
    '<div class="columns">',
    section('Faults', faultTable(storm)),
    '<div>',
    section('States of the specs that were visited', specTable(storm)),
    section('Coverage goals, with the runs that reached them', goalTable(storm)),
    '</div></div></div>',
  ];
  return htmlOf({ title: `Storm: ${headline}`, body: body.join('\n'), ...assets });
}

const KINDS: Readonly<Record<string, string>> = {
  goals: 'coverage goals',
  faultsWithGoals: 'faults together with goals',
  failures: 'kinds of failure',
  specStates: 'states of specs',
};

/** The header has the others. */
const TOTALS: ReadonlySet<string> = new Set(['took', 'faults', 'reached', 'invariants', 'spec steps', 'checked']);

/** As the terminal says them. */
function totals(storm: StormReport): string {
  const rows = briefFigures(storm).filter(([name]) => TOTALS.has(name));
  return `<dl class="totals">${rows.map(([name, value]) => `<dt>${text(name)}</dt><dd>${text(value)}</dd>`).join('')}</dl>`;
}

const SCENARIOS_MAX = 6;

const CHART = { width: 520, height: 150, left: 8, top: 12, bottom: 18 } as const;

/** One line for each kind: the share of what the storm has shown that its first runs had shown already. */
function discoveryChart({ discoveries = {}, seeds }: StormReport): string {
  const { width, height, left, top, bottom } = CHART;
  // Shards and interrupted storms have left out some runs of the plan.
  const runs = Math.max(1, seeds, ...Object.values(discoveries).map((points) => points.at(-1)?.runs ?? 0));
  const x = (run: number): string => (left + ((width - 2 * left) * Math.min(run, runs)) / runs).toFixed(1);
  const lines = Object.entries(discoveries).flatMap(([kind, points]) => {
    const total = points.at(-1)?.behaviours ?? 0;
    return total === 0 ? [] : [{ kind, points, total }];
  });
  const y = (share: number): string => (top + (height - top - bottom) * (1 - share)).toFixed(1);
  const paths = lines.map(({ points, total }, place) => {
    const steps = points.map(({ runs: run, behaviours }) => `H ${x(run)} V ${y(behaviours / total)}`);
    return `<path class="line owner${place}" d="M ${x(0)} ${y(0)} ${steps.join(' ')} H ${x(runs)}"/>`;
  });
  const legend = lines.map(
    ({ kind, total }, place) => `<span><i class="owner${place}"></i>${text(`${grouped(total)} ${KINDS[kind] ?? kind}`)}</span>`,
  );
  return [
    `<svg class="chart" viewBox="0 0 ${width} ${height}" role="img" aria-label="How soon the runs had shown what the storm has shown">`,
    `<line class="axis" x1="${x(0)}" x2="${x(runs)}" y1="${y(0)}" y2="${y(0)}"/>`,
    ...paths,
    `<text x="${x(0)}" y="${height - 4}">first run</text><text x="${x(runs)}" y="${height - 4}" text-anchor="end">run ${number(runs)}</text></svg>`,
    `<p class="legend">${legend.join(' ')}</p>`,
  ].join('');
}

function missing({ sometimes, neverReached, faults, inert, coverage }: StormReport): string {
  const goals = Object.keys(sometimes).length;
  const fired = faults.filter(({ seedsFired }) => seedsFired > 0).length;
  return [
    ...(goals === 0 ? [] : [`The runs reached ${goals - neverReached.length} of ${counted(goals, 'coverage goal')}.`]),
    fired === 0 ? 'No fault fired.' : `${grouped(fired)} of ${counted(faults.length, 'generated fault')} fired.`,
    ...(neverReached.length + inert.length === 0 ? [] : [`Rule: ${coverage.rule}.`]),
  ].join(' ');
}

function faultTable({ faults, withoutEffect }: StormReport): string {
  if (faults.length === 0) return '<p>No seed generated a fault.</p>';
  const effectOf = ({ id, seedsFired }: FaultFigures): string =>
    seedsFired === 0 ? 'never fired' : withoutEffect?.includes(id) === true ? 'changed no run' : 'changes runs';
  const tableOf = (some: readonly FaultFigures[]): string =>
    table(
      ['Fault', 'Fired in the runs that had it', ...(withoutEffect === null ? [] : ['Effect'])],
      some.map((fault) => [text(fault.id), bar(fault.seedsFired, fault.seedsDrawn), ...(withoutEffect === null ? [] : [effectOf(fault)])]),
    );
  const sorted = faults.toSorted((a, b) => b.seedsFired - a.seedsFired);
  return usedFirst(sorted, ({ seedsFired }) => seedsFired > 0, tableOf, ['fault', 'never fired']);
}

function specTable({ spec }: StormReport): string {
  const specs = Object.entries(spec);
  if (specs.length === 0) return '<p>These scenarios have no spec.</p>';
  const tableOf = (some: Readonly<typeof specs>): string =>
    table(
      ['Spec', 'States'],
      some.map(([module, { statesVisited, statesReachable }]) => [text(module), bar(statesVisited, statesReachable)]),
    );
  return usedFirst(specs, ([, { statesVisited }]) => statesVisited > 0, tableOf, ['spec', 'without a visited state']);
}

function scenarioTable({ scenarios, seeds }: StormReport): string {
  const rows = scenarios.map(({ id, seeds: runs, failed }) => [text(id), bar(runs, seeds), failed === 0 ? '' : number(failed)]);
  const head = ['Scenario', 'Runs', 'Failed'];
  const rest = rows.slice(SCENARIOS_MAX);
  return (
    table(head, rows.slice(0, SCENARIOS_MAX)) + (rest.length === 0 ? '' : folded(counted(rest.length, 'more scenario'), table(head, rest)))
  );
}

function goalTable({ sometimes, seeds }: StormReport): string {
  const goals = Object.entries(sometimes).sort(([, a], [, b]) => a - b);
  if (goals.length === 0) return '<p>These scenarios have no coverage goals.</p>';
  const tableOf = (some: Readonly<typeof goals>): string =>
    table(
      ['Goal', 'Runs'],
      some.map(([goal, runs]) => [text(goal), bar(runs, seeds)]),
    );
  return usedFirst(goals, ([, runs]) => runs > 0, tableOf, ['goal', 'that no run reached']);
}
