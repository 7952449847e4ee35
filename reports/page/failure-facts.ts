/** Puts a failure into the facts and sentences that its page shows. */
import type { Micros, NodeId } from '../../src/core/ports.js';
import { roundAt, withinRound } from '../../src/core/rounds.js';
import type { FaultDraw, Run, Seed, Violation } from '../../src/core/run.js';
import type { TraceEvent } from '../../src/core/trace.js';
import { callLines } from '../calls.js';
import { drawSentences } from '../draws.js';
import type { Explanation } from '../explanation.js';
import { faultsSentence, turningEvent, turningSentence } from '../explanation-text.js';
import { hasFired } from '../fault-starts.js';
import type { FindingWords } from '../../runner/races/report/races-report.js';
import { assertionIn, claimOf, seenText, stepText } from '../headline.js';
import { furtherLines } from '../plain-log.js';
import { wordsOf } from '../story/happenings.js';
import { clockTime, counted, describeFault, describeNetwork, describeStrategy, duration, printable, printableLines } from '../text.js';
import type { FaultFacts, PageFacts, Setting, TurningPoint } from './page-facts.js';
import { spansOf } from './spans.js';
import { happeningsOf, type RecordedRun, wholeRunOf } from './whole-run.js';
import { workloadHistoryOf } from './workload-history.js';
import { upgradeSentence, versionsSentence } from '../versions-text.js';
import { type Origin, originText } from '../origin.js';
import { isOfSimulation } from '../../src/core/scenario-mode.js';
import type { PageCommands } from './page-commands.js';

export interface Failure extends RecordedRun {
  readonly explanation: Explanation;
  readonly commands: PageCommands;
  /** Whether the case is what its seed generates, or else where it comes from. */
  readonly caseKind: 'seed' | 'shrunk' | 'saved';
  /** Of a shrunk case: the seed that has failed. Shrinking may have given the case another one. */
  readonly fromSeed?: Seed | undefined;
  /** Of its simulation, as the user has written it. Absent for a scenario of Kelpie. */
  readonly name?: string | undefined;
  /** Replaces the details of its assertion: the diff as the test runner prints it. */
  readonly details?: readonly string[] | undefined;
  /** The page that links to this one, relative to it. */
  readonly index?: string | undefined;
  /** What `races` has said about the case. */
  readonly finding?: FindingWords | undefined;
  readonly origin: Origin;
  /** The working directory. Frames of a stack are shown relative to it. */
  readonly directory: string;
  /** The normal value of each knob of the scenario. */
  readonly normalKnobs: Readonly<Record<string, number>>;
}

/** The log has the earlier ones. */
const CALL_EFFECTS_MAX = 300;

const KINDS: Readonly<Record<Run['verdict'], string>> = {
  pass: 'No failure',
  violation: 'Broken invariant',
  liveness: 'Never finished',
  crash: 'Crash',
  hang: 'Hang',
  nondeterminism: 'Not repeatable',
  'spec-divergence': 'Not allowed by the spec',
  unknown: 'No verdict',
};

