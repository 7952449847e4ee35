/** The invariants on the page of a storm, by their specs, each with the runs that exercised it, and the runs that TLC has checked. */
import type { StormCrossCheck } from '../cross-check.js';
import { stormInvariantsText } from '../storm-checks.js';
import type { InvariantFigures, StormChecks, StormReport } from '../storm-report.js';
import { counted, grouped } from '../text.js';
import { bar, code, number, section, table, text } from './storm-markup.js';

/** With more groups, only those with a violation are open at first. All have their figures in their headings. */
const OPEN_GROUPS = 3;
/** Of each kind. */
const LEAST_MAX = 5;

interface Group {
  readonly title: string;
  readonly note: string;
  readonly invariants: readonly InvariantFigures[];
}

const moduleOf = ({ spec }: InvariantFigures): string | undefined => spec?.split('!')[0];

function groupsOf({ specs, invariants }: StormChecks): readonly Group[] {
  const ofSpecs = specs.map(({ module, steps, runs }) => ({
    title: module,
    note:
      steps === 0
        ? 'no run had a step of this TLA+ spec'
        : `${grouped(steps)} steps of ${counted(runs, 'run')} were checked against this TLA+ spec`,
    invariants: invariants.filter((one) => moduleOf(one) === module),
  }));
  const others = invariants.filter((one) => !specs.some(({ module }) => module === moduleOf(one)));
  return [
    ...ofSpecs,
    ...(others.length === 0 ? [] : [{ title: specs.length === 0 ? 'All' : 'Without a spec', note: '', invariants: others }]),
  ];
}

function resultOf({ runsExercised, runsViolated }: InvariantFigures): string {
  if (runsViolated > 0) return `<b class="violated">violated in ${text(counted(runsViolated, 'run'))}</b>`;
  return runsExercised === 0 ? '<span class="unexercised">nothing to check</span>' : '<span class="holds">holds</span>';
}

/** @param namesScenarios whether a seed needs its scenario beside it */
export function checksSection(checks: StormChecks, namesScenarios: boolean): string {
  const rowOf = (invariant: InvariantFigures): readonly string[] => {
    const { id, statement = '', runsExercised, example } = invariant;
    const seed = example === undefined ? '' : `seed ${example.seed}${namesScenarios ? `, ${example.scenario}` : ''}`;
    return [
      `<b>${text(id)}</b> <span class="hint">${text(statement)}</span>`,
      resultOf(invariant),
      bar(runsExercised, checks.runs),
      text(seed),
    ];
  };
  const groups = groupsOf(checks).map(({ title, note, invariants }, _, all) => {
    const isOpen = all.length <= OPEN_GROUPS || invariants.some(({ runsViolated }) => runsViolated > 0);
    const figures = [stormInvariantsText({ ...checks, invariants }) ?? '', note].filter((part) => part !== '').join('; ');
    const rows =
      invariants.length === 0 ? '' : table(['Invariant', 'Result', 'Runs that exercised it', 'First such run'], invariants.map(rowOf));
    return `<details class="invariants"${isOpen ? ' open' : ''}><summary><b>${text(title)}</b> ${text(figures)}</summary>${rows}</details>`;
  });
  if (groups.length === 0) return '';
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
  const fewestFirst = all.filter(({ runs }) => runs < whole).toSorted((a, b) => a.runs - b.runs);
  const never = fewestFirst.filter(({ runs }) => runs === 0).length;
  const more = never > LEAST_MAX ? [[text(kind), `<span class="hint">and ${number(never - LEAST_MAX)} more</span>`, bar(0, whole)]] : [];
  return [...fewestFirst.slice(0, LEAST_MAX).map(({ name, runs }) => [text(kind), text(name), bar(runs, whole)]), ...more];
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

export function crossCheckSection({ version, runs }: StormCrossCheck): string {
  const rows = runs.flatMap(({ specs, reproduce }) =>
    specs.map(({ module, result, steps, reason }) => [
      text(module),
      text(reason === undefined ? result : `${result}: ${reason}`),
      number(steps),
      code(reproduce),
    ]),
  );
  return rows.length === 0 ? '' : section(`The sample that TLC ${version} has checked`, table(['Spec', 'Result', 'Steps', 'Run'], rows));
}
