/** Reports a storm at the terminal: a few lines for each group of failures, the coverage, and what is missing in it. */
import { Chalk, type ChalkInstance } from 'chalk';
import { sampledRunText, type StormCrossCheck, stormCrossCheckLines } from './cross-check.js';
import { causeLines, isOpen, type ListedGroup, listedGroups, printedCommand, groupScenarios } from './failure-groups.js';
import { storedOriginText } from './origin.js';
import type { StormReporter } from './reporter.js';
import {
  examinationText,
  failingGapsOf,
  failsCoverage,
  faultsText,
  lacksFaultEffects,
  needsFaultEffects,
  newFailuresOf,
  type SpecFigures,
  type StepFigures,
  type StormChecks,
  type StormReport,
  type Untried,
  whyUndecided,
} from './storm-report.js';
import { stormInvariantsText, stormStepsText } from './storm-checks.js';
import { joinedCaveats } from './caveat-lines.js';
import type { TerminalOptions } from './terminal.js';
import { counted, folded, grouped, printable } from './text.js';

const LABEL_WIDTH = 15;
/** The JSON document has all of them. */
const GROUPS_MAX = 20;
const SEEDS_MAX = 8;
/** Names shown of missing coverage that does not fail the storm. */
const NAMED_MAX = 8;
const STEPS_MAX = 3;
const SCENARIOS_MAX = 3;
const WIDTH = 120;
const MORE = ['more', '--verbose and --json have all figures'] as const;
const INTENDED_GAP = "if you meant this, edit the goal in scenarios/ or the fault, and run 'npm run generate -- coverage'";

export function stormTerminal({ colour, verbose = false }: TerminalOptions): StormReporter {
  const paint = new Chalk({ level: colour ? 1 : 0 });
  const label = (name: string, value: string): string => `  ${paint.dim(name.padEnd(LABEL_WIDTH))}${value}`;
  return {
    id: 'storm-terminal',
    report(storm) {
      const groups = listedGroups(storm);
      const open = groups.filter(isOpen);
      const lines = open.slice(0, GROUPS_MAX).flatMap((group, index) => [...groupLines(group, index + 1, open, paint.red.bold), '']);
      if (open.length > GROUPS_MAX) lines.push(`and ${counted(open.length - GROUPS_MAX, 'more group')} of failures`, '');
      lines.push(...groups.filter((group) => !isOpen(group)).flatMap(acceptedLines), ...howToAccept(open), ...runningLines(storm));
      const verdict = verdictText(storm, paint);
      lines.push(`${grouped(storm.passed)} of ${counted(storm.seeds, 'run')} passed, ${verdict}`);
      for (const [name, value] of verbose ? figures(storm, true) : [...briefFigures(storm), MORE]) lines.push(label(name, value));
      return `${lines.join('\n')}\n`;
    },
  };
}

function verdictText(storm: StormReport, paint: ChalkInstance): string {
  const failed = newFailuresOf(storm);
  const accepted = storm.failed === failed ? '' : `${grouped(storm.failed - failed)} accepted, `;
  const { undecided = 0 } = storm;
  const open = undecided === 0 ? '' : `, ${grouped(undecided)} undecided`;
  if (failed > undecided) return accepted + paint.red.bold(`${grouped(failed - undecided)} failed`) + open;
  if (storm.failedBeforeSeeds !== undefined) return accepted + paint.red.bold('but the run before the seeds failed');
  if (undecided > 0) return accepted + paint.yellow.bold(`${grouped(undecided)} undecided`);
  if (storm.unjudged !== undefined) return accepted + paint.yellow.bold('but the storm is undecided');
  if (whyUndecided(storm) !== undefined) return accepted + paint.yellow.bold('but the storm is incomplete');
  return accepted + paint.green.bold(accepted === '' ? 'none failed' : 'no other failed');
}

