/** Summarises the storms against each known bug, for the terminal and for `docs/reports/detection.md`. */
import { counted } from '../../../reports/text.js';
import type { Verdict } from '../../../src/core/run.js';
import { median } from '../median.js';
import type { CheckRow } from '../../spec-checking/model-checkers/check-all.js';
import type { BugStorm, Finding } from './known-bug.js';
import type { KnownBug } from '../../../src/core/known-bug.js';

/** One row for each bug, as `bugs --json` prints it. */
export interface Detection {
  readonly id: string;
  readonly summary: string;
  /** Whether more than half of the storms found it. */
  readonly found: boolean;
  /** Median number of seeds, each run in every scenario; null when it was not found. */
  readonly seedsMedian: number | null;
  /** Median number of runs. */
  readonly runsMedian: number | null;
  /** Seeds that each storm needed, sorted by first seed; null when it did not find the bug. */
  readonly seeds: readonly (number | null)[];
  /** Median wall time of a storm. */
  readonly seconds: number;
  /** The invariant that found it most often; null when another verdict did. */
  readonly invariant: string | null;
  /** The most frequent verdict of the runs that found it; null when none did. */
  readonly verdict: Verdict | null;
  /** Scenarios that found it, the most frequent first. */
  readonly scenarios: readonly string[];
  /** `Module/Config`; null when no spec has the bug. */
  readonly spec: string | null;
  /** The invariant of the spec that this configuration violates. */
  readonly specInvariant: string | null;
  /** Whether the model checker finds the bug in the spec; null when no spec has it. */
  readonly agrees: boolean | null;
  /** Runs that also fail without the bug, and do not count. */
  readonly alsoWithout: number;
}

export function detectionOf(bug: KnownBug, storms: readonly BugStorm[], check: CheckRow | undefined): Detection {
  const findings = storms.map(({ found }) => found).filter((found) => found !== undefined);
  const seedsMedian = median(storms.map(({ found, seeds }) => (found === undefined ? Number.POSITIVE_INFINITY : seeds)));
  const runsMedian = median(storms.map(({ found, runs }) => (found === undefined ? Number.POSITIVE_INFINITY : runs)));
  const found = Number.isFinite(seedsMedian);
  const caught = mostFrequent(findings, ({ verdict, invariant }) => `${invariant ?? ''} ${verdict}`)[0];
  return {
    id: bug.id,
    summary: bug.summary,
    found,
    seedsMedian: found ? seedsMedian : null,
    runsMedian: found ? runsMedian : null,
    seeds: storms.map((one) => (one.found === undefined ? null : one.seeds)),
    seconds: Math.round(median(storms.map(({ seconds }) => seconds)) * 10) / 10,
    invariant: caught?.invariant ?? null,
    verdict: caught?.verdict ?? null,
    scenarios: mostFrequent(findings, ({ scenario }) => scenario).map(({ scenario }) => scenario),
    spec: bug.spec === undefined ? null : `${bug.spec.module}/${bug.spec.config}`,
    specInvariant: check?.expectedInvariant ?? null,
    agrees: check?.ok ?? null,
    alsoWithout: storms.reduce((sum, { alsoWithout }) => sum + alsoWithout.length, 0),
  };
}

/** One finding of each kind, the most frequent kind first. */
function mostFrequent(findings: readonly Finding[], kindOf: (finding: Finding) => string): Finding[] {
  const kinds = new Map<string, { readonly first: Finding; times: number }>();
  for (const finding of findings) {
    const kind = kinds.get(kindOf(finding)) ?? { first: finding, times: 0 };
    kind.times++;
    kinds.set(kindOf(finding), kind);
  }
  return [...kinds.values()].sort((a, b) => b.times - a.times).map(({ first }) => first);
}

/** The invariant, or the verdict when no invariant was violated. */
const caughtBy = ({ invariant, verdict }: Detection): string => invariant ?? verdict ?? '';
const agreement = ({ agrees }: Detection): string => (agrees === null ? '-' : agrees ? 'yes' : 'NO');

const HEADINGS = ['', 'bug', 'seeds', 'runs', 'seeds of each storm', 'seconds', 'found by', 'in scenario', 'spec', 'agrees'];
const WIDTHS = [2, -30, 5, 5, -20, 7, -28, -22, -52, 0];

/** Aligns text to the left and numbers to the right. */
function line(cells: readonly string[]): string {
  const padded = cells.map((cell, at) => {
    const width = WIDTHS[at] ?? 0;
    return width < 0 ? cell.padEnd(-width) : cell.padStart(width);
  });
  return `${padded.join(' ').trimEnd()}\n`;
}

