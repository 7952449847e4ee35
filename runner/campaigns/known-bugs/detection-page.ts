/** The page `docs/reports/detection.md`: how quickly storms find each known bug, and which checks fire for it. */
import { counted } from '../../../reports/text.js';
import { agreement, caughtBy, type Detection } from './detection.js';

export interface DetectionSetting {
  /** The scenarios of the bugs that did not run in all of them. */
  readonly narrowed?: ReadonlyMap<string, readonly string[]>;
  readonly scenarios: readonly string[];
  /** Set for default storms, whose seeds choose their scenario. */
  readonly mix?: readonly number[];
  readonly seeds: number;
  /** First seeds of the storms. */
  readonly bases: readonly (string | number)[];
  /** Ids of all invariants of the project. */
  readonly invariants: readonly string[];
  /** Bugs that were not tried because of an interruption. */
  readonly untried: readonly string[];
}

const quoted = (ids: readonly string[]): string => ids.map((id) => `\`${id}\``).join(', ');

function methodLines({ scenarios, mix, seeds, bases }: DetectionSetting): string[] {
  const from = `the first ${bases.length === 1 ? 'seed' : 'seeds'} ${bases.join(', ')}`;
  const rule = [
    'A run counts only if it fails by the check that the bug names, and the same seed passes without the bug. The other checks are switched off, so that',
    'none ends the run first. For a bug that names no check, any failure counts. When more than half of the storms have missed a bug, the others are not run.',
  ];
  if (mix === undefined) {
    return [
      `${counted(bases.length, 'storm')} with ${from} ${bases.length === 1 ? 'runs' : 'run'} against it. Each of at most ${counted(seeds, 'seed')} runs in ${counted(scenarios.length, 'scenario')}, in turns.`,
      '',
      ...rule,
      '',
      `Scenarios: ${scenarios.join(', ')}.`,
    ];
  }
  return [
    `the runs of \`storm --seeds ${seeds} --bug ID\` are searched for it, with ${from}. Each seed chooses one of ${counted(scenarios.length, 'scenario')}.`,
    'Scenarios and their shares are tuned only on seeds below 10,000,000. They are tuned for these bugs, so expect less for other bugs.',
    '',
    ...rule,
    '',
    'The search begins with the seeds of the scenarios that the bug names. So "seeds" is the place in the storm of the run that found it, which need not be the',
    'first such run, and "runs" is how many were tried.',
  ];
}

function stormLines(rows: readonly Detection[], { bases }: DetectionSetting): string[] {
  return bases.map((base, storm) => {
    const tried = rows.filter(({ seeds }) => storm < seeds.length);
    const missed = tried.filter(({ seeds }) => seeds[storm] === null).map(({ id }) => id);
    const misses = missed.length === 0 ? '' : `, and misses ${quoted(missed)}`;
    return `- The storm from ${base} finds ${tried.length - missed.length} of ${tried.length}${misses}.`;
  });
}

function checkLines(rows: readonly Detection[], { invariants }: DetectionSetting): string[] {
  const named = rows.filter(({ violates }) => violates !== null);
  if (named.length === 0) return [];
  const silent = invariants.filter((id) => !rows.some(({ checks }) => checks.includes(id)));
  return [
    '## Which checks fire',
    '',
    'Each run that found a bug is repeated with all checks, and goes on after violations, but a table stops at its first row that fires. Other runs of',
    'the bug may violate more. A name that begins with a capital letter is a spec from which the run diverges.',
    '',
    '| bug | its check | other checks |',
    '| --- | --- | --- |',
    ...named.map(
      ({ id, violates, checks }) => `| \`${id}\` | ${violates} | ${checks.filter((check) => check !== violates).join(', ') || '-'} |`,
    ),
    '',
    ...(silent.length === 0
      ? []
      : [`Of ${counted(invariants.length, 'invariant')}, ${silent.length} fired in none of these runs: ${silent.join(', ')}.`, '']),
  ];
}

/** The page. */
export function detectionPage(rows: readonly Detection[], setting: DetectionSetting): string {
  const { seeds, narrowed, untried } = setting;
  const found = rows.filter((row) => row.found);
  const missed = rows.filter((row) => !row.found);
  return [
    '# What the simulator finds',
    '',
    'Written by `npm run generate -- bugs`; do not edit. Each of [the known bugs](../../scenarios/bugs) is put into the runtime, and',
    ...methodLines(setting),
    '',
    '## Results',
    '',
    ...stormLines(rows, setting),
    '',
    `${found.length} of ${rows.length} bugs are found by at least half of the storms. Seconds are the wall time of the median search on one thread of the machine that wrote this page.`,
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
    ...checkLines(rows, setting),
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