function groupLines(group: ListedGroup, nth: number, all: readonly ListedGroup[], loud: (text: string) => string): string[] {
  const { kind, message, count, seeds, smallest } = group;
  const named = seeds.slice(0, SEEDS_MAX).join(', ');
  const more = count > Math.min(SEEDS_MAX, seeds.length) ? `, and ${grouped(count - Math.min(SEEDS_MAX, seeds.length))} more` : '';
  const firstOfKind = all.findIndex((other) => other.kind === kind) + 1;
  return [
    `${nth}. ${loud(printable(message))}${firstOfKind === nth ? '' : ` (same symptom as ${firstOfKind})`}`,
    ...indented(causeLines(group)),
    seeds.length === 0
      ? `   ${groupScenarios(group)}, ${counted(count, 'guided run')}; the smallest has ${counted(smallest.events, 'event')}`
      : `   ${groupScenarios(group)}, ${counted(count, 'seed')}: ${named}${more}; smallest: ${smallest.seed} with ${counted(smallest.events, 'event')}`,
    `   ${printedCommand(group)}`,
  ];
}

const runningLines = ({ running }: StormReport): string[] =>
  running === undefined
    ? []
    : ['These seeds were still running, and have no result:', ...running.map(({ reproduce }) => `  ${reproduce}`), ''];

const indented = (lines: readonly string[]): string[] => lines.map((line) => `   ${printable(line)}`);

const acceptedLines = (group: ListedGroup): string[] => [`Known: ${printable(group.message)}`, ...indented(causeLines(group)), ''];

function howToAccept(open: readonly ListedGroup[]): string[] {
  const files = new Set(open.flatMap(({ causes, kind }) => (causes.some(({ id }) => id !== null) ? (kind.acceptedFile ?? []) : [])));
  if (files.size === 0) return [];
  return [`To accept a group as a known limit, add { "ID": "why" } to ${printable([...files].join(', '))}`, ''];
}

const SPEC_WIDTH = 24;

function specText(module: string, { statesVisited, statesReachable, transitionsVisited, transitionsReachable }: SpecFigures): string {
  const share = (part: number, whole: number): string => `${grouped(part)} of ${grouped(whole)} (${Math.floor((100 * part) / whole)} %)`;
  return `${module.padEnd(SPEC_WIDTH)}  states ${share(statesVisited, statesReachable)}, transitions ${share(transitionsVisited, transitionsReachable)}`;
}

function caveatsOf(storm: StormReport): readonly string[] {
  const undecided = whyUndecided(storm);
  return [
    ...(storm.failedBeforeSeeds ?? []).map(printable),
    ...(undecided === undefined ? [] : [printable(undecided)]),
    ...joinedCaveats(storm.caveats?.filter(({ text }) => undecided?.includes(text) !== true)).map(
      ({ text, runs }) => `in ${counted(runs, 'run')}: ${printable(text)}`,
    ),
    ...(lacksFaultEffects(storm)
      ? ['Whether each fault has an effect was not checked: the storm ended early, or a shard had too few seeds.']
      : []),
  ];
}

function scenariosText({ scenarios, chosenBySeed }: StormReport, verbose: boolean): string {
  const each = scenarios.map(({ id, seeds, failed }) => `${id} ${grouped(seeds)}${failed === 0 ? '' : ` (${grouped(failed)} failed)`}`);
  if (chosenBySeed !== true) return each.join(', ');
  const shown = verbose ? each : each.slice(0, SCENARIOS_MAX);
  return `chosen by the seeds: ${shown.join(', ')}${shown.length === each.length ? '' : `, and ${each.length - shown.length} more`}`;
}

