/** What a host was in the middle of at one moment: requests, transactions, unsynced writes, and the lines at which it waited. */
import { isAbandoned } from '../../src/core/observed.js';
import type { NodeId } from '../../src/core/ports.js';
import { shownText } from '../plain-events.js';
import { counted } from '../text.js';
import { doerOf, fieldOf, type Happening, type Happenings } from './happenings.js';
import type { StoryBar } from './story.js';

const NAMED_MAX = 3;
const ENDS_TRANSACTION = /\b(?:COMMIT|ROLLBACK)$|^PREPARE/;
/** It ends the transaction even if it fails. */
const IS_COMMIT = /^(?:commit|end);?$/i;

export interface Transaction extends StoryBar {
  readonly database: NodeId;
  readonly statements: readonly Happening[];
}

const isEnd = ({ event: { body } }: Happening): boolean => body.type === 'kill' || body.type === 'crash' || body.type === 'exit';

/** Transactions and waits for locks. Both end with either of their processes. */
export function barsOf({ all }: Happenings): readonly Transaction[] {
  const bars: Transaction[] = [];
  const open = new Map<string, Transaction & { statements: Happening[] }>();
  const close = (key: string, to: number): void => {
    const bar = open.get(key);
    if (open.delete(key) && bar !== undefined) bars.push({ ...bar, to });
  };
  for (const one of all) {
    const { event, host: database, index } = one;
    if (one.note === undefined && isEnd(one))
      for (const [key, bar] of open) if ([bar.host, bar.database].includes(database)) close(key, index);
    if (one.note !== undefined || !('pid' in event.body)) continue;
    const session = `${database} ${String(event.body.pid)}`;
    const number = Number(fieldOf(event, 'transaction'));
    // A transaction of MongoDB may use several connections.
    const transaction = `transaction ${database} ${number}`;
    const begun = { host: doerOf(one), database, from: index, to: -1, statements: [one] };
    if (one.kind === 'lock-wait') {
      if (!open.has(`wait ${session}`)) open.set(`wait ${session}`, { ...begun, kind: 'lock-wait', title: one.words });
      continue;
    }
    close(`wait ${session}`, index);
    if (isAbandoned(event.body.type)) close(transaction, index);
    if (number === 0 || isAbandoned(event.body.type)) continue;
    const known = open.get(transaction);
    if (known === undefined) open.set(transaction, { ...begun, kind: 'transaction', title: `transaction ${number}` });
    else known.statements.push(one);
    const [sql, result] = [String(fieldOf(event, 'body')), String(fieldOf(event, 'result'))];
    const showsEnd = IS_COMMIT.test(sql) || (ENDS_TRANSACTION.test(result) && !/\bto\b/i.test(sql));
    if (showsEnd || fieldOf(event, 'endsTransaction') === true) close(transaction, index);
  }
  return [...bars, ...open.values()].sort((a, b) => a.from - b.from);
}

export interface InFlight {
  readonly requests: readonly Happening[];
  readonly transactions: readonly Transaction[];
  readonly unsynced: readonly Happening[];
}

const isBelow = (one: Happening, request: Happening): boolean =>
  one.within !== undefined && (one.within === request || isBelow(one.within, request));

const isDiskCrash = ({ note, event }: Happening): boolean => note === undefined && fieldOf(event, 'operation') === 'crash';

/** Everything that happens on behalf of a request, also on other hosts. */
export const partsOf = (request: Happening, all: readonly Happening[]): readonly Happening[] => all.filter((one) => isBelow(one, request));

/** @param host undefined for all hosts. */
export function inFlightAt(index: number, host: NodeId | undefined, happenings: Happenings, bars: readonly Transaction[]): InFlight {
  const before = happenings.all.filter((one) => one.index < index);
  const ends = new Map(before.filter((one) => one.note === undefined && isEnd(one)).map((one) => [one.host, one.index]));
  const concerns = (...hosts: readonly (NodeId | undefined)[]): boolean => host === undefined || hosts.includes(host);
  const served = new Set(before.flatMap((one) => (one.host === host && one.within !== undefined ? [one.within] : [])));
  const requests = before.filter(
    (one) =>
      one.kind === 'request' &&
      (one.response?.index ?? Infinity) > index &&
      one.index > (ends.get(one.host) ?? -1) &&
      (concerns(one.host, one.peer) || served.has(one)),
  );
  const transactions = bars.filter(
    (bar) => bar.kind === 'transaction' && bar.from < index && (bar.to === -1 || bar.to >= index) && concerns(bar.host, bar.database),
  );
  let unsynced: Happening[] = [];
  for (const one of before.filter((each) => each.host === host)) {
    // A rename is durable with its directory, which it names last.
    if (one.note?.kind === 'sync') unsynced = unsynced.filter(({ writes }) => !one.writes.includes(writes.at(-1) ?? ''));
    if (one.note?.kind === 'unsynced' && one.writes.length > 0) unsynced.push(one);
    if (isDiskCrash(one)) unsynced = [];
  }
  // After a pause, or the kill of a mere process, the writes are still there, and naming them would blame the wrong line.
  const crash = happenings.all.find((one) => one.index >= index && one.host === host && isDiskCrash(one));
  const mayBeLost = crash !== undefined && fieldOf(crash.event, 'outcome') !== 'keep';
  return { requests, transactions, unsynced: mayBeLost ? unsynced : [] };
}

/** One sentence for each thing in flight, beginning with the data that may be lost. @param nameOf such as `request 2`. */
export function inFlightNotes(
  { requests, transactions, unsynced }: InFlight,
  strike: Happening,
  all: readonly Happening[],
  nameOf: (request: Happening) => string,
): readonly string[] {
  const statementsOf = (request: Happening): readonly Happening[] =>
    partsOf(request, all).filter((one) => one.index < strike.index && one.kind === 'access' && one.peer !== undefined);
  const progressOf = (request: Happening): string => {
    const done = statementsOf(request);
    const committed = done.filter(({ event, writes }) => fieldOf(event, 'transaction') === 0 && writes.length > 0).length;
    if (done.length === 0) return '';
    const noun = done.some(({ event }) => 'pid' in event.body) ? 'statement' : 'command';
    return `, after ${counted(done.length, noun)}${committed === 0 ? '' : `; ${counted(committed, 'write')} outside of a transaction, already committed`}`;
  };
  const files = [
    ...new Set(unsynced.map(({ note, source }) => `${shownText(note?.words ?? '')}${source === undefined ? '' : ` (${source})`}`)),
  ];
  const lines = [...new Set((strike.event.observed?.awaiting ?? []).map(({ source }) => source))];
  return [
    ...(files.length === 0 ? [] : [`not synced: ${files.slice(-NAMED_MAX).join('; ')}`]),
    ...requests
      .slice(-NAMED_MAX)
      .map(
        (request) =>
          `in flight: ${nameOf(request)}${progressOf(request)}${request.result === undefined ? '; it never gets a response' : ''}`,
      ),
    ...transactions
      .slice(-NAMED_MAX)
      .map(
        ({ title, host, statements }) =>
          `open: ${title} of ${host}, after ${counted(statements.filter(({ index }) => index < strike.index).length, 'statement')}`,
      ),
    ...(lines.length === 0 ? [] : [`its code was waiting at ${lines.slice(-NAMED_MAX).join(', ')}`]),
  ];
}
