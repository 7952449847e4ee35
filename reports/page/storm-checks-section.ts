/** The invariants on the page of a storm, by their specs, each with the runs that exercised it, and the runs that TLC has checked. */
import type { StormCrossCheck } from '../cross-check.js';
import { stormInvariantsText } from '../storm-checks.js';
import type { InvariantFigures, StormChecks, StormReport } from '../storm-report.js';
import { counted, grouped } from '../text.js';
import type { CommandSetting } from './page-commands.js';
import { inSetting } from './storm-cards.js';
import { bar, folded, number, section, table, text, usedFirst } from './storm-markup.js';

/** With more groups, only those with a violation are open at first. All have their figures in their headings. */
const OPEN_GROUPS = 3;
/** Of each kind. */
const LEAST_MAX = 5;

interface Group {
  readonly title: string;
  readonly note: string;
  readonly isExercised: boolean;
  readonly invariants: readonly InvariantFigures[];
}

const moduleOf = ({ spec }: InvariantFigures): string | undefined => spec?.split('!')[0];

const isExercised = ({ runsExercised }: InvariantFigures): boolean => runsExercised > 0;

function groupsOf({ specs, invariants }: StormChecks): readonly Group[] {
  const ofSpecs = specs.map(({ module, steps, runs, realValues }) => ({
    title: module,
    note:
      steps === 0
        ? 'no run had a step of this TLA+ spec'
        : `${grouped(steps)} steps of ${counted(runs, 'run')} were checked against ${realValues === undefined ? '' : 'a small model of '}this TLA+ spec`,
    isExercised: steps > 0 || invariants.some((one) => moduleOf(one) === module && isExercised(one)),
    invariants: invariants.filter((one) => moduleOf(one) === module),
  }));
  const others = invariants.filter((one) => !specs.some(({ module }) => module === moduleOf(one)));
  return [
    ...ofSpecs,
    ...(others.length === 0
      ? []
      : [{ title: specs.length === 0 ? 'All' : 'Without a spec', note: '', isExercised: others.some(isExercised), invariants: others }]),
  ];
}

function resultOf({ runsExercised, runsViolated }: InvariantFigures): string {
  if (runsViolated > 0) return `<b class="violated">violated in ${text(counted(runsViolated, 'run'))}</b>`;
  return runsExercised === 0 ? '<span class="unexercised">nothing to check</span>' : '<span class="holds">holds</span>';
}

/** @param namesScenarios whether a seed needs its scenario beside it */
export function checksSection(checks: StormChecks, namesScenarios: boolean): string {
  const rowOf = (invariant: InvariantFigures): readonly string[] => {
    const { id, statement = '', runsExercised, runsViolated } = invariant;
    const example = runsViolated > 0 ? invariant.violatedBy : invariant.example;
    const seed = example === undefined ? '' : `seed ${example.seed}${namesScenarios ? `, ${example.scenario}` : ''}`;
    return [
      `<b>${text(id)}</b> <span class="hint">${text(statement)}</span>`,
      resultOf(invariant),
      bar(runsExercised, checks.runs),
      text(seed),
    ];
  };
  const tableOf = (some: readonly InvariantFigures[]): string =>
    table(['Invariant', 'Result', 'Runs that exercised it', 'First run with this result'], some.map(rowOf));
  const markupOf = ({ title, note, invariants }: Group, isOpen: boolean): string => {
    const figures = [stormInvariantsText({ ...checks, invariants }) ?? '', note].filter((part) => part !== '').join('; ');
    const rows = usedFirst(invariants, isExercised, tableOf, ['invariant', 'that no run exercised']);
    return `<details class="invariants"${isOpen ? ' open' : ''}><summary><b>${text(title)}</b> ${text(figures)}</summary>${rows}</details>`;
  };
  const all = groupsOf(checks);
  if (all.length === 0) return '';
  const used = all.filter((group) => group.isExercised);
  const unused = all.filter((group) => !group.isExercised).map((group) => markupOf(group, false));
  const groups = [
    ...used.map((group) => markupOf(group, used.length <= OPEN_GROUPS || group.invariants.some(({ runsViolated }) => runsViolated > 0))),
    ...(unused.length === 0 ? [] : [folded(`${counted(unused.length, 'group')} that no run exercised`, ...unused)]),
  ];
  const total = stormInvariantsText(checks);
  return section(
    total === undefined ? 'Specs' : `Invariants: ${total}`,
    '<p class="hint">A run exercises an invariant if it has an event that the invariant judges, such as a restart for durability.</p>',
    ...groups,
  );
}

interface Checked {
  readonly name: string;
  readonly runs: number;
}

function leastOf(kind: string, all: readonly Checked[], whole: number): readonly (readonly string[])[] {
  const fewestFirst = all.filter(({ runs }) => runs > 0 && runs < whole).toSorted((a, b) => a.runs - b.runs);
  const never = all.filter(({ runs }) => runs === 0).length;
  const unused = never === 0 ? [] : [[text(kind), `<span class="hint">${number(never)} in no run, listed below</span>`, bar(0, whole)]];
  return [...unused, ...fewestFirst.slice(0, LEAST_MAX).map(({ name, runs }) => [text(kind), text(name), bar(runs, whole)])];
}

/** Where a pass says least. Empty if every run has checked everything. */
export function leastCheckedSection({ checks, sometimes, faults, seeds }: StormReport): string {
  const invariants = (checks?.invariants ?? []).map(({ id, runsExercised }) => ({
    name: id,
    runs: runsExercised,
  }));
  const specs = (checks?.specs ?? []).map(({ module, runs }) => ({ name: module, runs }));
  const goals = Object.entries(sometimes).map(([name, runs]) => ({ name, runs }));
  const fired = faults.map(({ id, seedsFired }) => ({ name: id, runs: seedsFired }));
  const tables = [
    [...leastOf('invariant', invariants, checks?.runs ?? 0), ...leastOf('spec', specs, checks?.runs ?? 0)],
    [...leastOf('coverage goal', goals, seeds), ...leastOf('fault', fired, seeds)],
  ].flatMap((rows) => (rows.length === 0 ? [] : `<div>${table(['Kind', 'Name', 'Runs that exercised it'], rows)}</div>`));
  return tables.length === 0 ? '' : section('What was checked least', `<div class="least">${tables.join('')}</div>`);
}

export function crossCheckSection({ version, runs }: StormCrossCheck, setting: CommandSetting): string {
  const rows = runs.flatMap(({ specs, reproduce }) =>
    specs.map(({ module, result, steps, reason }) => [
      text(module),
      text(reason === undefined ? result : `${result}: ${reason}`),
      number(steps),
      inSetting(reproduce, setting),
    ]),
  );
  return rows.length === 0 ? '' : section(`The sample that TLC ${version} has checked`, table(['Spec', 'Result', 'Steps', 'Run'], rows));
}