function figures(storm: StormReport, verbose: boolean): (readonly [string, string])[] {
  const { shard, scenarios, faults, determinismChecks, coverage } = storm;
  const fired = faults.filter(({ seedsFired }) => seedsFired > 0).length;
  const goals = Object.keys(storm.sometimes);
  const examined = examinationText(storm);
  return [
    ['version', storedOriginText(storm.origin)],
    ['scenarios', scenariosText(storm, verbose)],
    [
      'seeds',
      `from ${storm.from}, ${faultsText(storm)}${storm.bug === null ? '' : `, bug ${storm.bug}`}${shard.of === 1 ? '' : `, shard ${shard.index} of ${shard.of}`}`,
    ],
    ...(storm.guidedRuns === undefined
      ? []
      : [['guided', `${counted(storm.guidedRuns, 'run')} branched from a rare step or goal of an earlier run`] as const]),
    ['took', tookText(storm)],
    ...(storm.machines === undefined
      ? []
      : [['machines', storm.machines.map(({ name, runs }) => `${printable(name)} ${grouped(runs)}`).join(', ')] as const]),
    ...(storm.stopped === null ? [] : [['stopped', `by ${STOPPED[storm.stopped]}; ${counted(storm.notRun, 'run')} not done`] as const]),
    ...caveatsOf(storm).flatMap((text) => folded(text, WIDTH).map((line, at) => [at === 0 ? 'caveat' : '', line] as const)),
    ...(examined === undefined ? [] : [['examined', examined] as const]),
    ...notCovered(
      'never seen',
      (storm.accepted?.unseen ?? []).map((id) => `accepted group ${printable(id)}`),
      true,
    ),
    ['faults', `${grouped(fired)} of ${grouped(faults.length)} generated faults fired`],
    ...notCovered('never fired', storm.inert, needsFaultEffects(coverage)),
    ...(storm.withoutEffect === null
      ? []
      : [
          [
            'without effect',
            storm.withoutEffect.length === 0 ? 'none: without each of the faults, some run changes' : storm.withoutEffect.join(', '),
          ] as const,
        ]),
    ...(storm.steps === undefined ? [] : stepLines(storm.steps)),
    ...(goals.length === 0
      ? []
      : [['reached', `${goals.length - storm.neverReached.length} of ${counted(goals.length, 'coverage goal')}`] as const]),
    // What none of several scenarios reaches is a gap of the project, so each goal is named.
    ...notCovered('never reached', storm.neverReached, coverage.decides || (scenarios.length > 1 && storm.chosenBySeed !== true)),
    ...(coverage.unexplained === undefined ? [] : failingGapsOf(storm)).map((gap, at) => [at === 0 ? 'not by chance' : '', gap] as const),
    ...(coverage.unexplained !== undefined && failsCoverage(storm) ? [['remedy', INTENDED_GAP] as const] : []),
    ...(storm.inert.length + storm.neverReached.length === 0 && !failsCoverage(storm) ? [] : [['rule', storm.coverage.rule] as const]),
    ...(storm.checks === undefined ? [] : checkLines(storm.checks, storm.tlc !== undefined)),
    ...(storm.tlc === undefined ? [] : tlcLines(storm.tlc)),
    ...(storm.untried === undefined ? [] : untriedLines(storm.untried)),
    ...(determinismChecks.checked === 0
      ? []
      : [
          [
            'checked',
            `${grouped(determinismChecks.checked - determinismChecks.differed)} of ${counted(determinismChecks.checked, 'repeated run')} equal`,
          ] as const,
        ]),
    ...Object.entries(storm.spec).map(([module, visited], at) => [at === 0 ? 'specs' : '', specText(module, visited)] as const),
  ];
}

/** Figures that a brief report leaves out. */
const DETAILS: ReadonlySet<string> = new Set([
  'seeds',
  'steps',
  'never hit',
  'never varied',
  'never met',
  'never used',
  'not tried',
  'never checked',
  'sample',
  'specs',
]);
/** With the verdict and the hint at the end, a clean storm has fourteen lines. */
const BRIEF_LINES_MAX = 12;
/** What stays when there are more lines, the most important first. */
const KEPT = [
  'stopped',
  'caveat',
  // Only a shard shows it.
  'seeds',
  'never seen',
  'examined',
  'version',
  'cross-check',
  'invariants',
  'spec steps',
  'never reached',
  'took',
  'faults',
  'scenarios',
  'reached',
  'checked',
];

