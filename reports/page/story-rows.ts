/** The lines of a story as rows of the diagram, and the order of their lanes. */
import type { StoryLine } from '../story/story.js';
import type { EventTable, PageEvent } from './event-table.js';

export interface Row extends PageEvent {
  readonly line?: StoryLine;
  /** Among generated calls: whether it is a response of the code under test. */
  readonly isEffect?: boolean;
}

/** Whether the lines bring their own arrows. Otherwise, those follow from the causes of their events. */
export const havePeers = (lines: readonly StoryLine[]): boolean => lines.some(({ peer }) => peer !== undefined);

/** @param events absent for another run than that of the page. */
export const rowsOf = (lines: readonly StoryLine[], events?: EventTable): readonly Row[] =>
  lines.map((line) => {
    const { index, at, host, words } = line;
    const { type = '', incarnation = 0, cause = -1 } = events?.get(index) ?? {};
    return { index, at, host, words, type, incarnation, cause: havePeers(lines) ? -1 : cause, line };
  });

/** The rows with one more in its place, unless they have it. */
export function withRow(rows: readonly Row[], row: Row | undefined): readonly Row[] {
  if (row === undefined || rows.some(({ index }) => index === row.index)) return rows;
  const after = rows.findIndex(({ index }) => index > row.index);
  return rows.toSpliced(after === -1 ? rows.length : after, 0, row);
}

/** Callers stand left of the hosts that they call, so that no arrow crosses the text of its row. */
export function lanesOf(lines: readonly StoryLine[]): readonly string[] {
  const hosts = [...new Set(lines.flatMap(({ host, peer }) => (peer === undefined ? [host] : [peer, host])))];
  const depths = new Map(hosts.map((host) => [host, 0]));
  const calls = lines.filter(({ peer, host, direction }) => peer !== undefined && peer !== host && direction !== 'out');
  // Hosts that call each other would move to the right for ever.
  for (let round = 0; round < Math.min(hosts.length, 3); round++) {
    for (const { peer = '', host } of calls) depths.set(host, Math.max(depths.get(host) ?? 0, (depths.get(peer) ?? 0) + 1));
  }
  const isCalling = (host: string): boolean => calls.some(({ peer }) => peer === host);
  return hosts.sort((a, b) => (depths.get(a) ?? 0) - (depths.get(b) ?? 0) || Number(isCalling(a)) - Number(isCalling(b)));
}
