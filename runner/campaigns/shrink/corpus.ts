/** Shrinks the first failure of each known bug, and writes `docs/reports/shrink.md`. */
import { counted, grouped } from '../../../reports/text.js';
import type { Seed } from '../../../src/core/run.js';
import { baseOf, hunt } from '../known-bugs/hunt.js';
import { CasePool } from '../../runs/case-pool.js';
import { find } from '../../cases/catalogue.js';
import { draw } from '../../cases/draw.js';
import { median } from '../median.js';
import { WatchedPool } from '../../runs/watched-pool.js';
import { NECESSITY_SEEDS, necessities } from './necessity.js';
import { shrink } from './shrink.js';
import type { KnownBug } from '../../../src/core/known-bug.js';
import type { Catalogue } from '../../../src/core/catalogue.js';
import type { Sizes } from './shrinking.js';

/** The largest medians over all bugs that `npm run shrink:check` accepts. */
export const OPERATIONS_GOAL = 12;
export const FAULTS_GOAL = 2;

/** The default of `kelpie-dst shrink`. */
const RUNS_MAX = 1_500;

export interface CorpusOptions {
  readonly catalogue: Catalogue;
  /** The module that exports it. */
  readonly catalogueUrl: URL;
  /** Seeds of the storm that looks for a failure. Each is run in every scenario. */
  readonly seeds: number;
  readonly from: Seed;
  readonly workers: number;
  readonly signal: AbortSignal;
}

export interface ShrunkBug {
  readonly id: string;
  /** Undefined when no run of the storm failed. */
  readonly found?: ShrunkFinding;
}

interface ShrunkFinding {
  readonly scenario: string;
  readonly seed: Seed;
  /** The violated invariant, or the verdict when no invariant was violated. */
  readonly breaks: string;
  readonly from: Sizes;
  readonly to: Sizes;
  readonly runs: number;
  /** Wall time of shrinking. */
  readonly seconds: number;
  readonly minimal: boolean;
  /** Parts of the small case without which it still fails, with its own seed or with another one. */
  readonly spare: readonly string[];
}

/** Finds and shrinks a failure for one bug after the other. When aborted, it resolves to the rows so far. */
export async function shrinkCorpus(
  bugs: readonly KnownBug[],
  options: CorpusOptions,
  onRow: (row: ShrunkBug) => void,
): Promise<readonly ShrunkBug[]> {
  const { workers, signal } = options;
  const pool = new WatchedPool({ workers, signal });
  const cases = new CasePool({ workers, signal, pool, catalogueUrl: options.catalogueUrl });
  const rows: ShrunkBug[] = [];
  try {
    for (const { id } of bugs) {
      const [storm] = await hunt(id, { ...options, scenarios: options.catalogue.scenarios.map((one) => one.id), storms: 1, pool });
      const row: ShrunkBug = storm?.found === undefined ? { id } : { id, found: await shrunkFinding(id, storm.found, options, cases) };
      rows.push(row);
      onRow(row);
    }
  } catch (error) {
    if (!signal.aborted) throw error;
  } finally {
    await pool.end();
  }
  return rows;
}

async function shrunkFinding(
  bug: string,
  { scenario: scenarioId, seed }: { readonly scenario: string; readonly seed: Seed },
  { catalogue, signal }: CorpusOptions,
  pool: CasePool,
): Promise<ShrunkFinding> {
  const scenario = find('scenario', catalogue.scenarios, scenarioId);
  const { faults } = catalogue;
  const run = draw(seed, scenario, { faults, bug });
  const begunMs = performance.now();
  const bounds = { runs: RUNS_MAX };
  const {
    case: small,
    verdict,
    from,
    to,
    runs,
    cutShort,
  } = await shrink(run, await pool.judge(run), { pool, scenario, faults, bounds, signal });
  const seconds = (performance.now() - begunMs) / 1_000;
  const [, ...parts] = await necessities(small, verdict, pool, scenario);
  return {
    scenario: scenarioId,
    seed,
    breaks: verdict.invariant ?? verdict.verdict,
    from,
    to,
    runs,
    seconds,
    minimal: cutShort === undefined,
    spare: parts.filter(({ failing, failsAlike }) => failsAlike || (failing ?? 0) > 0).map(({ what }) => what),
  };
}

