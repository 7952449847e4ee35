/** Summarises the storms against each known bug, and prints that at the terminal. */
import type { Verdict } from '../../../src/core/run.js';
import { median } from '../median.js';
import type { CheckRow } from '../../tla/model-checkers/check-all.js';
import type { BugStorm, Finding } from './known-bug.js';
import type { Bug } from '../../../src/core/known-bug.js';

/** One row for each bug, as `bugs --json` prints it. */
export interface Detection {
  readonly id: string;
  readonly summary: string;
  /** The check that must catch it; null when any failure counts. */
  readonly violates: string | null;
  /** Whether at least half of the storms found it. */
  readonly found: boolean;
  /** Median number of seeds up to the one that found it; null when it was not found. */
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
  /** All invariants and specs that fired in the runs that found it, sorted. */
  readonly checks: readonly string[];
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

export function detectionOf(bug: Bug, storms: readonly BugStorm[], check: CheckRow | undefined): Detection {
  const findings = storms.map(({ found }) => found).filter((found) => found !== undefined);
  const seedsMedian = median(storms.map(({ found, seeds }) => (found === undefined ? Number.POSITIVE_INFINITY : seeds)));
  const runsMedian = median(storms.map(({ found, runs }) => (found === undefined ? Number.POSITIVE_INFINITY : runs)));
  const found = Number.isFinite(seedsMedian);
  const caught = mostFrequent(findings, ({ verdict, invariant }) => `${invariant ?? ''} ${verdict}`)[0];
  return {
    id: bug.id,
    summary: bug.summary,
    violates: bug.violates ?? null,
    found,
    seedsMedian: found ? seedsMedian : null,
    runsMedian: found ? runsMedian : null,
    seeds: storms.map((one) => (one.found === undefined ? null : one.seeds)),
    seconds: Math.round(median(storms.map(({ seconds }) => seconds)) * 10) / 10,
    invariant: caught?.invariant ?? null,
    verdict: caught?.verdict ?? null,
    checks: [...new Set(findings.flatMap(({ checks }) => checks))].sort(),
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
export const caughtBy = ({ invariant, verdict }: Detection): string => invariant ?? verdict ?? '';
export const agreement = ({ agrees }: Detection): string => (agrees === null ? '-' : agrees ? 'yes' : 'NO');

const HEADINGS = ['', 'bug', 'seeds', 'runs', 'seeds of each storm', 'seconds', 'found by', 'in scenario', 'spec', 'agrees'];
const WIDTHS = [2, -30, 5, 5, -20, 7, -40, -22, -52, 0];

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
