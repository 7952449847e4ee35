/** What an explanation says about faults and time, in one sentence each. */
import { ABSENCES } from '../src/core/absence-kinds.js';
import { roughly, type TraceEvent } from '../src/core/trace.js';
import type { Explanation, LikelihoodPoint } from './explanation.js';
import { plainWords } from './plain-events.js';

/** Share of failing continuations from which a failure counts as decided. */
const DECIDED = 0.95;

const listed = (names: readonly string[]): string =>
  names.length < 2 ? names.join('') : `${names.slice(0, -1).join(', ')} and ${names.at(-1) ?? ''}`;

/** Which faults the failure needs. Undefined when that was not tried. */
export function faultsSentence({ faultEffects, failsWithoutFaults, neededFaults, neededAbsences }: Explanation): string | undefined {
  if (neededAbsences !== undefined) return `it needs ${listed(neededAbsences.map((kind) => ABSENCES[kind].words))}, but no injected fault`;
  if (neededFaults !== undefined && neededFaults.names.length > 0) {
    const { names, others, isSmallest } = neededFaults;
    const rest = others === 0 ? '' : `, but not the other ${others === 1 ? 'one' : others}`;
    return `it needs ${isSmallest ? '' : 'at most '}${listed(names)}${rest}`;
  }
  if (faultEffects === undefined && failsWithoutFaults === true) return 'it needs no fault';
  if (faultEffects === undefined) return undefined;
  const count = faultEffects.length;
  if (count === 0) return 'no fault had an effect before it';
  if (failsWithoutFaults === true) return count === 1 ? `it does not need ${faultEffects[0]?.id}` : `none of the ${count} faults is needed`;
  const needed = faultEffects.filter(({ effect }) => effect === 'verdict').map(({ id }) => id);
  const others = count - needed.length;
  if (needed.length > 0) return `it needs ${listed(needed)}${others === 0 ? '' : `, but not the other ${others === 1 ? 'one' : others}`}`;
  return `it needs some fault, but none of the ${count} in particular`;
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
