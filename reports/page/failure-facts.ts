/** Puts a failure into the facts and sentences that its page shows. */
import type { Micros, NodeId } from '../../src/core/ports.js';
import { roundAt, withinRound } from '../../src/core/rounds.js';
import type { FaultDraw, Run, Violation } from '../../src/core/run.js';
import type { TraceEvent } from '../../src/core/trace.js';
import type { Explanation } from '../explanation.js';
import { faultsSentence, turningEvent, turningSentence } from '../explanation-text.js';
import { seenText } from '../headline.js';
import { wordsOf } from '../story/happenings.js';
import { clockTime, counted, describeFault, describeNetwork, describeStrategy, duration, printable } from '../text.js';
import type { FaultFacts, PageFacts, Rerun, Setting, TurningPoint } from './page-facts.js';
import { spansOf } from './spans.js';
import { happeningsOf, type RecordedRun, wholeRunOf } from './whole-run.js';
import { workloadHistoryOf } from './workload-history.js';
import { upgradeSentence, versionsSentence } from '../versions-text.js';
import { type Origin, originText } from '../origin.js';

export interface Failure extends RecordedRun {
  readonly explanation: Explanation;
  /** The command that runs the case again. */
  readonly reproduce: string;
  readonly shrink?: string;
  /** Absent for a run that the page itself has made. */
  readonly origin?: Origin;
  /** The normal value of each knob of the scenario. */
  readonly normalKnobs: Readonly<Record<string, number>>;
  readonly rerun: Rerun;
}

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
  const endMicros = trace[last]?.at ?? run.simMicros;
  const subject = run.verdict === 'pass' ? undefined : subjectOf(trace, last);
  const turningPoint = turningPointOf(explanation, trace);
  const versions = versionsSentence(run);
  const needs = [faultsSentence(explanation), versions && `versions of ${versions}`, upgradeSentence(explanation)].flatMap(
    (text) => text ?? [],
  );
  const faults = faultsOf(failure, endMicros);
  const workload = workloadHistoryOf(run, trace, () => (failure.overview ?? happeningsOf(run, trace)).faults, explanation.events);
  return {
    hosts: failingHosts(run, trace),
    ...(workload && { workload }),
    kind: run.assertion !== undefined ? 'Failed assertion' : KINDS[run.verdict],
    headline: headlineOf(run, explanation),
    ...expectationOf(run),
    where: whereOf(violation, endMicros),
    pending: run.pending.map(printable),
    witnesses: violation?.witnesses ?? [],
    isShown: violation !== undefined || trace[last]?.body.type === 'crash',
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
    laterFaults: run.case.faults.length - faults.length,
    // A flat curve says nothing.
    likelihood: turningPoint === undefined ? [] : (explanation.likelihood?.points ?? []),
    ...(violation?.history === undefined ? {} : { history: violation.history }),
    settings: [...settingsOf(run), ...(failure.origin === undefined ? [] : [{ name: 'version', value: originText(failure.origin) }])],
    changedKnobs: changedKnobs(run, normalKnobs),
    verdict: run.verdict,
    ...(violation === undefined ? {} : { invariant: violation.invariant }),
    traceHash: run.traceHash,
    commands: { again: failure.reproduce, ...(failure.shrink === undefined ? {} : { shrink: failure.shrink }) },
    case: run.case,
    normalKnobs,
    rerun: failure.rerun,
  };
}

function failingHosts({ violations: [violation], pending: [first = ''], verdict }: Run, trace: readonly TraceEvent[]): readonly NodeId[] {
  if (verdict === 'pass') return [];
  const words = wordsOf(violation === undefined ? first : seenText(violation));
  return [...new Set(trace.map(({ node }) => node))].filter(
    (host) => host !== '' && (words.has(host) || violation?.nodes.includes(host) === true),
  );
}

/** What should have been, and what was. */
function expectationOf({ violations: [violation], pending, reason = '' }: Run): Pick<PageFacts, 'expected' | 'seen'> {
  // The headline of a failed assertion is what was seen.
  if (violation?.invariant === 'assert') return {};
  if (violation !== undefined) return { expected: printable(violation.expected), seen: printable(seenText(violation)) };
  // The reason says how long the run has waited, and then what for.
  const [waited = ''] = reason.split(': ');
  return pending.length === 0 ? {} : { expected: 'everything settles once the faults have ended', seen: printable(waited) };
}

function headlineOf({ violations: [violation], pending }: Run, { headline }: Explanation): string {
  if (violation?.history?.stuck !== undefined && violation.history.isWeak !== true)
    return 'No order of the operations explains every result.';
  // The label before the headline says already that something is violated.
  return sentence(violation === undefined ? (pending[0] ?? headline) : headline.replace(/^Violated: /, ''));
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
  const fired = new Map(run.faults.map((fault) => [fault.id, fault.fired]));
  const { labels, confirmed = [] } = explanation.neededFaults ?? {};
  const beginOf = ({ before, label, params }: FaultDraw): Micros =>
    before === undefined
      ? startOf(roundAt(run.case, params.startMicros)) + withinRound(run.case, params.startMicros)
      : (trace.find(({ body }) => body.type === 'fault' && 'label' in body && body.label === label)?.at ?? Number.POSITIVE_INFINITY);
  return run.case.faults
    .filter((fault) => beginOf(fault) <= endMicros)
    .map((fault): FaultFacts => {
      const times = fired.get(fault.id) ?? 0;
      const isKept = times > 0 && labels?.includes(fault.label);
      const needed = isKept === true ? confirmed.includes(fault.label) || undefined : isKept;
      const fromMicros = beginOf(fault);
      return {
        label: fault.label,
        hosts: hostsOf(fault),
        fromMicros,
        toMicros: fromMicros + fault.params.durationMicros,
        parameters: describeFault(fault),
        ...(needed === undefined ? {} : { needed }),
        effect: isKept === true && needed === undefined ? 'may only shift the timing' : effectText(times, needed),
      };
    });
}

function effectText(times: number, needed: boolean | undefined): string {
  if (times === 0) return 'never struck';
  if (needed === undefined) return `struck ${counted(times, 'time')}`;
  return needed ? 'needed, in other schedules too' : 'not needed for this failure';
}

function settingsOf({ case: run }: Run): readonly Setting[] {
  const { workload } = run;
  return [
    { name: 'Scenario', value: run.scenario },
    { name: 'Seed', value: String(run.seed) },
    ...(run.bug === undefined ? [] : [{ name: 'Known bug put in', value: run.bug }]),
    {
      name: 'World',
      value: `${counted(workload.nodes, 'server')}, ${counted(workload.clients, 'client')}, ${counted(workload.operations.length, 'operation')}`,
    },
    { name: 'Network', value: describeNetwork(run.network) },
    { name: 'Schedule', value: `${describeStrategy(run.strategy)}; times are multiples of ${duration(run.quantumMicros)}` },
    {
      name: 'Buggify points',
      value:
        Object.entries(run.choices ?? {})
          .map(([point, oneIn]) => `${point} 1 in ${oneIn}`)
          .join(', ') || 'none',
    },
  ];
}

/** `leaseMicros 3 s`: a knob names its unit last. */
const knobText = (name: string, value: number): string => (name.endsWith('Micros') ? duration(value) : String(value));

function changedKnobs({ case: { knobs } }: Run, normal: Readonly<Record<string, number>>): readonly Setting[] {
  return Object.entries(knobs).flatMap(([name, value]) => {
    const usual = normal[name];
    return usual === undefined || usual === value ? [] : [{ name, value: `${knobText(name, value)}, normally ${knobText(name, usual)}` }];
  });
}