export const detectionHeading = (): string => line(HEADINGS);

export const detectionLine = (row: Detection): string =>
  line([
    row.found ? '✓' : '✗',
    row.id,
    row.seedsMedian === null ? '-' : String(row.seedsMedian),
    row.runsMedian === null ? '-' : String(row.runsMedian),
    row.seeds.map((seeds) => seeds ?? '-').join(' '),
    row.seconds.toFixed(1),
    caughtBy(row),
    row.scenarios[0] ?? '',
    row.spec ?? '-',
    agreement(row),
  ]);

export interface DetectionSetting {
  /** The scenarios of the bugs that did not run in all of them. */
  readonly narrowed?: ReadonlyMap<string, readonly string[]>;
  readonly scenarios: readonly string[];
  readonly storms: number;
  readonly seeds: number;
  /** First seeds of the storms. */
  readonly bases: readonly (string | number)[];
  /** Bugs that were not tried because of an interruption. */
  readonly untried: readonly string[];
}

const quoted = (ids: readonly string[]): string => ids.map((id) => `\`${id}\``).join(', ');

/** The page. */
export function detectionPage(
  rows: readonly Detection[],
  { scenarios, storms, seeds, bases, narrowed, untried }: DetectionSetting,
): string {
  const found = rows.filter((row) => row.found);
  const missed = rows.filter((row) => !row.found);
  return [
    '# What the simulator finds',
    '',
    'Written by `npm run bugs:check`; do not edit. Each of [the known bugs](../../scenarios/bugs) is put into the runtime, and',
    `${counted(storms, 'storm')} of default seeds ${storms === 1 ? 'runs' : 'run'} against it, with the first ${storms === 1 ? 'seed' : 'seeds'} ${bases.join(', ')}. Each seed runs in ${counted(scenarios.length, 'scenario')}, in turns,`,
    `until a run fails or ${counted(seeds, 'seed')} have passed. A failing run counts only when the same seed passes without the bug. When more than`,
    'half of the storms have missed a bug, the others are not run.',
    '',
    `Scenarios: ${scenarios.join(', ')}.`,
    '',
    `${found.length} of ${rows.length} bugs are found. Seconds are the wall time of the median storm on one thread of the machine that wrote this page.`,
    '`agrees` says whether the model checker finds the same bug in the spec, as a violation of the named invariant.',
    ...(missed.length === 0 ? [] : ['', `Not found: ${quoted(missed.map(({ id }) => id))}.`]),
    ...(untried.length === 0 ? [] : ['', `Not tried because of an interruption: ${quoted(untried)}.`]),
    '',
    '| bug | defect | median seeds | median runs | seeds of each storm | seconds | found by | in scenario | spec and configuration | agrees |',
    '| --- | --- | ---: | ---: | --- | ---: | --- | --- | --- | --- |',
    ...rows.map((row) =>
      [
        '',
        `\`${row.id}\``,
        row.summary,
        row.seedsMedian ?? 'not found',
        row.runsMedian ?? '',
        row.seeds.map((needed) => needed ?? `> ${seeds}`).join(', '),
        row.seconds.toFixed(1),
        caughtBy(row),
        row.scenarios.join(', '),
        row.spec === null ? '-' : `${row.spec}${row.specInvariant === null ? '' : ` (${row.specInvariant})`}`,
        agreement(row),
        '',
      ]
        .join(' | ')
        .trim(),
    ),
    '',
    ...narrowedLines([...(narrowed ?? [])]),
  ].join('\n');
}

function narrowedLines(narrowed: readonly (readonly [bug: string, scenarios: readonly string[]])[]): string[] {
  if (narrowed.length === 0) return [];
  return [
    'These bugs ran only in the scenarios about their part. A storm of all scenarios takes more runs for them, and at most as many seeds.',
    '',
    ...narrowed.map(([bug, scenarios]) => `- \`${bug}\`: ${scenarios.join(', ')}`),
    '',
  ];
}

/** Reads from such a page the median numbers of seeds and of runs for each bug that was found. */
export function mediansOf(page: string): ReadonlyMap<string, { readonly seeds: number; readonly runs: number }> {
  const rows = page.matchAll(/^\| `([a-z0-9-]+)` \|[^|\n]*\| (\d+) \| (\d+) \|/gm);
  return new Map([...rows].map(([, id = '', seeds, runs]) => [id, { seeds: Number(seeds), runs: Number(runs) }]));
}
