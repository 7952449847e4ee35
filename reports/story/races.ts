/** Finds where one piece of work reads data, another one changes it, and the first then writes by what it has read. */
import { doerOf, type Happening, rejectionOf, rootOf } from './happenings.js';

export interface Race {
  readonly data: string;
  readonly read: Happening;
  /** The write or expiry in between. */
  readonly other: Happening;
  readonly write: Happening;
}

/** A request, or else the host that does it on its own. The expiry of a key is nobody's. */
export function actorOf(happening: Happening): Happening | string {
  if (happening.note?.kind === 'expiry') return '';
  const outer = happening.within === undefined ? undefined : rootOf(happening);
  return outer ?? doerOf(happening);
}

/** The numbers and strings after WHERE, which usually say which row is meant. */
export const rowsOf = ({ statement = '', event }: Happening): readonly string[] =>
  'pid' in event.body ? (/ where (.*)/i.exec(statement)?.[1]?.match(/'[^']*'|\b\d+\b/g) ?? []) : [];

function mayConflict(one: Happening, other: Happening): boolean {
  const [ours, theirs] = [rowsOf(one), rowsOf(other)];
  return ours.length === 0 || theirs.length === 0 || ours.some((row) => theirs.includes(row));
}

/** Writes that are looked at for each read, and reads that are kept for each actor. */
const ACCESSES_MAX = 50;

/** In the order of their last writes. A write that has failed changes nothing. */
export function racesOn(data: string, happenings: readonly Happening[]): readonly Race[] {
  const races: Race[] = [];
  /** Since the actor's last write, latest first. A read replaces the earlier ones of its rows. */
  const openReads = new Map<Happening | string, readonly Happening[]>();
  const writes: Happening[] = [];
  for (const one of happenings) {
    const actor = actorOf(one);
    if (one.writes.includes(data) && one.note?.kind !== 'sync') {
      const recent = writes.slice(-ACCESSES_MAX);
      const [race] = (openReads.get(actor) ?? [])
        .filter((read, at) => at === 0 || mayConflict(read, one))
        .flatMap((read): readonly Race[] => {
          const other = recent.find((write) => write.index > read.index && actorOf(write) !== actor && mayConflict(read, write));
          return other === undefined ? [] : [{ data, read, other, write: one }];
        });
      if (race !== undefined) races.push(race);
      if (rejectionOf(one) === undefined) writes.push(one);
      openReads.delete(actor);
    }
    if (one.reads.includes(data) && one.kind !== 'lock-wait') {
      const ofOtherRows = (openReads.get(actor) ?? []).filter((read) => !mayConflict(read, one));
      openReads.set(actor, [one, ...ofOtherRows].slice(0, ACCESSES_MAX));
    }
  }
  return races;
}
