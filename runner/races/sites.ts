/**
 * Tells apart two bugs of one route, so that accepting one does not hide the other. The token endpoint of OAuth has a race in each of its grants,
 * and one handler may lose both a view and a payment. One bug also shows in many trials, so only clear evidence separates two sites.
 */
import type { Change } from '../../src/races/judge/changes.js';
import { isWithin, unique } from '../../src/races/judge/paths.js';
import { consultedBy, type Message } from '../../src/races/observation.js';
import type { Profile } from '../../src/races/profile.js';
import { isNamed, type MessageName } from '../../src/races/trial.js';

/** The code that a request runs. */
export interface Handler {
  readonly route: string;
  readonly operation: string;
  /** The signatures of its writes to the wrong data, or of all its writes if it has no such one. */
  readonly writes: readonly string[];
}

/** Where a bug is, as far as one trial shows it. */
export interface Site {
  /** Those that may have the bug. */
  readonly handlers: readonly Handler[];
  /** The paths of the wrong data. Empty for an interruption, where one missing transaction leaves other data wrong at each step. */
  readonly cells: readonly string[];
  /** All paths of wrong data, including those of later races in the same trial. */
  readonly allCells?: readonly string[] | undefined;
  /** The signature of the write that comes too late after its read. */
  readonly lateWrite?: string | undefined;
  /** An outside route, a webhook, a job or an uncaught error. */
  readonly subject?: string | undefined;
}

export const cellsOf = (changes: readonly Change[]): readonly string[] => unique(changes.map(({ path }) => path));

const writesTo = (sources: readonly string[], messages: readonly Message[]): readonly Message[] =>
  messages.filter(({ isWrite, writes }) => isWrite && sources.some((source) => writes.has(source)));

export function handlerOf({ route, operation, result: { messages } }: Profile, sources: readonly string[]): Handler {
  const wrong = writesTo(sources, messages);
  const writes = wrong.length > 0 ? wrong : messages.filter(({ isWrite }) => isWrite);
  return { route, operation, writes: unique(writes.map(({ signature }) => signature)) };
}

/**
 * A trial may show two races at once. It then stands for the first: that of the first write after the hold to wrong data that the request has read.
 * @param holdAt undefined if the other request was held
 */
export function gapOf(
  { result: { messages } }: Profile,
  holdAt: MessageName | undefined,
  changes: readonly Change[],
): Pick<Site, 'cells' | 'allCells' | 'lateWrite'> {
  const heldAt = messages.findIndex((message) => isNamed(message, holdAt));
  const consulted = consultedBy(messages);
  const contested = changes.map(({ source }) => source).filter((source) => consulted.has(source));
  const [late] = writesTo(contested, messages.slice(Math.max(0, heldAt)));
  const cells = cellsOf(changes.filter(({ source }) => late?.writes.has(source) ?? true));
  return { cells, allCells: cellsOf(changes).toSorted(), lateWrite: late?.signature };
}

function isSameHandler(a: Handler, b: Handler): boolean {
  if (a.route !== b.route || a.operation !== b.operation) return false;
  return a.writes.length === 0 || b.writes.length === 0 || a.writes.some((signature) => b.writes.includes(signature));
}

export const shareHandler = (a: Site, b: Site): boolean => a.handlers.some((own) => b.handlers.some((other) => isSameHandler(own, other)));

export const haveOtherSubjects = (a: Site, b: Site): boolean =>
  a.subject !== undefined && b.subject !== undefined && a.subject !== b.subject;

/**
 * A statement that saves a whole row overwrites another column with each partner, and is still one bug. So is a registration that stores all its
 * rows twice, whichever insert of its transaction is held.
 */
export function haveOtherData(a: Site, b: Site): boolean {
  if (a.cells.length === 0 || b.cells.length === 0) return false;
  if (a.lateWrite !== undefined && a.lateWrite === b.lateWrite) return false;
  if (a.allCells !== undefined && String(a.allCells) === String(b.allCells)) return false;
  return !a.cells.some((own) => b.cells.some((other) => isWithin(own, other) || isWithin(other, own)));
}
