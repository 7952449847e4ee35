/**
 * Reports a run at the terminal. A failure comes first, in a few lines that need no knowledge of the system. With `verbose` the case that was
 * drawn, the statistics and all events that led there follow.
 */
import { Chalk, type ChalkInstance } from 'chalk';
import type { Case, FaultDraw, Run, SpecReport } from '../src/core/run.js';
import type { TraceEvent } from '../src/core/trace.js';
import { isOfSimulation } from '../src/core/scenario-mode.js';
import { callsText } from './calls.js';
import { joinedCaveats } from './caveat-lines.js';
import { crossCheckLines } from './cross-check.js';
import { eventLog } from './event-log.js';
import { explain } from './explain.js';
import { faultsSentence, turningSentence } from './explanation-text.js';
import { type Origin, originText } from './origin.js';
import { resultsOf } from './overview/checks.js';
import type { CheckedInvariant } from './overview/overview.js';
import { having } from './overview/sentences.js';
import { overviewLines } from './overview/overview-text.js';
import { addedLog, plainFailure, storyLog } from './plain-log.js';
import type { RunReporter, RunReportInput, SmallerReport, SpecState } from './reporter.js';
import { flagWords, shellCommand } from './shell-command.js';
import { keptParts } from './smaller-text.js';
import {
  clockTime,
  counted,
  describeFault,
  describeNetwork,
  describeStrategy,
  duration,
  folded,
  grouped,
  printable,
  timeOfDay,
} from './text.js';
import type { Story } from './story/story.js';
import type { Explanation, FaultImpact } from './explanation.js';
import { describeRollout, upgradeSentence, versionsSentence } from './versions-text.js';
import { verdictText } from './headline.js';