export function factsOf(failure: Failure): PageFacts {
  const { run, trace, explanation, normalKnobs } = failure;
  const [violation] = run.violations;
  const last = explanation.events.find((index) => index === violation?.event) ?? explanation.events.at(-1) ?? violation?.event ?? -1;
  const isShown = violation !== undefined || trace[last]?.body.type === 'crash';
  const failureMicros = violation?.atMicros ?? (isShown ? trace[last]?.at : undefined) ?? run.simMicros;
  const subject = run.verdict === 'pass' ? undefined : subjectOf(trace, last);
  const turningPoint = turningPointOf(explanation, trace);
  const versions = versionsSentence(run);
  const needs = [faultsSentence(explanation), versions && `versions of ${versions}`, upgradeSentence(explanation)].flatMap(
    (text) => text ?? [],
  );
  const faults = faultsOf(failure, failureMicros);
  const message = messageOf(failure);
  const workload = workloadHistoryOf(run, trace, () => (failure.overview ?? happeningsOf(run, trace)).faults, explanation.events);
  return {
    hosts: failingHosts(run, trace),
    ...(workload && { workload }),
    kind: kindOf(failure),
    headline: failure.finding === undefined ? headlineOf(run, explanation) : printable(failure.finding.title),
    message,
    diffFrom: assertionIn(run) === undefined ? -1 : message.findIndex((line) => DIFF_HEAD.test(line)),
    ...(failure.index !== undefined && { index: failure.index }),
    remarks: remarksOf(failure),
    calls: callLines(run, trace)
      .filter(({ isEffect }, nth, all) => !isEffect || nth >= all.length - CALL_EFFECTS_MAX)
      .map(({ index, isEffect }) => ({ index, isEffect })),
    ...expectationOf(run),
    where: whereOf(violation, failureMicros),
    ...(run.verdict !== 'pass' && run.verdict !== 'nondeterminism' && { failureMicros }),
    endMicros: Math.max(run.simMicros, trace.at(-1)?.at ?? 0),
    pending: isCutShort(run) ? [] : run.pending.map(printable),
    witnesses: violation?.witnesses ?? [],
    isShown,
    ...(turningPoint === undefined ? {} : { turningPoint }),
    ...(needs.length === 0 ? {} : { faultsNeeded: needs.map(sentence).join(' ') }),
    last,
    events: explanation.events,
    related: explanation.related,
    ...(subject === undefined ? {} : { subject }),
    ...(explanation.story && { story: explanation.story }),
    ...(run.verdict === 'pass' ? { wholeRun: wholeRunOf(failure) } : {}),
    caveats: [
      ...(run.caveats ?? []).map(({ text }) => text),
      ...(explanation.outOfBudget === undefined ? [] : [explanation.outOfBudget]),
    ].map(printable),
    spans: spansOf(trace, subject),
    faults,
    laterFaults: run.case.faults.map(({ label }) => label).filter((label) => !faults.some((fault) => fault.label === label)),
    // A flat curve says nothing.
    likelihood: turningPoint === undefined ? [] : (explanation.likelihood?.points ?? []),
    ...(violation?.history === undefined ? {} : { history: violation.history }),
    settings: settingsOf(failure),
    knobs: knobsOf(run, normalKnobs),
    verdict: run.verdict,
    about: aboutOf(failure),
    hasOwnHosts: isOfSimulation(run.case),
    commands: failure.commands,
  };
}

/** The legends of Node and of Vitest. Jest has none above a diff of one line. */
const DIFF_HEAD = /^(?:\+ actual - expected|- Expected\b.*)$/;

function kindOf({ run: { verdict, assertion, violations }, finding }: Failure): string {
  if (finding !== undefined) return finding.level === 'error' ? 'Error' : 'Warning';
  const isAssertion = assertion !== undefined || violations[0]?.invariant === 'assert';
  return isAssertion && verdict !== 'nondeterminism' ? 'Failed assertion' : KINDS[verdict];
}

function aboutOf({ run: { scenario, seed, verdict, case: run }, caseKind, name, fromSeed = seed }: Failure): readonly string[] {
  const ofCase = { seed: `seed ${seed}`, shrunk: `the shrunk case of seed ${fromSeed}`, saved: `a saved case of seed ${seed}` };
  return [
    name === undefined ? `scenario ${scenario}` : printable(name),
    ofCase[caseKind],
    ...(verdict === 'nondeterminism' ? ['one of two runs that differ'] : []),
    ...(run.bug === undefined ? [] : [`with the known bug ${run.bug}`]),
    ...(run.disabled === undefined ? [] : [`without ${run.disabled.join(', ')}`]),
  ];
}

const FRAME = /^ +at .*(?::\d+\)?|\(.*\))$/;

/** Only frames within the working directory are kept: the others are the simulator's, and would name directories of this machine. */
function messageOf({ run, directory, details = assertionIn(run)?.details }: Failure): readonly string[] {
  const [first = '', ...reason] = (run.reason ?? '').split('\n');
  const roots = [`file://${encodeURI(directory)}/`, `${directory}/`, `${directory}\\`];
  const frames = reason
    .filter((line) => FRAME.test(line) && !line.includes('kelpie-dst/dist/') && !line.includes('node_modules/kelpie-dst/'))
    .flatMap((line) => {
      const root = roots.find((one) => line.includes(`(${one}`) || line.includes(`at ${one}`));
      return root === undefined ? [] : line.replace(root, '');
    });
  // A stack repeats the message above its frames.
  const words = reason.filter((line) => !FRAME.test(line) && !first.endsWith(line));
  const place = (run.violations[0]?.place?.lines ?? []).map((line) => `    at ${line}`);
  const lines = [...(details ?? [...furtherLines(run), ...new Set(words)]), ...frames, ...place];
  return lines.map(printable);
}

