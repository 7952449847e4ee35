/** Which writes of a request commit together, and which ones run outside its transaction. */
import { joined } from './access.js';
import type { Message } from './observation.js';
import { isMultiplexed, storeKindNamed } from './stores/lookup.js';

/** A transaction, or a write that commits by itself. `from` and `to` are indexes of messages. */
interface Unit {
  readonly protocol: string;
  readonly writes: Message[];
  readonly from: number;
  /** Only of a transaction that has ended. */
  to?: number;
}

function unitsOf(messages: readonly Message[]): readonly Unit[] {
  const units: Unit[] = [];
  const open = new Map<string | number, Unit>();
  for (const [at, message] of messages.entries()) {
    const { protocol, session, connection, isWrite, commits, changesNothing } = message;
    const store = storeKindNamed(protocol);
    if (store === undefined) continue;
    const owner = session ?? connection;
    const ownEdge = store.edgeOf?.(message);
    const edge = message.transaction ?? ownEdge;
    // The messages have the BEGIN of polling without its end, and those of a worker have no BEGIN.
    const isAlone = commits && edge === undefined && (store.edgeOf === undefined || !open.has(owner));
    const known = isAlone || edge === 'begin' ? undefined : open.get(owner);
    if (known === undefined && !isWrite && edge !== 'begin') continue;
    const unit = known ?? { protocol, writes: [], from: at };
    if (known === undefined) units.push(unit);
    if (isWrite && ownEdge === undefined && changesNothing !== true) unit.writes.push(message);
    if (edge === 'end') unit.to = at;
    if (isAlone || edge === 'end') open.delete(owner);
    else open.set(owner, unit);
  }
  return units;
}

/** A prefix of a table may be a schema, but also another database or host. Only a shared connection rules those out. */
export function shareDatabase(writes: readonly Message[]): boolean {
  const areEqual = (values: readonly unknown[]): boolean => new Set(values).size <= 1;
  if (!areEqual(writes.map(({ protocol }) => protocol))) return false;
  if (areEqual(writes.map(({ connection }) => connection))) return true;
  const prefixes = [...joined(writes).writes].map((source) => source.slice(0, source.lastIndexOf('/') + 1));
  return !writes.some(isMultiplexed) && areEqual(prefixes);
}

/** Whether the writes commit in several steps, and one transaction could hold all of them. */
export function canJoin(messages: readonly Message[]): boolean {
  const writing = unitsOf(messages).filter(({ writes }) => writes.length > 0);
  return writing.length > 1 && shareDatabase(writing.flatMap(({ writes }) => writes));
}

export interface OutsideWrite {
  readonly write: Message;
  /** Relative to the transaction. */
  readonly when: 'before' | 'during' | 'after';
  readonly hasOwnTransaction: boolean;
}

export interface Split {
  readonly inside: readonly Message[];
  readonly outside: readonly OutsideWrite[];
}

/** The writes to one store, by whether they are in its first transaction. A transaction that only reads counts if a write runs meanwhile. */
export function splitsOf(messages: readonly Message[]): readonly Split[] {
  const all = unitsOf(messages);
  return [...new Set(all.map(({ protocol }) => protocol))].flatMap((protocol) => {
    const units = all.filter((unit) => unit.protocol === protocol);
    const beside = (main: Unit): readonly OutsideWrite[] =>
      units.flatMap((unit) => {
        const later = unit.from < (main.to ?? 0) ? 'during' : 'after';
        const when = unit.from < main.from ? 'before' : later;
        return unit === main ? [] : unit.writes.map((write): OutsideWrite => ({ write, when, hasOwnTransaction: unit.to !== undefined }));
      });
    const main = units.find((one) => one.to !== undefined && (one.writes.length > 0 || beside(one).some(({ when }) => when === 'during')));
    return main === undefined ? [] : [{ inside: main.writes, outside: beside(main) }];
  });
}
