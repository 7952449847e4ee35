/** Notices where a program can tell that all its connections share one session of PostgreSQL. */
import type { Caveat } from '../../../core/run.js';
import { codeOf } from '../../../wire/sql-tokens.js';
import { SERIALIZED_ID } from '../../../core/serialized.js';
import { INSTALL } from '../binary/builds.js';

const REMEDY = `The installed version of PGlite has only one session. For concurrent sessions: ${INSTALL}`;

export const SERIALIZED: Caveat = {
  id: SERIALIZED_ID,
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

const LISTENS = /(?:^|;|\bbegin\b)\s*listen\b/i;
const LOCKS = /\bpg_(?:try_)?advisory_(?:xact_)?lock(?:_shared)?"?\s*\(/i;
/** In the body of a routine, also after `then` or in a string that is executed. */
const MAY_LISTEN = /(?:;|'|\$|\b(?:begin|then|else|loop)\b)\s*listen\s/i;
/** A view, a policy or a default keeps SQL that later statements run. A migration that only takes a lock does not. */
const KEEPS_LOCK = new RegExp(String.raw`(?:^|;)\s*(?:create|alter)\b[^;]*${LOCKS.source}`, 'i');
const RUNS_BLOCK = /(?:^|;)\s*do\b/i;
const DEFINES_ROUTINE = /\bcreate\s+(?:or\s+replace\s+)?(?:function|procedure)\b/i;

export class SessionFeatures {
  readonly #connections = new Set<number>();
  readonly #lockers = new Set<number>();
  #listens = false;
  /** Any statement may then take a lock, through a call, a view or a trigger. */
  #keepsLocks = false;

  /**
   * The caveats that apply after this SQL.
   * @param connection undefined for the schema.
   */
  after(sql: string, connection?: number): readonly Caveat[] {
    const code = codeOf(sql);
    if (connection !== undefined) this.#connections.add(connection);
    // The body of a routine or block may be a string, and may execute strings.
    const hasBody = DEFINES_ROUTINE.test(code) || RUNS_BLOCK.test(code);
    this.#listens ||= LISTENS.test(code) || (hasBody && MAY_LISTEN.test(sql));
    if (LOCKS.test(hasBody ? sql : code)) {
      if (DEFINES_ROUTINE.test(code) || KEEPS_LOCK.test(code)) this.#keepsLocks = true;
      else if (connection !== undefined) this.#lockers.add(connection);
    }
    const isShared = this.#connections.size > 1;
    return [
      ...(this.#listens && isShared ? [LISTEN] : []),
      ...(this.#lockers.size > 1 || (this.#keepsLocks && isShared) ? [ADVISORY_LOCKS] : []),
    ];
  }
}