/** One line for each figure. What fails the storm stays whole. */
export function briefFigures(storm: StormReport): (readonly [string, string])[] {
  const groups: { readonly name: string; readonly values: string[] }[] = [];
  for (const [name, value] of figures(storm, false)) {
    if (name === '') groups.at(-1)?.values.push(value);
    else groups.push({ name, values: [value] });
  }
  const fails = failsCoverage(storm);
  const isCause = (name: string): boolean => fails && /^(?:never (?:fired|reached)|without effect|not by chance|rule)$/.test(name);
  const rankOf = ({ name }: { readonly name: string }): number =>
    isCause(name) ? -1 : KEPT.includes(name) ? KEPT.indexOf(name) : KEPT.length;
  const shown = groups.filter(({ name }) => !DETAILS.has(name) || (name === 'seeds' && storm.shard.of > 1));
  const kept = new Set(shown.toSorted((a, b) => rankOf(a) - rankOf(b)).slice(0, BRIEF_LINES_MAX));
  return shown
    .filter((group) => kept.has(group))
    .flatMap(({ name, values }) => {
      if (isCause(name)) return values.map((value, at) => [at === 0 ? name : '', value] as const);
      return [[name, values.join(name === 'cross-check' ? '; ' : ' ')] as const];
    });
}

/** @param hasTlc its line then counts the steps */
function checkLines(checks: StormChecks, hasTlc: boolean): (readonly [string, string])[] {
  const unexercised = checks.invariants.filter(({ runsExercised }) => runsExercised === 0).map(({ id }) => id);
  const invariants = stormInvariantsText(checks);
  const steps = hasTlc ? undefined : stormStepsText(checks);
  return [
    ...(invariants === undefined ? [] : [['invariants', invariants] as const]),
    ...notCovered('never checked', unexercised, true),
    ...(steps === undefined ? [] : [['spec steps', steps] as const]),
  ];
}

const tlcLines = (tlc: StormCrossCheck): (readonly [string, string])[] => [
  ...stormCrossCheckLines(tlc).map((line, at) => [at === 0 ? 'cross-check' : '', line] as const),
  ...tlc.runs.map((run, at) => [at === 0 ? 'sample' : '', sampledRunText(run)] as const),
];

function untriedLines({ knobs, pairs, api }: Untried): (readonly [string, string])[] {
  const unmet = Object.entries(pairs).flatMap(([family, subsystems]) => subsystems.map((name) => `${family} faults on ${name}`));
  if (knobs.length + unmet.length + api.length === 0)
    return [['not tried', 'nothing of the knobs, subsystems and API that the scenarios declare']];
  return [...notCovered('never varied', knobs, false), ...notCovered('never met', unmet, false), ...notCovered('never used', api, false)];
}

/** All names when they fail the storm, because each needs a fix. Otherwise a few, because more seeds reach more. */
function notCovered(label: string, names: readonly string[], decides: boolean): (readonly [string, string])[] {
  if (names.length === 0) return [];
  const shown = decides ? names : names.slice(0, NAMED_MAX);
  const others = names.length - shown.length;
  const lines = folded(`${shown.join(', ')}${others === 0 ? '' : `, and ${others} more`}`, WIDTH);
  return lines.map((line, at) => [at === 0 ? label : '', line]);
}

function stepLines({ seen, crashed, paused, isolated, neverHit }: StepFigures): (readonly [string, string])[] {
  const others = neverHit.length - STEPS_MAX;
  const shown = [...neverHit.slice(0, STEPS_MAX).map(printable), ...(others > 0 ? [`and ${grouped(others)} more; --json lists all`] : [])];
  return [
    [
      'steps',
      `${grouped(seen)} seen on servers: ${grouped(crashed)} had a crash, ${grouped(paused)} a pause, ${grouped(isolated)} an isolation`,
    ],
    ...shown.map((line, at) => [at === 0 ? 'never hit' : '', line] as const),
  ];
}

const STOPPED: Readonly<Record<NonNullable<StormReport['stopped']>, string>> = {
  budget: 'its budget of wall time',
  'fail-fast': 'the first failure',
  interrupted: 'a signal',
  'queue-lost': 'the loss of its Redis connection',
};

function tookText({ wallMs, seedsPerSecond, tlc }: StormReport): string {
  const seconds = (ms: number): string => `${(ms / 1_000).toFixed(1)} s`;
  const rate = `${seedsPerSecond} ${seedsPerSecond === 1 ? 'seed' : 'seeds'} per second`;
  if (!tlc?.wallMs) return `${seconds(wallMs)}, ${rate}`;
  return `${seconds(wallMs + tlc.wallMs)}, including ${seconds(tlc.wallMs)} for TLC${tlc.followed === undefined ? '' : "'s sample"}; ${rate}`;
}
