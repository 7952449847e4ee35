/** What an explanation says about faults and time, in one sentence each. */
import { ABSENCES } from '../src/core/absence-kinds.js';
import type { TraceEvent } from '../src/core/trace.js';
import type { Explanation, LikelihoodPoint, NeededFaults } from './explanation.js';
import { plainWords } from './plain-events.js';
import { clockTime } from './text.js';

/** Of faults that may only shift the timing. */
const NAMED_MAX = 3;

const listed = (names: readonly string[]): string =>
  names.length < 2 ? names.join('') : `${names.slice(0, -1).join(', ')} and ${names.at(-1) ?? ''}`;

const someOf = (names: readonly string[]): string =>
  listed(names.length <= NAMED_MAX + 1 ? names : [...names.slice(0, NAMED_MAX), `${names.length - NAMED_MAX} more`]);

/** Which faults the failure needs. Undefined when that was not tried. */
export function faultsSentence(explanation: Explanation): string | undefined {
  const { faultEffects, failsWithoutFaults, neededFaults, neededAbsences, areAbsencesConfirmed } = explanation;
  if (neededAbsences !== undefined) {
    const absences = listed(neededAbsences.map((kind) => ABSENCES[kind].words));
    return `it ${areAbsencesConfirmed === true ? '' : 'depends on timing, or '}needs ${absences}, but no injected fault`;
  }
  if (neededFaults !== undefined && neededFaults.names.length > 0) return neededSentence(neededFaults);
  if (faultEffects?.length === 0) return 'no fault had an effect before it';
  return neededFaults !== undefined || failsWithoutFaults === true ? 'it needs no fault' : undefined;
}

function neededSentence({ labels, names, others, confirmed, confirmedNames }: NeededFaults): string {
  const rest = others === 0 ? '' : `, but not the other ${others === 1 ? 'one' : others}`;
  if (confirmed.length === labels.length) return `it needs ${listed(names)}${rest}`;
  const timing = `depends on timing: this run fails with ${someOf(names)}, but other schedules have not shown`;
  if (confirmed.length > 0) return `it needs ${listed(confirmedNames)}. The rest ${timing} a need for more`;
  return `it ${timing} a need for ${labels.length === 1 ? 'it' : 'them'}`;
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
