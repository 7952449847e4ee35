/** For a run with subjects that does not converge: the work that hosts start again and again, up to its end. */
import type { TraceEvent } from '../../src/core/trace.js';
import { hasTrait, linksOf } from '../meanings.js';
import { plainWords } from '../plain-events.js';
import { counted } from '../text.js';
import { errorTextOf } from './errors.js';

const NAMED_MAX = 3;
const TURNS_MIN = 3;
const STEPS_MAX = 4;
const STEPS_BACK_MAX = 60;
/** Of the whole run: work is endless if it goes on for at least this share, and has a turn in the last such share. */
const SHARE = 0.25;

export interface Endless {
  /** The call of the client that has led to it, if the causes show one. */
  readonly call: TraceEvent | undefined;
  /** Each start of the work, or else each of its failures. */
  readonly turns: readonly TraceEvent[];
  /** The last complete turn. */
  readonly steps: readonly TraceEvent[];
}

function worksIn(trace: readonly TraceEvent[]): readonly (readonly TraceEvent[])[] {
  const linked = trace.flatMap((event) => linksOf(event).map((link) => ({ link, event })));
  return [...Map.groupBy(linked, ({ link }) => link).values()].map((work) => work.map(({ event }) => event));
}

function callBehind(first: TraceEvent, trace: readonly TraceEvent[]): TraceEvent | undefined {
  let event: TraceEvent | undefined = first;
  for (let steps = 0; event !== undefined && steps < STEPS_BACK_MAX; steps++, event = trace[event.cause])
    if (hasTrait(event, 'begins-call', 'begins-operation')) return event;
  return undefined;
}

function endlessOf(work: readonly TraceEvent[], trace: readonly TraceEvent[]): Endless | undefined {
  const endMicros = trace.at(-1)?.at ?? 0;
  const starts = work.filter((event) => hasTrait(event, 'begins-work'));
  const turns = starts.length >= TURNS_MIN ? starts : work.filter((event) => hasTrait(event, 'retries') && !hasTrait(event, 'routine'));
  const [first, previous, last] = [turns[0], turns.at(-2), turns.at(-1)];
  if (turns.length < TURNS_MIN || first === undefined || previous === undefined || last === undefined) return undefined;
  if (last.at < (1 - SHARE) * endMicros || last.at - first.at < SHARE * endMicros) return undefined;
  const turn = work.filter((event) => event.index >= previous.index && event.index < last.index);
  const telling = turn.filter(
    (event) => event === previous || hasTrait(event, 'part-of-write', 'retries') || errorTextOf(event) !== undefined,
  );
  return { call: callBehind(work[0] ?? first, trace), turns, steps: telling.slice(0, STEPS_MAX) };
}

/** The earliest first, since later work mostly waits for it. */
export function endlessWork(trace: readonly TraceEvent[]): readonly Endless[] {
  const all = worksIn(trace).flatMap((work) => endlessOf(work, trace) ?? []);
  // One piece of work may have several links.
  const distinct = new Map(all.map((one) => [one.turns.at(-1), one]));
  return [...distinct.values()].sort((a, b) => (a.turns[0]?.index ?? 0) - (b.turns[0]?.index ?? 0)).slice(0, NAMED_MAX);
}

/** What a story shows of it. */
export const eventsOf = ({ call, turns: [first], steps }: Endless): readonly TraceEvent[] =>
  [call, first, ...steps].flatMap((event) => event ?? []);

/** For `Story.waiting`. */
export function endlessLines({ turns, steps }: Endless): readonly string[] {
  const [first, last] = [turns[0], turns.at(-1)];
  if (first === undefined || last === undefined) return [];
  return [
    `${last.node} ${plainWords(last)}: ${counted(turns.length, 'time')} for one operation since ${(first.at / 1_000_000).toFixed(4)} s`,
    ...steps.slice(1).map((step) => `  then ${step.node} ${plainWords(step)}`),
  ];
}
