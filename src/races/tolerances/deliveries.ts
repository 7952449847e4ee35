/**
 * When webhooks come twice or out of order, entries that nothing reads may follow the deliveries, such as a log or a history.
 *
 * Needed by: a service that logs each delivery with its path, and then applies the event once.
 * Must not hide: a credit that each delivery adds.
 */
import { joined } from '../access.js';
import { factsIn } from '../facts.js';
import type { FactComparer } from '../judge/comparing.js';
import { leavesIn } from '../judge/paths.js';
import type { Allowance } from '../judge/rules.js';
import { consultedBy, type Message, type Outcome, type Result } from '../observation.js';
import { isCall, routeOf } from '../sources.js';
import type { Tolerance } from './tolerance.js';

/** More entries are excused only if other work was done no more often. Fewer calls may be right for an event that is out of date. */
function traces({ results, state }: Outcome, serial: Outcome, comparer: FactComparer): readonly Allowance[] {
  const effectsIn = (some: readonly Result[]): readonly Message[] =>
    some.flatMap(({ messages }) => messages).filter(({ isWrite, changesNothing }) => isWrite && changesNothing !== true);
  const writesTo = (source: string, some: readonly Result[]): readonly Message[] =>
    effectsIn(some).filter(({ writes }) => writes.has(source));
  const consulted = consultedBy(results.flatMap(({ messages }) => messages));
  const causeMs = serial.callbacks?.[0]?.atMs ?? 0;
  const handling = effectsIn(serial.results).filter(({ atMs }) => atMs >= causeMs);

  const hasMoreIn = (source: string): boolean => factsIn(state, source).length > factsIn(serial.state, source).length;
  const isTrace = (source: string): boolean => {
    const hasMore = hasMoreIn(source);
    if (isCall(source)) return !hasMore;
    const writes = writesTo(source, results);
    // An update that has found no row in this trial shows only in the serial run.
    const isOnlyAppended = [...writes, ...writesTo(source, serial.results)].every(({ verb }) => verb === 'insert');
    if (writes.length === 0 || consulted.has(source) || !isOnlyAppended) return false;
    const work = [...joined(handling).writes].filter((other) => other !== source);
    const isWorkOnce = work.some((other) => writesTo(other, results).length <= writesTo(other, serial.results).length);
    const comesFirst = handling[0]?.writes.has(source) === true && handling[0].commits;
    return !hasMore || isWorkOnce || (work.length > 0 && comesFirst);
  };
  const sources = comparer.differing(state, serial.state).filter(isTrace);
  return sources.map((path) => ({
    path,
    why: 'it follows the deliveries of webhooks, and nothing reads it',
    ...(hasMoreIn(path) && !logsPath(path, serial) && { isDoubtful: true }),
  }));
}

/** Only the path of a webhook tells a log of deliveries from a table of payments. */
function logsPath(source: string, { state, callbacks = [] }: Outcome): boolean {
  const paths = leavesIn(factsIn(state, source)).flatMap(({ value }) =>
    typeof value === 'string' && value.startsWith('/') ? [value] : [],
  );
  return callbacks.some(({ route }) => paths.some((path) => route.endsWith(routeOf('', path))));
}

export const deliveries: Tolerance = {
  id: 'deliveries',
  allows(_state, { delivery }, { comparer }) {
    if (delivery === undefined) return [];
    const { outcome, serial, isLate, allowsDoubtful } = delivery;
    const allowed = traces(outcome, serial, comparer).filter(({ path }) => isLate || !isCall(path));
    return allowed.filter(({ isDoubtful }) => allowsDoubtful || isDoubtful !== true);
  },
};
