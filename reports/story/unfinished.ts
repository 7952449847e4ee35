/** For a run with subjects that does not converge: the operations that never end, their last attempt, and what they wait for. */
import type { Run } from '../../src/core/run.js';
import type { TraceEvent } from '../../src/core/trace.js';
import { hasTrait, linksOf, subjectOf } from '../meanings.js';
import { plainWords } from '../plain-events.js';
import { counted } from '../text.js';
import { errorTextOf } from './errors.js';
import { wordsOf } from './happenings.js';

const NAMED_MAX = 3;

export interface Unfinished {
  readonly operation: TraceEvent;
  /** The call of the operation, or the operation itself if it makes none. */
  readonly begin: TraceEvent;
  readonly subject: string | undefined;
  /** The ends of the same operation that have failed in a row before this one. */
  readonly failures: readonly TraceEvent[];
  /** What its client did last, after `begin`. */
  readonly attempt: TraceEvent | undefined;
  /** What other hosts did last for it, and then for its subject. */
  readonly steps: readonly TraceEvent[];
}

interface Operation {
  readonly begin: TraceEvent;
  call?: TraceEvent;
  end?: TraceEvent;
}

function operationsIn(trace: readonly TraceEvent[]): readonly Operation[] {
  const byId = new Map<string | undefined, Operation>();
  const byIndex = new Map<number, Operation>();
  for (const event of trace) {
    if (hasTrait(event, 'begins-operation')) {
      const operation = { begin: event };
      byId.set(event.meaning?.operation, operation);
      byIndex.set(event.index, operation);
    }
    const called = hasTrait(event, 'begins-call') ? byIndex.get(event.cause) : undefined;
    if (called !== undefined) called.call = event;
    const ended = hasTrait(event, 'ends-operation') ? byId.get(event.meaning?.operation) : undefined;
    if (ended !== undefined) ended.end = event;
  }
  return [...byIndex.values()];
}

function hasFailed({ end }: Operation): boolean {
  const step = end?.meaning?.operationStep;
  return step !== undefined && 'outcome' in step && (step.outcome === 'failed' || step.outcome === 'indeterminate');
}

/** The open operations, the latest first. If there is none, a client may be pausing between two attempts. */
export function unfinishedWork({ pending }: Run, trace: readonly TraceEvent[]): readonly Unfinished[] {
  const all = operationsIn(trace);
  const deaths = new Map(trace.filter(({ body }) => body.type === 'kill').map(({ node, index }) => [node, index]));
  const open = all.filter(({ begin, end }) => end === undefined && begin.index > (deaths.get(begin.node) ?? -1));
  const named = wordsOf(pending.join(' '));
  const lasts = new Map(all.map((one) => [one.begin.node, one]));
  const chosen =
    open.length > 0 ? open : [...lasts.values()].filter((one) => hasFailed(one) && (one === all.at(-1) || named.has(one.begin.node)));
  return chosen
    .slice(-NAMED_MAX)
    .toReversed()
    .map((operation) => followed(operation, all, trace));
}

function followed(operation: Operation, all: readonly Operation[], trace: readonly TraceEvent[]): Unfinished {
  const begin = operation.call ?? operation.begin;
  const subject = subjectOf(begin);
  const links = linksOf(begin);
  const words = plainWords(begin);
  const same = all.filter((one) => one.end !== undefined && one.begin.node === begin.node && plainWords(one.call ?? one.begin) === words);
  const failures = same.slice(same.findLastIndex((one) => !hasFailed(one)) + 1).flatMap(({ end }) => end ?? []);
  const later = trace.filter(({ index }) => index > begin.index);
  const own = later.filter((event) => linksOf(event).some((link) => links.includes(link)));
  const step = own.findLast(({ node }) => node !== begin.node);
  const ofSubject = later.findLast((event) => subjectOf(event) === subject && event.node === step?.node && isOfWork(event));
  return {
    operation: operation.begin,
    begin,
    subject,
    failures,
    attempt: own.findLast(({ node }) => node === begin.node),
    steps: [step, subject !== undefined && (ofSubject?.index ?? -1) > (step?.index ?? -1) ? ofSubject : undefined].flatMap(
      (one) => one ?? [],
    ),
  };
}

/** Devices and timers go on beside work that is stuck. */
const isOfWork = (event: TraceEvent): boolean => event.body.type !== 'database' && !hasTrait(event, 'depends-on-clocks');

const timeOf = ({ at }: TraceEvent): string => `${(at / 1_000_000).toFixed(4)} s`;
const told = (event: TraceEvent): string => `at ${timeOf(event)}, ${event.node} ${plainWords(event)}`;

/** For `Story.waiting`. */
export function unfinishedLines({ begin, failures, attempt, steps }: Unfinished): readonly string[] {
  const first = failures[0];
  const last = failures.findLast((one) => errorTextOf(one) !== undefined) ?? failures.at(-1);
  return [
    `${begin.node} ${plainWords(begin)} at ${timeOf(begin)}, and has no result`,
    ...(first === undefined || last === undefined
      ? []
      : [`  the same has failed ${counted(failures.length, 'time')} since ${timeOf(first)}; ${told(last)}`]),
    ...(attempt === undefined ? [] : [`  its last attempt: ${told(attempt)}`]),
    ...steps.map((step, nth) => `  ${nth === steps.length - 1 ? 'it waits after this step' : 'its last step'}: ${told(step)}`),
    ...(steps.length === 0 && attempt !== undefined ? ['  no other host has seen it'] : []),
  ];
}