function remarksOf({ run: { violations }, trace, explanation, finding }: Failure): readonly Setting[] {
  const draws = drawSentences(explanation.story, trace);
  const [first] = violations;
  const others = [...new Set(violations.map(({ invariant }) => invariant))].slice(1);
  return [
    ...(finding === undefined ? [] : [{ name: 'How', value: printableLines(finding.how) }]),
    ...(finding?.remedy ? [{ name: 'Usual remedy', value: printable(finding.remedy) }] : []),
    ...(first?.step === undefined ? [] : [{ name: 'Step', value: stepText(first.step) }]),
    ...(others.length === 0 ? [] : [{ name: 'Also violated', value: others.join(', ') }]),
    ...(draws.length === 0 ? [] : [{ name: 'Generated', value: draws.join('\n') }]),
  ];
}

function failingHosts({ violations: [violation], pending: [first = ''], verdict }: Run, trace: readonly TraceEvent[]): readonly NodeId[] {
  if (verdict === 'pass') return [];
  const words = wordsOf(violation === undefined ? first : seenText(violation));
  return [...new Set(trace.map(({ node }) => node))].filter(
    (host) => host !== '' && (words.has(host) || violation?.nodes.includes(host) === true),
  );
}

/** Work is then pending only because the run has ended early. */
const isCutShort = ({ verdict }: Run): boolean => verdict === 'crash' || verdict === 'hang' || verdict === 'nondeterminism';

/** What should have been, and what was. */
function expectationOf(run: Run): Pick<PageFacts, 'expected' | 'seen'> {
  const {
    violations: [violation],
    pending,
    reason = '',
    briefReason = reason,
  } = run;
  // The headline of a failed assertion is what was seen.
  if (violation?.invariant === 'assert') return {};
  if (violation !== undefined)
    return { expected: printableLines(violation.expected), seen: printableLines(violation.assertion?.summary ?? seenText(violation)) };
  return pending.length === 0 || isCutShort(run)
    ? {}
    : {
        expected: run.case.faults.length === 0 ? 'everything settles' : 'everything settles once the faults have ended',
        seen: printable(briefReason),
      };
}

function headlineOf(run: Run, { headline }: Explanation): string {
  const { violations, pending, verdict, assertion, briefReason = headline } = run;
  const [violation] = violations;
  if (violation?.history?.stuck !== undefined && violation.history.isWeak !== true)
    return 'No order of the operations explains every result.';
  // The simulator numbers its steps otherwise than the page its events.
  if (verdict === 'hang') return sentence(briefReason);
  // These begin with the user's own text, or with the name of a host.
  if (violation?.invariant === 'assert' || (violation === undefined && verdict === 'crash'))
    return printable(assertion?.summary ?? headline);
  if (verdict === 'nondeterminism') return sentence(headline);
  // The label before the headline says already that something is violated.
  return sentence(violation === undefined ? (pending[0] ?? headline) : claimOf(violation, run.case));
}

/** Names such as `n2` keep their first letter. */
function sentence(text: string): string {
  const shown = printable(text).trim();
  const isWord = /^[a-z]+\b/.test(shown);
  return `${isWord ? shown.charAt(0).toUpperCase() : shown.charAt(0)}${shown.slice(1)}${/[.!?]$/.test(shown) ? '' : '.'}`;
}

function whereOf(violation: Violation | undefined, endMicros: Micros): string {
  const nodes = violation?.nodes ?? [];
  return `(at ${clockTime(violation?.atMicros ?? endMicros)} s${nodes.length === 0 ? '' : `, on ${nodes.join(' and ')}`})`;
}

/** The subject of the event that showed the failure, or of the nearest cause that has one. */
function subjectOf(trace: readonly TraceEvent[], last: number): string | undefined {
  for (let event = trace[last]; event !== undefined; event = trace[event.cause]) {
    if (event.meaning?.subject !== undefined) return event.meaning.subject;
  }
  return undefined;
}

function turningPointOf(explanation: Explanation, trace: readonly TraceEvent[]): TurningPoint | undefined {
  const event = turningEvent(explanation);
  const words = turningSentence(explanation, trace);
  return words === undefined ? undefined : { ...(event !== undefined && { event }), sentence: sentence(words) };
}

/** The hosts that a fault names, under any of the names that faults use. */
const hostsOf = ({ params }: FaultDraw): readonly NodeId[] =>
  [params['nodes'], params['pair'], params['among'], params['node']].flat().filter((host) => typeof host === 'string');

