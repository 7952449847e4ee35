/** What an explanation says about faults and time, in one sentence each. */
import { ABSENCES } from '../src/core/absence-kinds.js';
import type { TraceEvent } from '../src/core/trace.js';
import type { Explanation, FaultTrial, LikelihoodPoint, NeededFaults } from './explanation.js';
import { plainWords } from './plain-events.js';
import { clockTime, counted, printable } from './text.js';

const NAMED_MAX = 3;

const listed = (names: readonly string[]): string =>
  names.length < 2 ? names.join('') : `${names.slice(0, -1).join(', ')} and ${names.at(-1) ?? ''}`;

const someOf = (names: readonly string[]): string =>
  listed(names.length <= NAMED_MAX + 1 ? names : [...names.slice(0, NAMED_MAX), `${names.length - NAMED_MAX} more`]);

/** Which faults the failure needs. Undefined when that was not tried. */
export function faultsSentence(explanation: Explanation): string | undefined {
  const { faultEffects, failsWithoutFaults, neededFaults, neededAbsences } = explanation;
  if (neededAbsences !== undefined) return `it needs ${listed(neededAbsences.map((kind) => ABSENCES[kind].words))}, but no injected fault`;
  if (neededFaults !== undefined && neededFaults.labels.length > 0) return neededSentence(neededFaults);
  if (faultEffects?.length === 0) return 'no fault had an effect before it';
  if (failsWithoutFaults === true) return 'it needs no fault';
  if (failsWithoutFaults === undefined || neededFaults === undefined) return undefined;
  const faults = `it does not happen without its ${counted(neededFaults.others, 'fault')}`;
  return neededFaults.isSmallest ? `${faults}, but the same check fails without any single one of them` : faults;
}

function neededSentence({ labels, names, others, areEnough, trials }: NeededFaults): string {
  const namesOf = (some: readonly FaultTrial[]): readonly string[] => [...new Set(some.map(({ name }) => name))];
  const incidental = namesOf(trials.filter(({ isIncidental }) => isIncidental));
  const replaced = trials.flatMap(({ label, name, failure }) =>
    failure === undefined || !labels.includes(label) ? [] : `Without ${name}, another failure appears: ${printable(failure)}`,
  );
  const timing = incidental.length === 1 ? 'it may only shift' : 'each may only shift';
  return [
    `it needs ${someOf(names)}${areEnough ? `, but not the other ${others === 1 ? 'one' : others}` : ''}`,
    ...[...new Set(replaced)].slice(0, NAMED_MAX),
    ...(incidental.length === 0 ? [] : [`Another schedule fails without ${someOf(incidental)}, so ${timing} the timing`]),
  ].join('. ');
}

const keptUpTo = ({ atMicros }: LikelihoodPoint): string => `up to ${clockTime(atMicros)} s`;

/** Reruns measure moments, and no causes. So only an event that the story shows anyway is named. */
export function turningEvent({ likelihood, events }: Explanation): number | undefined {
  return events.slice(0, -1).find((index) => index === likelihood?.turningPoint?.event);
}

/** Between which moments the share of failing reruns rises most. Undefined when that is not known. */
export function turningSentence(explanation: Explanation, trace: readonly TraceEvent[]): string | undefined {
  const { points = [], turningPoint } = explanation.likelihood ?? {};
  if (turningPoint === undefined) return undefined;
  const { before, after } = turningPoint;
  const few = `${before.failing} of ${before.runs} reruns fail if they keep this run ${keptUpTo(before)}`;
  // The curve ends with the failure itself, which is no measurement.
  if (after.atMicros === points.at(-1)?.atMicros) return `${few}, the last moment that was tried before the failure`;
  const event = trace[turningEvent(explanation) ?? -1];
  const between = event === undefined ? '' : `. In between, ${event.node === '' ? 'the world:' : event.node} ${plainWords(event)}`;
  return `${few}, and ${after.failing} of ${after.runs} ${keptUpTo(after)}${between}`;
}
