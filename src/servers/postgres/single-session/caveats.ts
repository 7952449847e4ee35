/** Notices where a program can tell that all its connections share one session of PostgreSQL. */
import type { Caveat } from '../../../core/run.js';
import { INSTALL } from '../binary/builds.js';

const REMEDY = `The installed version of PGlite has only one session. For concurrent sessions: ${INSTALL}`;

export const SERIALIZED: Caveat = {
  id: 'postgres/serialized-transactions',
  text: `postgres() made a connection wait for the transaction of another one, because it runs one transaction at a time. Bugs that need overlapping transactions, such as lost updates, write skew and deadlocks, were not tested. ${REMEDY}`,
};
const LISTEN: Caveat = {
  id: 'postgres/listen',
  text: `LISTEN was used with several connections, which share one session in postgres(). A notification goes to the connection that sends it, so delivery to listeners was not tested. ${REMEDY}`,
};
const ADVISORY_LOCKS: Caveat = {
  id: 'postgres/advisory-locks',
  text: `Advisory locks were used with several connections, which share one session in postgres(). Every connection gets every lock, so mutual exclusion was not tested. ${REMEDY}`,
};

const COMMENTS_AND_STRINGS = /--.*|\/\*[^]*?\*\/|'[^']*'/g;
const LISTENS = /(?:^|;|\bbegin\b)\s*listen\b/i;
const LOCKS = /\bpg_(?:try_)?advisory_(?:xact_)?lock(?:_shared)?"?\s*\(/i;
const DEFINES_ROUTINE = /\bcreate\s+(?:or\s+replace\s+)?(?:function|procedure)\b/i;

export class SessionFeatures {
  readonly #connections = new Set<number>();
  readonly #lockers = new Set<number>();
  #listens = false;
  /** Any statement may then take a lock, through a call or a trigger. */
  #hasLockingRoutine = false;

  /**
   * The caveats that apply after this SQL.
   * @param connection undefined for the schema.
   */
  after(sql: string, connection?: number): readonly Caveat[] {
    const code = sql.replace(COMMENTS_AND_STRINGS, ' ');
    if (connection !== undefined) this.#connections.add(connection);
    this.#listens ||= LISTENS.test(code);
    // The body of a routine may be a string.
    if (DEFINES_ROUTINE.test(code)) this.#hasLockingRoutine ||= LOCKS.test(sql);
    else if (connection !== undefined && LOCKS.test(code)) this.#lockers.add(connection);
    const isShared = this.#connections.size > 1;
    return [
      ...(this.#listens && isShared ? [LISTEN] : []),
      ...(this.#lockers.size > 1 || (this.#hasLockingRoutine && isShared) ? [ADVISORY_LOCKS] : []),
    ];
  }
}