function faultsOf({ run, trace, explanation }: Failure, endMicros: Micros): readonly FaultFacts[] {
  const starts = trace.filter(({ body }) => body.type === 'phase' && 'phase' in body && body.phase === 'chaos').map(({ at }) => at);
  const startOf = (round: number): Micros => starts[round - 1] ?? (round === 1 ? 0 : Number.POSITIVE_INFINITY);
  const beginOf = ({ before, label, params }: FaultDraw): Micros =>
    before === undefined
      ? startOf(roundAt(run.case, params.startMicros)) + withinRound(run.case, params.startMicros)
      : (trace.find(({ body }) => body.type === 'fault' && 'label' in body && body.label === label)?.at ?? Number.POSITIVE_INFINITY);
  return run.case.faults
    .filter((fault) => beginOf(fault) <= endMicros)
    .map((fault): FaultFacts => {
      // A run that was terminated has not reported its faults.
      const hasStruck = run.traceHash === '' ? undefined : hasFired(run.faults, { fault: fault.id, label: fault.label });
      const isOff = run.case.disabled?.includes(fault.label) === true;
      const { needed, effect } = needOf(fault.label, hasStruck, explanation);
      const fromMicros = beginOf(fault);
      return {
        label: fault.label,
        hosts: hostsOf(fault),
        fromMicros,
        toMicros: fromMicros + fault.params.durationMicros,
        parameters: describeFault(fault),
        ...(needed === undefined ? {} : { needed }),
        isOff,
        effect: isOff ? 'switched off' : effect,
      };
    });
}

/** Only what a run without the fault has shown. */
function needOf(label: string, hasStruck: boolean | undefined, explanation: Explanation): Pick<FaultFacts, 'needed' | 'effect'> {
  if (hasStruck === undefined) return { effect: 'not known' };
  if (!hasStruck) return { needed: false, effect: 'never struck' };
  if (explanation.failsWithoutFaults === true) return { needed: false, effect: 'struck, but the same check fails without any fault' };
  const trial = explanation.neededFaults?.trials.find((one) => one.label === label);
  if (trial === undefined) return { effect: 'struck' };
  if (trial.result === 'fails the same') return { needed: false, effect: 'not needed: the same failure occurs without it' };
  if (explanation.neededFaults?.labels.includes(label) !== true) return { effect: 'without it, the same check fails with other values' };
  const instead = trial.failure === undefined ? 'the run passes' : `another failure appears: ${printable(trial.failure)}`;
  return { needed: true, effect: `needed${trial.isIncidental === true ? ' in this schedule' : ''}: without it, ${instead}` };
}

function settingsOf({ run: { case: run, traceHash }, trace, origin, fromSeed = run.seed }: Failure): readonly Setting[] {
  const { operations } = run.workload;
  const hosts = [...new Set(trace.map(({ node }) => node))].filter((host) => host !== '');
  return [
    { name: 'Scenario', value: run.scenario },
    {
      name: 'Seed',
      value: fromSeed === run.seed ? String(run.seed) : `${fromSeed}; the shrunk case takes its randomness from ${run.seed}`,
    },
    ...(run.bug === undefined ? [] : [{ name: 'Known bug', value: run.bug }]),
    ...(hosts.length === 0 ? [] : [{ name: 'Hosts', value: hosts.join(', ') }]),
    ...(operations.length === 0 ? [] : [{ name: 'Workload', value: counted(operations.length, 'planned operation') }]),
    { name: 'Network', value: describeNetwork(run.network) },
    { name: 'Schedule', value: `${describeStrategy(run.strategy)}; times are multiples of ${duration(run.quantumMicros)}` },
    {
      name: 'Buggify points',
      value:
        Object.entries(run.choices ?? {})
          .map(([point, oneIn]) => `${point} 1 in ${oneIn}`)
          .join(', ') || 'none',
    },
    { name: 'Version', value: originText(origin) },
    { name: 'Trace hash', value: traceHash || 'none, since the run did not end' },
  ];
}

/** `leaseMicros 3 s`: a knob names its unit last. */
const knobText = (name: string, value: number): string => (name.endsWith('Micros') ? duration(value) : String(value));

function knobsOf({ case: { knobs } }: Run, normal: Readonly<Record<string, number>>): readonly Setting[] {
  return Object.entries(knobs).map(([name, value]) => {
    const usual = normal[name] ?? value;
    return { name, value: `${knobText(name, value)}${usual === value ? '' : `, normally ${knobText(name, usual)}`}` };
  });
}
