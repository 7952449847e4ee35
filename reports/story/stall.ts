/** For a run that got stuck: who waits for what and since when, and the last progress. */
import { isAbandoned, isUsualWait } from '../../src/core/observed.js';
import type { Micros } from '../../src/core/ports.js';
import { type Run } from '../../src/core/run.js';
import { roughly, type TraceEvent } from '../../src/core/trace.js';
import { counted } from '../text.js';
import { fieldOf, type Happening, type Happenings, hostIn, isTrouble, patternOf, requestText } from './happenings.js';
import type { Transaction } from './in-flight.js';
import type { Operation } from './operations.js';
import { shownText } from '../plain-events.js';

const WAITS_MAX = 8;
const REPEATED_MAX = 3;
/** So often in the last half of the wait, something is a loop. */
const LOOP_MIN = 3;
/** Shorter waits are the normal work of a host. */
const WAIT_MICROS_MIN: Micros = 1_000_000;

const exchangeOf = ({ statement, result, words }: Happening): string =>
  statement ? `${statement}${result ? ` -> ${shownText(result)}` : ''}` : words;

export const isStall = ({ verdict, violations: [violation], pending, waiting }: Run): boolean =>
  waiting !== undefined || (violation === undefined ? verdict !== 'crash' && pending.length > 0 : violation.isTimeout === true);

export interface Loops {
  /** The latest turn of each thing that goes on repeating, with how often it came since the last progress. */
  readonly turns: ReadonlyMap<Happening, number>;
  readonly patterns: ReadonlySet<string>;
  /** What happened before only repetitions followed, latest last. */
  readonly progress: readonly Happening[];
}

/** @param operations those of a workload. Its clients repeat themselves in every run, and the last one makes the final reads. */
export function loopsOf(all: readonly Happening[], endMicros: Micros, operations: readonly Operation[]): Loops {
  const clients = new Set(operations.map(({ call }) => call.host));
  const workedUntil = operations.findLast(({ call }) => call.host !== operations.at(-1)?.call.host)?.result?.at ?? 0;
  const sinceMicros = Math.max(endMicros / 2, workedUntil);
  const counts = new Map<string, number>();
  const isWork = ({ kind, host }: Happening): boolean => kind !== 'fault' && kind !== 'other' && host !== 'test';
  const work = all.filter(isWork);
  for (const one of work) if (one.at > sinceMicros) counts.set(patternOf(one), (counts.get(patternOf(one)) ?? 0) + 1);
  const patterns = new Set([...counts].filter(([, count]) => count >= LOOP_MIN).map(([pattern]) => pattern));
  const progress = work.filter((one) => !patterns.has(patternOf(one)));
  const latest = new Map<string, readonly [Happening, number]>();
  for (const one of work) {
    const pattern = patternOf(one);
    // A pattern ignores digits, even in the names of hosts.
    const key = `${one.host} ${one.peer ?? hostIn(one.event, 'to')} ${pattern}`;
    const isRead = clients.has(one.peer ?? one.host) && !isTrouble(one);
    if (patterns.has(pattern) && !isRead && one.index > (progress.at(-1)?.index ?? -1))
      latest.set(key, [one, (latest.get(key)?.[1] ?? 0) + 1]);
  }
  return { turns: new Map(latest.values()), patterns, progress };
}

const SUBSCRIBES = /^(?:listen|[ps]?subscribe) \S+/i;

interface LostSubscription {
  readonly subscribed: Happening;
  /** What ended its connection. */
  readonly lost: Happening;
}

/** LISTEN and SUBSCRIBE end with their connection. These were not sent again, although their process still runs. One for each host. */
function lostSubscriptions(all: readonly Happening[]): readonly LostSubscription[] {
  const latest = new Map<string, Happening>();
  for (const one of all) {
    const [command] = (one.kind === 'access' && one.note === undefined && SUBSCRIBES.exec(one.event.observed?.request ?? '')) || [];
    if (command !== undefined) latest.set(`${one.peer} ${command.replace(/[\w-]*\d[\w-]*/g, '#')}`, one);
  }
  const lostOnes = [...latest.values()].flatMap((subscribed) => {
    const later = all.filter(({ index, note }) => index > subscribed.index && note === undefined);
    const ends = (one: Happening, host: string | undefined): boolean =>
      one.host === host && ['kill', 'crash', 'exit'].includes(one.event.body.type);
    const isTerminated = ({ event }: Happening): boolean =>
      fieldOf(event, 'pid') === fieldOf(subscribed.event, 'pid') && String(fieldOf(event, 'sqlstate')).startsWith('57P');
    const lost = later.find((one) => ends(one, subscribed.host) || isTerminated(one));
    return lost === undefined || later.some((one) => ends(one, subscribed.peer)) ? [] : [{ subscribed, lost }];
  });
  return lostOnes.filter((one) => lostOnes.find(({ subscribed }) => subscribed.peer === one.subscribed.peer) === one);
}

