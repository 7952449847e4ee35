/** Puts the chosen happenings of a failure into lines, and compares the run with one that passes. */
import type { Run } from '../../src/core/run.js';
import type { TraceEvent } from '../../src/core/trace.js';
import { assertionIn } from '../headline.js';
import { counted } from '../text.js';
import { dataOf, distinct, doerOf, type Happening, Happenings, hostIn, isTrouble, patternOf, hasStatus5xx, shapeOf } from './happenings.js';
import { endlessLines } from './endless.js';
import { EventNotes } from './event-notes.js';
import { inFlightNotes } from './in-flight.js';
import { Selection } from './selection.js';
import { waitingOf } from './stall.js';
import type { Parting, Story, StoryLine } from './story.js';
import { unfinishedLines } from './unfinished.js';

const PARTING_LINES_MAX = 4;

export interface PassingRun {
  /** See `Parting.change`. */
  readonly change: string;
  readonly trace: readonly TraceEvent[];
  /** All later times differ a little, and so do the numbers that follow from them. */
  readonly isRetimed?: boolean;
}

/** What reruns of the case have shown. */
export interface Reruns {
  /** Labels of the faults that the failure needs. */
  readonly needed?: readonly string[] | undefined;
  readonly passing?: PassingRun | undefined;
}

export interface Told {
  readonly story: Story;
  /** The indices of more events that led there. */
  readonly related: readonly number[];
}

function lineOf(one: Happening, isInline: boolean): StoryLine {
  const { index, at, host, kind, words, source, result, output } = one;
  const hasResult = kind === 'request' && isInline;
  const isOut = kind === 'response' && one.event.body.type === 'send';
  const peer = kind === 'message' ? hostIn(one.event, 'to') : one.peer;
  const direction = peer === undefined ? undefined : isOut || kind === 'message' ? 'out' : hasResult || kind === 'access' ? 'both' : 'in';
  const [first = '', ...further] = (hasResult ? `${words} -> ${result ?? 'no response'}` : words).split('\n');
  const rest = [...further, ...(output?.rest ?? [])];
  return { index, at, host, source, peer, direction, rest: rest.length === 0 ? undefined : rest, words: first };
}

const mayRepeat = ({ kind, output, event }: Happening): boolean =>
  kind === 'crash' || output?.isTrouble === true || event.body.type === 'closing';

function linesOf(selection: Selection, run: Run): readonly StoryLine[] {
  const { happenings, failure, hits, trail } = selection;
  const witnesses = new Set([
    ...(run.violations[0]?.witnesses ?? []),
    ...selection.witnesses.map(({ call, result }) => (result ?? call).index),
  ]);
  const chosen = selection.chosen();
  const isEcho = (one: Happening): boolean => one.kind === 'response' && one.within !== undefined;
  const parents = new Set(chosen.flatMap((one) => (isEcho(one) ? [] : (one.within ?? []))));
  for (const { inFlight } of hits) for (const request of inFlight.requests) if (chosen.includes(request)) parents.add(request);
  const numbers = new Map(chosen.filter((one) => parents.has(one)).map((one, nth) => [one, nth + 1]));
  // Most requests show their response in their own line.
  const interrupted = new Set(hits.flatMap(({ inFlight }) => inFlight.requests));
  const isApart = (one: Happening): boolean => parents.has(one) && (interrupted.has(one) || hasStatus5xx(one));
  const responses = chosen
    .filter(isApart)
    .flatMap(({ response }) => (response !== undefined && response.index < (failure?.index ?? Infinity) ? [response] : []));
  // The trace has an expiry only where a command finds it out.
  const shown = [...new Set([...chosen.filter((one) => !isEcho(one)), ...responses])].sort((a, b) => a.at - b.at || a.index - b.index);
  const nameOf = (request: Happening): string =>
    numbers.has(request) ? `request ${numbers.get(request)}` : `${request.request} from ${request.peer}`;
  const races = selection.mainRaces.filter(({ read, other, write }) => [read, other, write].every((one) => shown.includes(one)));
  const repeats = (one: Happening): number =>
    happenings.all.filter((other) => other.kind === one.kind && shapeOf(other) === shapeOf(one)).length;
  const eventNotes = new EventNotes(
    happenings.trace,
    shown.map(({ words }) => words),
  );
  return shown.map((one): StoryLine => {
    const hit = hits.find(({ line }) => line === one);
    const race = races.find(({ write }) => write === one);
    const notes = [
      ...(hit === undefined ? [] : inFlightNotes(hit.inFlight, hit.strike, happenings.all, nameOf)),
      ...(race === undefined
        ? []
        : [raceNote(race.data, race.read, race.other, one.within === undefined ? doerOf(one) : nameOf(one.within))]),
      ...selection.nearest.notesOf(one),
      ...(selection.hiddenIds.has(one) ? [`the rest of it contains ${selection.hiddenIds.get(one)}`] : []),
      ...(one === failure ? (trail?.notes() ?? []) : []),
      ...(mayRepeat(one) && repeats(one) > 1 ? [`this happens ${counted(repeats(one), 'time')} in the run`] : []),
      ...(selection.hasSubjects && one.kind === 'other' ? eventNotes.of(one.event, one === failure || witnesses.has(one.index)) : []),
    ];
    const isRace = races.some(({ read, other, write }) => [read, other, write].includes(one));
    return {
      ...lineOf(one, !isApart(one)),
      // The report begins with the whole message of an assertion.
      ...(one === failure && assertionIn(run) !== undefined && { rest: undefined }),
      request: numbers.get(one) ?? (one.within === undefined ? undefined : numbers.get(one.within)),
      opens: numbers.has(one) || undefined,
      mark: one === failure ? 'failure' : witnesses.has(one.index) ? 'witness' : hit !== undefined ? 'fault' : isRace ? 'race' : undefined,
      notes: notes.length === 0 ? undefined : notes,
    };
  });
}

