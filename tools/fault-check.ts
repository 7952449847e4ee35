/**
 * Checks which faults fire in default seeds, and which have an effect. A fault has an effect in a run if the run differs when the fault is
 * disabled: it then begins and heals, but does nothing. Only events of programs, disks, database and services count, not those about the
 * fault itself.
 */
import type { Fault } from '../src/core/fault.js';
import type { Scenario } from '../src/core/scenario.js';
import type { Case, Run } from '../src/core/run.js';
import { simulate } from '../src/sim/simulate.js';
import { counted } from '../reports/text.js';
import { draw } from '../runner/cases/draw.js';
import { EffectsHash } from '../runner/runs/effects.js';

/** Runs that are repeated for each fault with the fault disabled. */
const DISABLED_RUNS_MAX = 5;
/** Bound while a fault has had no effect yet. Some faults, such as clock changes, rarely have one. */
const DISABLED_RUNS_WITHOUT_EFFECT_MAX = 60;

export interface FaultCheck {
  readonly id: string;
  readonly core: boolean;
  /** The scenario whose seeds were run. */
  readonly scenario: string;
  /** Why default seeds never draw it; undefined when they can. */
  readonly outOfReach: string | undefined;
  readonly seedsDrawn: number;
  readonly seedsFired: number;
  readonly firings: number;
  /** Runs that were repeated with the fault disabled, and how many of them differed. */
  readonly disabled: number;
  readonly hadEffect: number;
}

/** Whether a fault never fired or never had an effect, although seeds can draw it. */
export const isInert = (check: FaultCheck): boolean => check.outOfReach === undefined && (check.seedsFired === 0 || check.hadEffect === 0);

/** Explains in one line why the fault is inert. */
export function whyInert({ id, seedsDrawn, seedsFired, disabled }: FaultCheck): string {
  if (seedsFired === 0) return `never fired: ${id} was drawn in ${counted(seedsDrawn, 'seed')} and fired in none`;
  return `without effect: ${id} fired in ${counted(seedsFired, 'seed')}, and ${counted(disabled, 'run')} did not change without it`;
}

/** Enough to see every size of a scenario. */
const BUDGET_SEEDS = 20;

interface Tally {
  drawn: number;
  fired: number;
  firings: number;
  disabled: number;
  hadEffect: number;
}

/** Checks each fault in the first of these scenarios whose seeds can draw it. */
export async function checkEachFault(
  faults: readonly Fault[],
  scenarios: readonly Scenario[],
  seeds: number,
  onSeed: (seed: number, scenario: string) => void = () => {},
): Promise<readonly FaultCheck[]> {
  const checks: FaultCheck[] = [];
  let left = faults;
  for (const scenario of scenarios) {
    const drawn = left.filter((fault) => outOfReach(fault, scenario) === undefined);
    left = left.filter((fault) => !drawn.includes(fault));
    if (drawn.length > 0) checks.push(...(await checkFaults(faults, scenario, seeds, (seed) => onSeed(seed, scenario.id), drawn)));
  }
  const [first] = scenarios;
  return first === undefined ? [] : [...checks, ...(await checkFaults(faults, first, 0, undefined, left))];
}

/** Runs this many default seeds from 0 on. `onSeed` is called after each. Of the faults that the seeds draw, only those in `checked` are counted. */
export async function checkFaults(
  faults: readonly Fault[],
  scenario: Scenario,
  seeds: number,
  onSeed: (seed: number) => void = () => {},
  checked = faults,
): Promise<FaultCheck[]> {
  const tallies = new Map<string, Tally>(checked.map(({ id }) => [id, { drawn: 0, fired: 0, firings: 0, disabled: 0, hadEffect: 0 }]));
  for (let seed = 0; seed < seeds; seed++) {
    const run = draw(seed, scenario, { faults });
    const { run: result, effects } = await effectsOf(run, [], faults, scenario);
    for (const report of result.faults) {
      const tally = tallies.get(report.id);
      if (tally === undefined) continue;
      tally.drawn++;
      if (report.fired === 0) continue;
      tally.fired++;
      tally.firings += report.fired;
      if (tally.disabled >= (tally.hadEffect === 0 ? DISABLED_RUNS_WITHOUT_EFFECT_MAX : DISABLED_RUNS_MAX)) continue;
      tally.disabled++;
      const disabled = run.faults.filter((fault) => fault.id === report.id).map(({ label }) => label);
      if ((await effectsOf(run, disabled, faults, scenario)).effects !== effects) tally.hadEffect++;
    }
    onSeed(seed);
  }
  return checked.map((fault) => {
    const tally = tallies.get(fault.id) as Tally; // the map was made from this list
    return {
      id: fault.id,
      core: fault.core,
      scenario: scenario.id,
      outOfReach: outOfReach(fault, scenario),
      seedsDrawn: tally.drawn,
      seedsFired: tally.fired,
      firings: tally.firings,
      disabled: tally.disabled,
      hadEffect: tally.hadEffect,
    };
  });
}