const LABEL_WIDTH = 11;
/** More counters would push the verdict off the screen. */
const COUNTERS_MAX = 40;
/** Frames of a stack that say nothing about the program. */
const OF_THE_SIMULATOR = /^\s*at .*(?:\(node:|[\\/]src[\\/](?:sim|simulation-api)[\\/])/;
const FRAME = /^ +at /;
/** What had not converged at the end, beside the first that the summary names. */
const PENDING_MAX = 6;

const DETAILS_HEADING = '--- Details: the settings of the simulator, its counters and its raw events. Few failures need them. ---';

export interface TerminalOptions {
  readonly colour: boolean;
  /** Prints everything that is known. */
  readonly verbose?: boolean;
  /** Stands beside the seed. */
  readonly origin?: Origin;
}

export function terminal({ colour, verbose = false, origin }: TerminalOptions): RunReporter {
  const paint = new Chalk({ level: colour ? 1 : 0 });
  return {
    id: 'terminal',
    opening: (run) => joined(openingLines(run, paint, origin).slice(0, verbose ? undefined : 1)),
    head: (run) => joined(headLines(run, paint, verbose)),
    upToStory: (run, trace, story) => joined([...headLines(run, paint, verbose), ...knownLines(run, trace, story, paint, verbose)]),
    report: (input) => joined(input.run.verdict === 'pass' ? passLines(input, paint, verbose) : failureLines(input, paint, verbose)),
  };
}

/**
 * The report that a storm saves. What explains the failure comes first, and all else that is known under a heading of its own.
 * @param shrinking what shrinking has found, if anything
 */
export function fileReport(input: RunReportInput, shrinking: string, origin?: Origin): string {
  const { run, trace, specState, explanation = explain(run, trace) } = input;
  const paint = new Chalk({ level: 0 });
  const hasFailed = run.verdict !== 'pass';
  const summary = hasFailed ? summaryLines({ ...input, explanation }, paint, true) : [verdictLine(run, paint)];
  const details = [
    '',
    DETAILS_HEADING,
    '',
    ...openingLines(run.case, paint, origin, []),
    ...statistics(input, paint),
    ...(hasFailed ? detailLines(run, trace, explanation, specState) : []),
  ];
  return `${joined([...summary, ...closingLines(input, paint, true)]).trimStart()}${shrinking}${joined(details)}`;
}

const joined = (lines: readonly string[]): string => `${lines.join('\n')}\n`;

function openingLines(run: Case, paint: ChalkInstance, origin?: Origin, none = ['none']): string[] {
  const { network, workload } = run;
  const label = labels(paint);
  const drawn = described(run.faults).map((line, at) => (run.faults[at]?.dormant === undefined ? line : `${line}  (dormant)`));
  // A simulation that lists its faults has this profile too, so the name would mislead.
  const isListed = isOfSimulation(run) && run.profile === 'swarm';
  const knobs = Object.entries(run.knobs).map(([name, value]) => `${name}=${value}`);
  const buggifyPoints = Object.entries(run.choices ?? {}).map(([point, oneIn]) => `${point} 1 in ${oneIn}`);
  const version = origin === undefined ? '' : `  ${paint.dim(`(${originText(origin)})`)}`;
  return [
    `${paint.bold(`seed ${run.seed}`)}  scenario ${run.scenario}${isListed ? '' : `  profile ${run.profile}`}${run.bug === undefined ? '' : `  bug ${run.bug}`}${version}`,
    // A simulation starts its own hosts, so its case does not know them.
    ...(isOfSimulation(run)
      ? []
      : [
          label(
            'world',
            `${counted(workload.nodes, 'server')}, ${counted(workload.clients, 'client')}, ${counted(workload.operations.length, 'operation')}`,
          ),
        ]),
    label('chaos', `${duration(run.chaosMicros)} of simulated time, in steps of ${duration(run.quantumMicros)}`),
    ...(run.rounds ? [label('rounds', `${run.rounds}, each with such a chaos phase, healing and verification`)] : []),
    ...(run.quietMicros ? [label('quiet', `at least ${duration(run.quietMicros)} after healing`)] : []),
    ...(run.clockReadMicros ? [label('clocks', `each read takes ${duration(run.clockReadMicros)}`)] : []),
    ...(run.fastMachines ? [label('machines', 'fast disks and threads')] : []),
    ...(run.timeOfDayMicros ? [label('start', timeOfDay(run.timeOfDayMicros))] : []),
    ...(run.rollout ? [label('rollout', describeRollout(run.rollout))] : []),
    label('schedule', describeStrategy(run.strategy)),
    label('network', describeNetwork(network)),
    ...many(label, 'faults', drawn.length === 0 ? ['none generated'] : drawn),
    ...many(label, 'knobs', knobs.length === 0 ? none : wrapped(knobs)),
    ...many(label, 'buggify', buggifyPoints.length === 0 ? none : wrapped(buggifyPoints)),
    label(
      'limits',
      `${grouped(run.limits.events)} events, ${duration(run.limits.simMicros)} of simulated time, queue of ${grouped(run.limits.queueLength)}`,
    ),
  ];
}

/** One line for each fault, in aligned columns. */
function described(faults: readonly FaultDraw[]): string[] {
  const width = Math.max(0, ...faults.map(({ label }) => label.length));
  return faults.map((fault) => `${fault.label.padEnd(width)}  ${describeFault(fault)}`);
}

function passLines(input: RunReportInput, paint: ChalkInstance, verbose: boolean): string[] {
  return [
    '',
    verdictLine(input.run, paint),
    ...caveatLines(input.run, labels(paint)),
    ...versionLines(input.run, labels(paint)),
    ...(verbose ? statistics(input, paint) : briefStatistics(input, labels(paint))),
    ...(input.overview === undefined ? [] : overviewLines(input.overview, paint, verbose)),
    ...closingLines(input, paint, verbose),
  ];
}

function failureLines(input: RunReportInput, paint: ChalkInstance, verbose: boolean): string[] {
  const { run, trace, specState, explanation = explain(run, trace) } = input.smaller ?? input;
  return [
    ...summaryLines({ ...input, explanation }, paint, verbose),
    ...(verbose
      ? [
          ...statistics(input, paint),
          ...(input.smaller ? ['', 'Details of the smaller run:'] : []),
          ...detailLines(run, trace, explanation, specState),
        ]
      : [...checkedLines(input, labels(paint)), '  --verbose also prints the case, the statistics and more events']),
    ...closingLines(input, paint, verbose),
  ];
}

const closingLines = (input: RunReportInput, paint: ChalkInstance, verbose: boolean): string[] => [
  ...tlcLines(input, paint),
  ...faultEffectLines(input),
  ...endLines(input, verbose),
];

function versionLines(run: Run, label: Label, explanation?: Explanation): string[] {
  const sentences = { versions: versionsSentence(run), upgrade: explanation && upgradeSentence(explanation) };
  return Object.entries(sentences).flatMap(([name, text]) => (text === undefined ? [] : many(label, name, folded(text, WRAP_WIDTH))));
}

function headLines(run: Run, paint: ChalkInstance, verbose: boolean): string[] {
  const [summary = '', ...details] = plainFailure(run);
  return ['', paint.red.bold(summary), ...details, ...reasonLines(run, verbose)];
}

/** The rest of the failure's message, and its stack. */
const reasonLines = (run: Run, verbose: boolean): string[] =>
  (run.reason ?? '')
    .split('\n')
    .slice(1)
    .filter((line) => run.assertion === undefined || FRAME.test(line))
    .filter((line) => verbose || !OF_THE_SIMULATOR.test(line))
    .map(printable);

/** What needs no rerun, up to the end of the story. */
function knownLines(run: Run, trace: readonly TraceEvent[], story: Story | undefined, paint: ChalkInstance, verbose: boolean): string[] {
  const label = labels(paint);
  const others = [...new Set(run.violations.map(({ invariant }) => invariant))].slice(1);
  return [
    ...many(label, 'also', folded(others.join(', '), WRAP_WIDTH).filter(Boolean)),
    ...many(label, 'waiting', (story === undefined ? (run.waiting ?? []) : []).map(printable)),
    ...many(label, 'missing', run.pending.slice(1, PENDING_MAX).map(printable)),
    ...callsText(run, trace),
    ...storyLog(story, trace, verbose),
  ];
}

/** First the failure in one sentence, then the few events that explain it. */
function summaryLines(input: RunReportInput & { readonly explanation: Explanation }, paint: ChalkInstance, verbose: boolean): string[] {
  const { explanation, earlyStory, smaller } = input;
  const { run, trace } = smaller ?? input;
  const label = labels(paint);
  const faults = faultsSentence(explanation);
  const turning = turningSentence(explanation, trace);
  const findings = [
    ...(turning === undefined ? [] : many(label, 'when', folded(turning, WRAP_WIDTH))),
    ...(faults === undefined ? [] : many(label, 'faults', folded(faults, WRAP_WIDTH))),
    ...versionLines(run, label, explanation),
  ];
  const known = knownLines(run, trace, earlyStory ?? explanation.story, paint, verbose);
  return [
    ...headLines(input.run, paint, verbose),
    ...(smaller === undefined ? [] : smallerLines(smaller, input.run, paint, verbose)),
    ...(earlyStory === undefined
      ? [...findings, ...known]
      : [...known, ...(findings.length === 0 ? [] : ['', ...findings]), ...addedLog(explanation.story, earlyStory, trace, verbose)]),
    ...(explanation.outOfBudget === undefined ? [] : ['', explanation.outOfBudget]),
    '',
    `${verdictLine(input.run, paint)}, ${clockTime(input.run.simMicros)} s simulated${smaller === undefined ? '' : " in the seed's run"}`,
    ...caveatLines(input.run, label),
  ];
}

/** With what its failure says, where that differs from the seed's. */
function smallerLines({ run, from, to }: SmallerReport, ofSeed: Run, paint: ChalkInstance, verbose: boolean): string[] {
  const failureOf = (one: Run): string[] => [...plainFailure(one), ...reasonLines(one, verbose)];
  const [summary = '', ...details] = failureOf(run);
  const [printedSummary, ...printedDetails] = failureOf(ofSeed);
  return [
    '',
    paint.bold(`Below is a smaller run that fails in the same way: ${keptParts(from, to)}.`),
    ...(summary === printedSummary ? [] : [`  ${summary}`]),
    ...(details.join('\n') === printedDetails.join('\n') ? [] : details),
  ];
}

function tlcLines({ tlc, run }: RunReportInput, paint: ChalkInstance): string[] {
  if (tlc === undefined) return [];
  const [summary = '', ...objections] = crossCheckLines(tlc, run.violations[0]?.seen);
  return ['', paint.bold(summary), ...objections.flatMap((text) => folded(text, WRAP_WIDTH).map((line) => `  ${line}`))];
}

const caveatLines = ({ caveats }: Run, label: Label): string[] =>
  joinedCaveats(caveats).flatMap(({ text }) => many(label, 'caveat', folded(printable(text), WRAP_WIDTH)));

const checkedLines = ({ determinismCheck }: RunReportInput, label: Label): string[] =>
  determinismCheck === undefined ? [] : [label('checked', `the same hash in ${determinismCheck}`)];

const ranLines = ({ run, wallMs }: RunReportInput, label: Label): string[] => [
  label('ran', `${clockTime(run.simMicros)} s simulated, ${Math.round(wallMs)} ms of wall time`),
  ...(run.traceHash === '' ? [] : [label('trace', `hash ${run.traceHash} over ${grouped(run.traceEvents)} events`)]),
];

function briefStatistics(input: RunReportInput, label: Label): string[] {
  const { faults, sometimes } = input.run;
  const goals = Object.values(sometimes);
  const reached =
    goals.length === 0 ? '' : `; ${goals.filter((count) => count > 0).length} of ${counted(goals.length, 'coverage goal')} reached`;
  return [
    ...ranLines(input, label),
    ...checkedLines(input, label),
    label(
      'faults',
      `${faults.length === 0 ? 'none' : `${faults.filter(({ fired }) => fired > 0).length} of ${faults.length} fired`}${reached}; --verbose prints more`,
    ),
  ];
}

function statistics(input: RunReportInput, paint: ChalkInstance): string[] {
  const { run } = input;
  const label = labels(paint);
  const fired = run.faults.filter((fault) => fault.fired > 0).map((fault) => `${fault.id} ${grouped(fault.fired)}`);
  const notFired = run.faults.filter((fault) => fault.fired === 0).map((fault) => fault.id);
  const goals = Object.entries(run.sometimes);
  const reached = goals.filter(([, count]) => count > 0).map(([name, count]) => `${name} ${grouped(count)}`);
  const counters = Object.entries(run.counts).map(([name, count]) => `${name} ${grouped(count)}`);
  return [
    ...ranLines(input, label),
    label('scheduled', `${grouped(run.events)} callbacks`),
    ...checkedLines(input, label),
    ...many(label, 'fired', wrapped(fired)),
    ...many(label, 'not fired', wrapped(notFired)),
    ...(goals.length === 0
      ? []
      : many(label, 'reached', [`${reached.length} of ${counted(goals.length, 'coverage goal')}`, ...wrapped(reached)])),
    ...many(label, 'counts', wrapped(counters.slice(0, COUNTERS_MAX))),
    ...many(label, 'specs', wrapped(specTexts(run))),
    ...many(label, 'invariants', invariantLines(run)),
  ];
}

/** How to go on: the file with all events, a smaller case, and this one again. */
function endLines(input: RunReportInput, verbose: boolean): string[] {
  const { run, traceFile, shrink, reproduce, smaller, tlc } = input;
  const { explanation } = smaller ?? input;
  // A debugger cannot be used with --tlc, and the world has no code to pause in.
  const lines = tlc === undefined ? (explanation?.story?.lines ?? []).filter(({ host }) => host !== '') : [];
  const stop =
    lines.findLast(({ mark }) => mark === 'race') ??
    lines.find(({ mark }) => mark === 'witness') ??
    lines.findLast(({ mark }) => mark === 'fault') ??
    lines.at(-1);
  return [
    ...(traceFile === undefined ? [] : ['', `All events ${smaller === undefined ? '' : "of the seed's run "}are in ${traceFile}`]),
    ...(shrink === undefined || run.verdict === 'pass'
      ? []
      : ['', `Find ${smaller === undefined ? 'a smaller' : 'the smallest'} case that fails in the same way:`, `  ${shrink}`]),
    ...(stop === undefined
      ? []
      : [
          '',
          `To pause a debugger there, add --debug --at ${Math.round(stop.index)} to the next command.${verbose ? '' : ' --verbose numbers the other events.'}`,
        ]),
    ...(smaller === undefined ? [] : smallerCommandLines(smaller)),
    '',
    'Run it again:',
    `  ${reproduce}`,
  ];
}

function smallerCommandLines({ reproduce, explanation }: SmallerReport): string[] {
  const [needed] = explanation.neededFaults?.labels ?? [];
  const without = needed === undefined ? '' : `; ${shellCommand(flagWords('without-fault', needed))} switches off a fault that it needs`;
  return ['', `Run the smaller one${without}:`, `  ${reproduce}`];
}

function faultEffectLines({ faultEffects, smaller }: RunReportInput): string[] {
  const heading = `The ${smaller === undefined ? 'same' : "seed's"} run without each fault that fired:`;
  return faultEffects === undefined ? [] : ['', heading, ...impactLines(faultEffects)];
}

function impactLines(faultEffects: readonly FaultImpact[]): string[] {
  const width = Math.max(0, ...faultEffects.map(({ id }) => id.length));
  const effects = { verdict: 'another result', events: 'other events, the same result', none: 'no difference' };
  return faultEffects.map(
    ({ id, effect, verdict, invariant }) =>
      `  ${id.padEnd(width)}  ${effects[effect]}${effect === 'verdict' ? `: verdict ${verdict}${invariant === null ? '' : ` (${invariant})`}` : ''}`,
  );
}

/** Names the specs that the run followed, and counts the others. */
function specTexts({ spec }: Run): string[] {
  const all = Object.entries(spec);
  const touched = all.filter(([, { steps }]) => steps > 0);
  const others = all.length - touched.length;
  return [
    ...touched.map(([module, report]) => specText(module, report)),
    ...(others === 0 ? [] : [`${counted(others, 'spec')} without a step`]),
  ];
}

function specText(module: string, { steps, states, divergences }: SpecReport): string {
  const diverged = divergences === 0 ? '' : `, ${counted(divergences, 'divergence')}`;
  // Only a state graph counts states.
  const through = states === 0 ? '' : ` through ${counted(states, 'state')}`;
  return `${module} ${counted(steps, 'step')}${through}${diverged}`;
}

function verdictLine(run: Run, paint: ChalkInstance): string {
  const budget = run.withinBudget ? '' : '  (beyond the fault budget: only safety is checked)';
  const colour = run.verdict === 'pass' ? paint.green : run.verdict === 'unknown' ? paint.yellow : paint.red;
  return `${colour.bold(`verdict ${verdictText(run)}`)}${budget}`;
}

/** Every event that led to the failure, the faults of that moment, and the state of the spec. */
function detailLines(run: Run, trace: readonly TraceEvent[], { related }: Explanation, specState: SpecState | undefined): string[] {
  const upTo = run.violations[0]?.event ?? trace.at(-1)?.index;
  if (upTo === undefined) return [];
  const active = activeFaults(run.case.faults, trace, upTo);
  return [
    '',
    'The events that led to the failure:',
    ...eventLog(
      related.flatMap((index) => trace[index] ?? []),
      upTo,
    ),
    '',
    'Faults active at that time:',
    ...(active.length === 0 ? ['  none'] : described(active).map((fault) => `  ${fault}`)),
    ...(specState === undefined ? [] : ['', ...specStateLines(specState)]),
  ];
}

/** The value of each variable. Variables with many possible values are only named. */
function specStateLines({ module, instance, after, states, variables }: SpecState): string[] {
  const moment = after === null ? 'in its initial state' : `after ${after}`;
  const candidates = states === 1 ? '' : `; ${grouped(states)} states are possible`;
  const shown = variables.filter(
    ({ values, count }) => count === 1 || (count === values.length && values.join(' or ').length <= WRAP_WIDTH),
  );
  const open = variables.filter((variable) => !shown.includes(variable));
  const width = Math.max(0, ...shown.map(({ name }) => name.length));
  return [
    `State of ${printable(instance)} in the spec ${module}, ${moment}${candidates}:`,
    ...shown.map(({ name, values }) => `  ${name.padEnd(width)}  ${values.join(' or ')}`),
    ...(open.length === 0
      ? []
      : folded(`with many possible values: ${open.map(({ name }) => name).join(', ')}`, WRAP_WIDTH).map((line) => `  ${line}`)),
  ];
}

/** Faults whose episode had begun and not ended at this event of the trace. */
function activeFaults(faults: readonly FaultDraw[], trace: readonly TraceEvent[], upTo: number): readonly FaultDraw[] {
  const active = new Set<unknown>();
  for (const { index, body } of trace) {
    if (index > upTo) break;
    if (body.type !== 'fault' || !('label' in body) || !('action' in body)) continue;
    if (body.action === 'begins') active.add(body.label);
    if (body.action === 'heals') active.delete(body.label);
  }
  return faults.filter(({ label }) => active.has(label));
}

/** Counts the invariants that hold, and names the others. A failing run ends before it can judge some of them: those are counted too. */
function invariantLines(run: Run): string[] {
  const results = resultsOf(run);
  const named = (wanted: CheckedInvariant['result']): string[] => having(results, wanted).map(({ id }) => id);
  const holding = named('holds');
  const violated = named('violated');
  const unknown = named('unknown');
  const unexercised = named('unexercised');
  if (results.length === 0) return [];
  const ended = run.violations.length > 0 && unknown.length > 0;
  return [
    [
      `${counted(holding.length, 'invariant')} ${holding.length === 1 ? 'holds' : 'hold'}`,
      ...(ended ? [`${unknown.length} not judged because the run ended early`] : []),
      ...(unexercised.length === 0 ? [] : [`${unexercised.length} had nothing to check`]),
    ].join(', '),
    ...wrapped([...violated.map((name) => `${name} violated`), ...(ended ? [] : unknown.map((name) => `${name} unknown`))]),
  ];
}

type Label = (name: string, value: string) => string;

const labels =
  (paint: ChalkInstance): Label =>
  (name, value) =>
    `  ${paint.dim(name.padEnd(LABEL_WIDTH))}${value}`;

/** Several lines, the first of which has the label. */
const many = (label: Label, name: string, values: readonly string[]): string[] =>
  values.map((value, index) => label(index === 0 ? name : '', value));

const WRAP_WIDTH = 110;

/** Joins short items into lines. */
function wrapped(items: readonly string[]): string[] {
  const lines: string[] = [];
  for (const item of items) {
    const last = lines.at(-1);
    if (last === undefined) lines.push(item);
    else if (last.length + item.length + 2 <= WRAP_WIDTH) lines[lines.length - 1] = `${last}, ${item}`;
    else lines.splice(-1, 1, `${last},`, item);
  }
  return lines;
}