function raceNote(data: string, read: Happening, other: Happening, who: string): string {
  if (read.kind === 'request') return `${doerOf(other)} got in between this request of ${who} and its previous one, ${read.request}`;
  const what = `${who} read ${data.replace(/^file [^:]*:/, 'file ')}`;
  const change =
    other.note?.kind === 'expiry'
      ? 'the key has expired'
      : `${other.within === undefined ? doerOf(other) : 'another request'} has written to it`;
  return `since ${what}, ${change}`;
}

const isWork = ({ kind }: Happening): boolean => kind !== 'fault' && kind !== 'other';
/** A request looks the same until its response. */
const stepOf = (one: Happening): string => (one.kind === 'request' ? `${one.host} ${one.words}` : shapeOf(one));

function commonLength(ours: readonly Happening[], theirs: readonly Happening[], keyOf: (one: Happening) => string): number {
  const first = ours.findIndex((one, nth) => theirs[nth] === undefined || keyOf(one) !== keyOf(theirs[nth]));
  return first === -1 ? ours.length : first;
}

/** Compares only what concerns the failure: other work shifts with every change. */
function partingOf(selection: Selection, { change, isRetimed }: PassingRun, passing: Happenings): Parting | undefined {
  const { data, hits, loops, failure } = selection;
  const hosts = new Set(hits.map(({ strike }) => strike.host));
  const requests = new Set(hits.flatMap(({ inFlight }) => inFlight.requests.map(stepOf)));
  const concerns = (one: Happening): boolean => {
    if (!isWork(one) || one.note?.kind === 'sync' || loops?.patterns.has(patternOf(one)) === true) return false;
    if (dataOf(one).some((name) => data.includes(name)) || (one.within !== undefined && requests.has(stepOf(one.within)))) return true;
    if (one.kind === 'strike' || one.kind === 'crash') return hosts.has(one.host);
    if (loops !== undefined) return one.writes.length > 0 || one.kind === 'output' || one.kind === 'request' || one.kind === 'lock-wait';
    const isHit = hosts.has('') || hosts.has(doerOf(one)) || hosts.has(one.host);
    return (data.length === 0 || requests.size === 0) && isHit && (one.writes.length > 0 || one.kind === 'output' || one.kind === 'error');
  };
  const ours = selection.happenings.all.filter((one) => one === failure || concerns(one));
  const theirs = passing.all.filter(concerns);
  const common = commonLength(ours, theirs, isRetimed === true ? patternOf : stepOf);
  const stuckAt = Math.max(
    0,
    ...hits.map(({ strike }) => strike.at),
    ours.findLast((one) => one.kind === 'output' && !isTrouble(one))?.at ?? 0,
  );
  const next = (some: readonly Happening[], others: readonly Happening[]): readonly StoryLine[] => {
    const rest = some.slice(common);
    if (loops === undefined) return rest.slice(0, PARTING_LINES_MAX).map((one) => lineOf(one, true));
    // What a stuck run lacks may come long after the runs have parted.
    const shared = new Set(
      others
        .slice(common)
        .filter((one) => some === ours || one.at > stuckAt)
        .map(patternOf),
    );
    const own = distinct(rest, 'first').filter((one) => !shared.has(patternOf(one)));
    const ends = own.length <= PARTING_LINES_MAX + 1 ? own : [...own.slice(0, 2), ...own.slice(1 - PARTING_LINES_MAX)];
    return ends.map((one) => lineOf(one, true));
  };
  if (common === ours.length) return undefined;
  const [failing, passes] = [next(ours, theirs), next(theirs, ours)];
  const isEmpty = passes.length === 0 && failing.every(({ index }) => index === failure?.index);
  return isEmpty ? undefined : { change, isOnlyDifferences: loops !== undefined, failing, passing: passes };
}

export function tell(run: Run, trace: readonly TraceEvent[], { needed, passing }: Reruns = {}): Told {
  const own = passing && new Happenings(trace);
  // In another run, a workload's numbers belong to other operations. The trail of a value has a comparison of its own.
  const passes =
    passing === undefined || run.violations[0]?.wrongValues !== undefined ? undefined : new Happenings(passing.trace, own?.hasSteps);
  const work = passes === undefined ? [] : (own?.all.filter(isWork) ?? []);
  const partsAt = work[commonLength(work, passes?.all.filter(isWork) ?? [], (one) => `${one.at} ${stepOf(one)}`)]?.index;
  const selection = new Selection(run, trace, { needed, partsAt });
  const { happenings, bars, loops } = selection;
  const parting = passing === undefined || passes === undefined ? undefined : partingOf(selection, passing, passes);
  const lines = linesOf(selection, run);
  const shown = new Set(lines.map(({ index }) => index));
  const story: Story = {
    lines,
    bars: bars
      .filter(({ statements }) => statements.some(({ index }) => shown.has(index)))
      .map(({ kind, host, from, to, title }) => ({ kind, host, from, to, title })),
    waiting:
      loops === undefined
        ? [...(run.waiting ?? []), ...selection.unfinished.flatMap(unfinishedLines), ...selection.endless.flatMap(endlessLines)]
        : waitingOf(happenings, bars, loops, run),
    ...(parting === undefined ? {} : { parting }),
  };
  return { story, related: selection.weights.related() };
}
