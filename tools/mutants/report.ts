/** The text that `npm run mutants` prints. */
import type { Outcome } from './hunt.js';
import type { Branch } from './instrument.js';
import type { Mutant } from './mutant.js';
import type { SeedResult } from './seed-runner.js';
import type { Story } from './stories.js';
import type { UnitTestResults } from './unit-tests.js';
import { wilson } from './wilson.js';

export interface Measured {
  /** The runs without mutants. */
  readonly storm: readonly SeedResult[];
  readonly branches: readonly Branch[];
  readonly outcomes: readonly Outcome[];
  readonly stories?: readonly Story[];
  readonly unitTests?: UnitTestResults | undefined;
}

const SOURCE_LENGTH_MAX = 160;

function excerpt(source: string): string {
  const line = source.replace(/\s+/g, ' ');
  return line.length > SOURCE_LENGTH_MAX ? `${line.slice(0, SOURCE_LENGTH_MAX)} ...` : line;
}

export const percent = (share: number): string => `${(100 * share).toFixed(1)} %`;
export const section = (title: string, lines: readonly string[]): readonly string[] => (lines.length === 0 ? [] : [title, ...lines, '']);
export const reaching = (storm: readonly SeedResult[], { counter }: Branch): readonly SeedResult[] =>
  storm.filter(({ hits }) => (hits[counter] ?? 0) > 0);

export const branchLine = ({ file, line, kind, source }: Branch): string =>
  `  ${file}:${line} never ${kind === 'true' || kind === 'false' ? kind : 'entered'}: ${excerpt(source)}`;

export const failureLines = (storm: readonly SeedResult[]): readonly string[] =>
  storm.flatMap(({ seed, scenario, failed, reason }) =>
    failed.length === 0 ? [] : `  ${seed} (${scenario}), ${failed.join(', ')}: ${reason}`,
  );

function score(killed: number, all: number): string {
  const { low, high } = wilson(killed, Math.max(1, all));
  return `${killed} of ${all} mutants: ${percent(killed / all)} (95 % interval: ${percent(low)} to ${percent(high)})`;
}

const placeLine = ({ file, line, key }: Mutant, remark: string): string => `  ${file}:${line} (${key}): ${remark}`;

const mutantLines = ({ mutant }: Outcome, remark: string): readonly string[] => [
  placeLine(mutant, remark),
  `    - ${excerpt(mutant.original)}`,
  `    + ${excerpt(mutant.replacement)}`,
];

function survivorLines(outcome: Outcome): readonly string[] {
  const { seeds, runs, changedTraces } = outcome;
  return mutantLines(outcome, seeds === 0 ? 'no seed gives it another value' : `${changedTraces} of ${runs} runs had another trace`);
}

function storyLines(stories: readonly Story[]): readonly string[] {
  const figures = (some: readonly Story[]): string => {
    const count = (field: 'isInStory' | 'isInLastLines'): number => some.filter((story) => story[field]).length;
    return `${count('isInStory')} of ${some.length}, and the last 15 lines of the trace do for ${count('isInLastLines')}`;
  };
  const distant = stories.filter(({ outcome, check }) => !outcome.needsDrill && check !== 'assertions-hold');
  const lines = stories.reduce((sum, story) => sum + story.lines, 0) / stories.length;
  return [
    `The story shows the deciding step for ${figures(stories)}. A story has ${lines.toFixed(1)} lines on average.`,
    `Without drills and assertions, it does so for ${figures(distant)}.`,
  ];
}

/** What a change of the shares of scenarios, or the retirement of a check, rests on. */
export function killTables({ storm, branches, outcomes }: Measured): string {
  const kills = outcomes.flatMap(({ killedBy }) => killedBy ?? []);
  const cpuMs = (runs: readonly SeedResult[]): number => runs.reduce((sum, run) => sum + run.cpuMs, 0);
  const reachedBy = branches.map((branch) => new Set(reaching(storm, branch).map(({ scenario }) => scenario)));
  const scenarios = [...new Set(storm.map(({ scenario }) => scenario))].sort().map((id) => {
    const runs = storm.filter(({ scenario }) => scenario === id);
    const own = reachedBy.filter((ids) => ids.size === 1 && ids.has(id)).length;
    const killed = kills.filter(({ scenario }) => scenario === id).length;
    return `  ${id}: ${runs.length} seeds, ${percent(cpuMs(runs) / cpuMs(storm))} of the CPU time, ${own} own branches, ${killed} kills`;
  });
  const checks = [...new Set(kills.flatMap(({ failed }) => failed))].sort().map((id) => {
    const own = kills.filter(({ failed }) => failed.includes(id));
    return `  ${id}: ${own.length} kills, ${own.filter(({ failed }) => failed.length === 1).length} alone`;
  });
  return [...section('Scenarios', scenarios), ...section('Checks', checks)].join('\n');
}

export function report({ storm, branches, outcomes, unitTests, stories = [] }: Measured): string {
  const unreached = branches.filter((branch) => reaching(storm, branch).length === 0);
  const survivors = outcomes
    .filter(({ killedBy }) => killedBy === undefined)
    .sort(({ mutant: a }, { mutant: b }) => a.file.localeCompare(b.file, 'en') || a.start - b.start);
  const killed = outcomes.length - survivors.length;
  const byDrills = outcomes.filter(({ needsDrill }) => needsDrill);
  const byUnitTests = survivors.filter(({ mutant }) => unitTests?.killed.has(mutant));
  const scores = [
    `They kill ${score(killed, outcomes.length)}.`,
    `Without drills, they kill ${score(killed - byDrills.length, outcomes.length)}.`,
    ...(unitTests === undefined ? [] : [`Unit tests kill ${byUnitTests.length} of the ${survivors.length} others.`]),
  ];
  return [
    ...section('Seeds that fail without a mutant, and were not used', failureLines(storm)),
    ...section('Unreached branches', unreached.map(branchLine)),
    ...section('Directories whose unit tests fail without a mutant, and were not used', unitTests?.failing.map((one) => `  ${one}`) ?? []),
    ...section(
      'Stories without the deciding step',
      stories.flatMap(({ isInStory, outcome, check }) =>
        isInStory ? [] : placeLine(outcome.mutant, `${check}, seed ${outcome.killedBy?.seed}`),
      ),
    ),
    ...section(
      'Killed only by drills',
      byDrills.map(({ mutant, killedBy }) => placeLine(mutant, `${killedBy?.scenario}`)),
    ),
    ...section(
      'Killed only by unit tests',
      byUnitTests.map(({ mutant }) => placeLine(mutant, excerpt(mutant.replacement))),
    ),
    ...section('Survivors', survivors.filter((one) => !byUnitTests.includes(one)).flatMap(survivorLines)),
    `${storm.length} seeds leave ${unreached.length} of ${branches.length} branches unreached: ${percent(unreached.length / Math.max(1, branches.length))}.`,
    ...(outcomes.length === 0 ? ['There is no mutant that compiles.'] : scores),
    ...(stories.length === 0 ? [] : storyLines(stories)),
  ].join('\n');
}
