/** What an explanation says about faults and time, in one sentence each. */
import { ABSENCES } from '../src/core/absence-kinds.js';
import { roughly, type TraceEvent } from '../src/core/trace.js';
import type { Explanation, LikelihoodPoint, NeededFaults } from './explanation.js';
import { plainWords } from './plain-events.js';

/** Share of failing continuations from which a failure counts as decided. */
const DECIDED = 0.95;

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

const percentOf = ({ failing, runs }: LikelihoodPoint): string => `${Math.round((100 * failing) / runs)} %`;

/** When the failure became inevitable, or at least likely. Undefined when that is not known. */
export function turningSentence({ likelihood }: Explanation, trace: readonly TraceEvent[]): string | undefined {
  const turn = likelihood?.turningPoint;
  const event = turn === undefined ? undefined : trace.find(({ index }) => index === turn.event);
  // The curve ends with the failure.
  const failedAt = likelihood?.points.at(-1)?.atMicros;
  if (turn === undefined || event === undefined || failedAt === undefined) return undefined;
  const { before, after } = turn;
  const word = after.failing >= DECIDED * after.runs ? 'decided' : 'became likely';
  const early = failedAt - event.at;
  const when = early === 0 ? 'at that moment' : `${roughly(early)} earlier`;
  const what = `${event.node === '' ? 'the world:' : event.node} ${plainWords(event).replace(/^is /, 'was ')}`;
  return `${word} ${when}, when ${what} (${percentOf(before)} of all continuations fail before it, ${percentOf(after)} after it)`;
}