/** Transactions that block others although their client has died, each with that death. A machine without power closes no connection. */
function orphansOf(all: readonly Happening[], bars: readonly Transaction[]): readonly (readonly [Transaction, Happening])[] {
  const numberOf = ({ statements: [first] }: Transaction): unknown => first && fieldOf(first.event, 'transaction');
  const blocks = (bar: Transaction, { kind, to, database, statements: [wait] }: Transaction): boolean => {
    if (kind !== 'lock-wait' || to !== -1 || database !== bar.database || wait === undefined) return false;
    const blockers = fieldOf(wait.event, 'blockers') as readonly { readonly transaction: number }[];
    return blockers.some(({ transaction }) => transaction === numberOf(bar));
  };
  return bars.flatMap((bar) => {
    if (bar.kind !== 'transaction' || !bars.some((wait) => blocks(bar, wait))) return [];
    const death = all.find(({ index, host, note }) => index === bar.to && host === bar.host && note === undefined);
    const ends = ({ index, host, event }: Happening): boolean =>
      index > bar.to && host === bar.database && fieldOf(event, 'transaction') === numberOf(bar) && isAbandoned(event.body.type);
    return death === undefined || all.some(ends) ? [] : [[bar, death] as const];
  });
}

/** Its server is handling it, and took as long for the previous request of the same form. */
function isHealthyPoll(request: TraceEvent, happenings: Happenings, endMicros: Micros): boolean {
  const handled = happenings.handledOf(request);
  if (handled === undefined || handled.response !== undefined) return false;
  const formOf = (one: Happening): string => patternOf({ ...one, result: undefined });
  const previous = happenings.all.findLast(
    (one) => one.response !== undefined && one.host === handled.host && one.peer === handled.peer && formOf(one) === formOf(handled),
  );
  return previous?.response !== undefined && isUsualWait(endMicros - handled.at, previous.response.at - previous.at);
}

const place = (source: string | undefined): string => (source === undefined ? '' : `  (${source})`);

export function waitingOf(happenings: Happenings, bars: readonly Transaction[], loops: Loops, run: Run): readonly string[] {
  const { simMicros: endMicros, waiting: onConnections = [] } = run;
  const { all, trace, unanswered } = happenings;
  const since = (at: Micros): string => `since ${(at / 1_000_000).toFixed(4)} s, for ${roughly(endMicros - at)}`;
  const isLong = (at: Micros): boolean => endMicros - at >= Math.min(WAIT_MICROS_MIN, endMicros / 2);
  const waits: { readonly text: string; readonly source: string | undefined }[] = [];
  const polls = [...unanswered.values()].filter((request) => isHealthyPoll(request, happenings, endMicros));
  for (const request of [...unanswered.values()].filter((one) => isLong(one.at) && !polls.includes(one))) {
    const handled = happenings.handledOf(request);
    const state =
      handled === undefined
        ? 'which never handled it'
        : handled.response === undefined
          ? 'which has not responded'
          : 'whose response got lost';
    const text = `${request.node} waits for the response to ${requestText(request)} from ${hostIn(request, 'to')}, ${state}, ${since(request.at)}`;
    waits.push({ text, source: request.source });
  }
  for (const [{ host, title, database, statements }, death] of orphansOf(all, bars)) {
    const text = `${database} keeps ${title} and its locks, although that process of ${host} has been dead ${since(death.at)}`;
    waits.push({ text: `${text}; only the server's keep-alive or a timeout would end it`, source: statements.at(-1)?.source });
  }
  for (const { kind, host, title, statements, database } of bars.filter(({ to }) => to === -1)) {
    const last = statements.at(-1);
    if (last === undefined || !isLong(last.at)) continue;
    const text = kind === 'lock-wait' ? `${database} ${title}` : `${host} keeps ${title} open; its last statement was ${exchangeOf(last)}`;
    waits.push({ text: `${text}, ${since(last.at)}`, source: last.source });
  }
  for (const { subscribed, lost } of lostSubscriptions(all)) {
    const text = `${subscribed.peer} has lost its connection with ${subscribed.event.observed?.request}, and has not sent that again ${since(lost.at)}`;
    waits.push({ text, source: subscribed.source });
  }
  const named = new Set(waits.map(({ source }) => source));
  const seen = new Set<string>();
  // The test mostly waits for its hosts, so what they wait for comes first.
  const awaiting = (trace.at(-1)?.observed?.awaiting ?? []).toSorted((a, b) => Number(a.node === 'test') - Number(b.node === 'test'));
  for (const { node, source, sinceMicros } of awaiting) {
    if (named.has(source) || seen.has(`${node} ${source}`) || !isLong(sinceMicros)) continue;
    if (polls.some((poll) => sinceMicros >= poll.at && (node === poll.node || node === hostIn(poll, 'to')))) continue;
    seen.add(`${node} ${source}`);
    const sent = all.findLast((one) => one.source === source && one.kind !== 'response' && one.peer === node && one.at >= sinceMicros);
    const what = sent === undefined ? '' : `; it last sent ${sent.host}: ${exchangeOf(sent)}`;
    waits.push({ text: `${node} awaits a promise ${since(sinceMicros)}${what}`, source });
  }
  const repeated = [...loops.turns].sort(([, a], [, b]) => b - a).slice(0, REPEATED_MAX);
  const last = loops.progress.at(-1);
  const idle = repeated.length > 0 ? 'only repetitions happen' : 'nothing happens';
  return [
    ...onConnections,
    ...waits.slice(0, WAITS_MAX).map(({ text, source }) => text + place(source)),
    ...(waits.length > WAITS_MAX ? [`and ${counted(waits.length - WAITS_MAX, 'more wait')}`] : []),
    ...(repeated.length === 0 && (last === undefined || loops.patterns.size > 0) ? [] : [`${idle} ${since(last?.at ?? 0)}`]),
    ...repeated.map(([one, count]) => `  ${counted(count, 'time')}: ${one.host} ${one.words}${place(one.source)}`),
  ];
}