/** Medians over the bugs that were found. */
export function mediansOf(rows: readonly ShrunkBug[]): {
  readonly operations: number;
  readonly faults: number;
  readonly runs: number;
  readonly seconds: number;
} {
  const found = rows.flatMap((row) => row.found ?? []);
  return {
    operations: median(found.map(({ to }) => to.operations)),
    faults: median(found.map(({ to }) => to.faults)),
    runs: median(found.map(({ runs }) => runs)),
    seconds: median(found.map(({ seconds }) => seconds)),
  };
}

const HEADINGS = [
  'bug',
  'first failure',
  'breaks',
  'operations',
  'faults',
  'nodes',
  'clients',
  'chaos, s',
  'runs',
  'seconds',
  'not needed',
];

/** The page. */
export function corpusPage(
  rows: readonly ShrunkBug[],
  {
    from,
    seeds,
    scenarios,
    untried,
  }: { readonly from: Seed; readonly seeds: number; readonly scenarios: number; readonly untried: readonly string[] },
): string {
  const found = rows.flatMap(({ id, found: finding }) => (finding === undefined ? [] : [{ id, ...finding }]));
  const missed = rows.filter((row) => row.found === undefined).map(({ id }) => `\`${id}\``);
  const { operations, faults, runs, seconds } = mediansOf(rows);
  const change = (before: number, after: number): string => `${before} → ${after}`;
  return [
    '# How small failures become',
    '',
    'Written by `npm run shrink:check`; do not edit. Each of [the known bugs](../../scenarios/bugs) is put into the runtime. Default seeds',
    `from ${baseOf(from, 0)} run in ${counted(scenarios, 'scenario')}, in turns, until a run fails that passes without the bug, or ${counted(seeds, 'seed')} have passed.`,
    `\`shrink\` then reduces that first failure with at most ${grouped(RUNS_MAX)} runs. A part of the small case is not needed when the case still fails`,
    `without it, with its own seed or with one of ${NECESSITY_SEEDS} others. Seconds are the wall time of shrinking on the machine that wrote this page.`,
    '',
    `${found.length} of ${counted(rows.length, 'bug')} were found. Their failures shrink to a median of **${counted(operations, 'operation')} and ${counted(faults, 'fault')}**, in`,
    `${counted(runs, 'run')} and ${seconds.toFixed(1)} s.`,
    ...(missed.length === 0
      ? []
      : [
          '',
          `No failure within these seeds: ${missed.join(', ')}. [The page of more storms](detection.md) shows how many seeds these bugs need.`,
        ]),
    ...(untried.length === 0 ? [] : ['', `Not tried because of an interruption: ${untried.map((id) => `\`${id}\``).join(', ')}.`]),
    '',
    `| ${HEADINGS.join(' | ')} |`,
    `| --- | --- | --- |${' ---: |'.repeat(7)} --- |`,
    ...found.map(
      ({ id, scenario, seed, breaks, from: before, to, runs: tried, seconds: took, minimal, spare }) =>
        `| ${[
          `\`${id}\``,
          `${scenario} ${seed}`,
          breaks,
          change(before.operations, to.operations),
          change(before.faults, to.faults),
          change(before.nodes, to.nodes),
          change(before.clients, to.clients),
          change(Math.ceil(before.chaosMicros / 1_000_000), to.chaosMicros / 1_000_000),
          minimal ? tried : `${tried} (bound)`,
          took.toFixed(1),
          spare.length === 0 ? '-' : spare.map((what) => what.replaceAll('|', '\\|')).join('; '),
        ].join(' | ')} |`,
    ),
    '',
  ].join('\n');
}
