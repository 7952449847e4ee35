/** A story has the latest error of each kind that concerns its failure, and the text of every error that it mentions. */
import type { TraceEvent } from '../../src/core/trace.js';
import { hasTrait, linksOf, subjectOf } from '../meanings.js';
import { fieldOf } from './happenings.js';

/** The fields in which an event names an error. */
const CODES = ['code', 'outcome', 'reason'];

export const errorTextOf = ({ details }: TraceEvent): string | undefined =>
  typeof details?.['error'] === 'string' ? details['error'] : undefined;

const codesOf = (event: TraceEvent): readonly unknown[] =>
  CODES.map((name) => fieldOf(event, name)).filter((code) => typeof code === 'string');

/** For an event that has only the code of an error: the text that the nearest event of the same work has for that code. */
export function mentionedError(event: TraceEvent, trace: readonly TraceEvent[]): string | undefined {
  const codes = codesOf(event);
  const links = linksOf(event);
  const subject = subjectOf(event);
  if (codes.length === 0 || errorTextOf(event) !== undefined) return undefined;
  const isSameWork = (other: TraceEvent): boolean =>
    linksOf(other).some((link) => links.includes(link)) || (subject !== undefined && subjectOf(other) === subject && other.at === event.at);
  const distanceOf = ({ index }: TraceEvent): number => Math.abs(index - event.index);
  const [nearest] = trace
    .filter((other) => errorTextOf(other) !== undefined && isSameWork(other) && codesOf(other).some((code) => codes.includes(code)))
    .sort((a, b) => distanceOf(a) - distanceOf(b));
  return nearest && errorTextOf(nearest);
}

/** Equal for the repetitions of an error or a failed attempt, and for the events that pass an error on. Undefined for all other events. */
export function troubleOf(event: TraceEvent): string | undefined {
  const text = errorTextOf(event);
  if (text !== undefined) return text.replace(/\S*\d\S*/g, '#');
  const isFailedAttempt = hasTrait(event, 'retries') && !hasTrait(event, 'routine') && codesOf(event).length === 0;
  return isFailedAttempt ? `${event.body.type} ${String(fieldOf(event, 'why'))}` : undefined;
}

/** The latest first, each where it arose and not where it was passed on. */
export function latestTrouble(events: readonly TraceEvent[]): readonly TraceEvent[] {
  const latest = new Map<string, TraceEvent>();
  for (const event of events) {
    const kind = troubleOf(event);
    if (kind !== undefined && (latest.get(kind) ?? event).body.type === event.body.type) latest.set(kind, event);
  }
  return [...latest.values()].sort((a, b) => b.index - a.index);
}