function outOfReach(fault: Fault, scenario: Scenario): string | undefined {
  const missing = fault.needs.filter((need) => !scenario.offers.includes(need));
  if (missing.length > 0) return `needs ${missing.join(', ')}`;
  if (fault.scripted === true) return 'never drawn';
  if (!isEverAllowed(fault, scenario)) return 'not in the budget';
  if (fault.chooseSteps !== undefined) return fault.places === undefined ? 'only by name' : 'places other faults';
  return fault.beyondBudget === true ? 'beyond the budget' : undefined;
}

function isEverAllowed(fault: Fault, scenario: Scenario): boolean {
  const cases = Array.from({ length: BUDGET_SEEDS }, (_, seed) => draw(seed, scenario, { faults: [] }));
  return (
    fault.beyondBudget === true ||
    cases.some(({ workload, chaosMicros }) => fault.allowed?.(scenario.budget(workload, chaosMicros)) ?? true)
  );
}

async function effectsOf(
  run: Case,
  disabled: readonly string[],
  faults: readonly Fault[],
  scenario: Scenario,
): Promise<{ readonly run: Run; readonly effects: string }> {
  const effects = new EffectsHash();
  const simulated = await simulate(run, { scenario, faults, disabled, listeners: [effects.listener] });
  return { run: simulated.run, effects: effects.digest() };
}

/** Source text of `faults/checked.ts`, which `list faults` and the manual's list of faults read. */
export function faultFigures(checks: readonly FaultCheck[], seeds: number): string {
  const rows = [...checks].sort((a, b) => (a.id < b.id ? -1 : 1));
  return [
    '/**',
    ` * Written by \`npm run generate -- faults\` from ${seeds} default seeds of a scenario. \`fired\`: seeds in which the fault fired. \`hadEffect\`: how many of the`,
    ' * first of these runs differ without it.',
    ' */',
    'export const checked: Readonly<Record<string, { readonly fired: number; readonly hadEffect: number }>> = {',
    ...rows.map(({ id, seedsFired, hadEffect }) => `  '${id}': { fired: ${seedsFired}, hadEffect: ${hadEffect} },`),
    '};',
    '',
    `export const CHECKED_SEEDS = ${seeds};`,
    '',
  ].join('\n');
}

/** All figures, as `npm run generate -- faults` prints them. */
export function faultTable(checks: readonly FaultCheck[], seeds: number): string {
  const rows = [...checks]
    .sort((a, b) => (a.id < b.id ? -1 : 1))
    .map(({ id, core, scenario, outOfReach: why, seedsDrawn, seedsFired, firings, disabled, hadEffect }) =>
      why === undefined
        ? `| ${id} | ${core ? 'core' : ''} | ${scenario} | ${seedsDrawn} | ${seedsFired} | ${firings} | ${hadEffect} of ${disabled} |`
        : `| ${id} | ${core ? 'core' : ''} | ${why} | | | | |`,
    );
  const inert = checks.filter(isInert).map(({ id }) => id);
  return [
    `Measured over ${counted(seeds, 'default seed')} of each scenario, beginning with seed 0. *seeds fired*: seeds in which the`,
    'fault acted at least once. *had effect*: some of these runs were repeated with the fault disabled, which means that it begins and heals but does nothing.',
    'The column shows how many of them differed.',
    '',
    inert.length === 0 ? 'Every fault that seeds can draw fires and has an effect.' : `Never fired or without effect: ${inert.join(', ')}.`,
    '',
    '| fault | | scenario | seeds drawn | seeds fired | firings | had effect |',
    '| --- | --- | --- | --- | --- | --- | --- |',
    ...rows,
    '',
  ].join('\n');
}
