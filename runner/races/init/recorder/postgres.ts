/** Follows a connection to PostgreSQL, and reads its rows as INSERT statements. */
import { execFile } from 'node:child_process';
import { unescape } from 'node:querystring';
import {
  type Columns,
  COLUMNS_QUERY,
  declaringView,
  insertsQuery,
  keeping,
  SEQUENCES_QUERY,
} from '../../../../src/races/stores/postgres/inserts.js';
import { DATA_BYTES_MAX, type Database, ROWS_MAX, type State } from '../journal.js';
import { SESSION_QUERY, type SessionCatalog } from './postgres-catalog.js';
import { statementOf } from './postgres-statements.js';
import { hashOf, type Recorder } from './recorder.js';
import type { Address, Send, Session, Statement } from './session.js';

const PROTOCOL_MAJOR = 3;
const TLS_REQUEST = 80_877_103;
/** Below `deadlock_timeout`, so that the recorder gives way to a test that truncates the tables. */
const LOCK_WAIT_MS = 300;
const STATEMENT_BYTES_MAX = 20_000;
const DUMP_MS_MAX = 20_000;
/** An error would abort the test's transaction, and locks would last until its end. A savepoint undoes both. */
const IN_TRANSACTION = ['savepoint kelpie_dst', 'rollback to kelpie_dst; release kelpie_dst'] as const;
/** A serializable reader could make the app's transactions fail. */
const OUTSIDE = ['begin isolation level read committed read only', 'rollback'] as const;
const SETTINGS = `set local lock_timeout = ${LOCK_WAIT_MS}; set local statement_timeout = '10s'; set local datestyle = iso;
  set local intervalstyle = postgres; set local extra_float_digits = 3; set local idle_in_transaction_session_timeout = 0`;

const typeOf = (message: Buffer): string => message.toString('latin1', 0, 1);

/** Resolves to the first cell of the last row. */
async function query(send: Send, sql: string): Promise<string> {
  const message = Buffer.from(`Q....${sql}\0`);
  message.writeInt32BE(message.length - 1, 1);
  const reply = await send(message);
  const fields = reply.find((one) => typeOf(one) === 'E')?.toString('utf8', 5);
  if (fields !== undefined)
    throw new Error(
      fields
        .split('\0')
        .find((field) => field.startsWith('M'))
        ?.slice(1),
    );
  return reply.findLast((one) => typeOf(one) === 'D')?.toString('utf8', 11) ?? '';
}

/** It stops counting at the limit, so a huge table takes no longer than a small one. */
function isTooLargeQuery(tables: readonly Columns[]): string {
  const sizes = ['select 0 as bytes', ...tables.map(({ table }) => `select pg_column_size(t.*) from only ${table} t`)];
  return `select count(*) > ${ROWS_MAX + 1} or sum(bytes) > ${DATA_BYTES_MAX} from (${sizes.join(' union all ')} limit ${ROWS_MAX + 2}) s`;
}

/** A refresh would not do, because a view may be behind its tables. Large views are left to one. */
async function fillingViews(send: Send, views: readonly Columns[]): Promise<string> {
  if (views.length === 0 || (await query(send, isTooLargeQuery(views))) === 't') return '';
  const names = views.map(({ table }) => table);
  const emptying = names.map((view) => `${declaringView(view, 'r')} truncate ${view};\n`);
  const closing = names.map((view) => `${declaringView(view, 'm')}\n`);
  return [keeping(names), ...emptying, await query(send, insertsQuery(views)), ...closing].join('');
}

/** Only `pg_dump` needs it. The connection shows no password, so it comes from the app's variables. */
function passwordIn(env: NodeJS.ProcessEnv, user: string, { host, port }: Address): string | undefined {
  const urls = Object.values(env).flatMap((value = '') => (value.startsWith('postgres') && URL.canParse(value) ? [new URL(value)] : []));
  const url = urls.find((one) => one.username === encodeURIComponent(user) && one.hostname === host && Number(one.port || 5_432) === port);
  const named = Object.keys(env).find((name) => /^(?:DB|DATABASE|POSTGRES|PG)_PASS(?:WORD)?$/.test(name));
  return url?.password ? unescape(url.password) : (env['PGPASSWORD'] ?? env[named ?? '']);
}

export class PostgresSession implements Session {
  readonly database: Database;
  hidesRows = false;
  /** By the name of a prepared statement. */
  readonly #prepared = new Map<string, Statement>();
  readonly #user: string;
  readonly #recorder: Recorder;
  /** How many ReadyForQuery the server owes. The first ends the login. */
  #owed = 1;
  /** Whether the app has sent parts of an extended query, and no Sync yet. */
  #isUnsynced = false;
  /** Of a message of the app that continues in its next write. */
  #restBytes = 0;
  #status = 'I';

  constructor(address: Address, recorder: Recorder, startup: Buffer) {
    const words = startup.toString('utf8', 8).split('\0');
    const valueOf = (name: string): string | undefined => words.find((_word, at) => at % 2 === 1 && words[at - 1] === name);
    this.#user = valueOf('user') ?? '';
    this.database = { maker: 'postgres', ...address, name: valueOf('database') ?? this.#user };
    this.#recorder = recorder;
  }

  static asksForTls(bytes: Buffer): boolean {
    return bytes.length === 8 && bytes.readInt32BE(4) === TLS_REQUEST;
  }

  static beginsWith(bytes: Buffer): boolean {
    return bytes.length > 8 && bytes.readInt32BE(0) === bytes.length && bytes.readInt16BE(4) === PROTOCOL_MAJOR && bytes.includes('user\0');
  }

  get isIdle(): boolean {
    return this.#owed === 0 && !this.#isUnsynced;
  }

  get isInTransaction(): boolean {
    return this.#status !== 'I';
  }

  lengthOf(bytes: Buffer): number {
    return 1 + bytes.readInt32BE(1);
  }

  statementIn(bytes: Buffer): Statement | undefined {
    const type = typeOf(bytes);
    if (this.#restBytes > 0 || !/[QPB]/.test(type)) return undefined;
    const [first = '', second = ''] = bytes.toString('latin1', 5, STATEMENT_BYTES_MAX).split('\0', 2);
    if (type === 'Q') return statementOf(first);
    if (type === 'P') this.#prepared.set(first, statementOf(second));
    return this.#prepared.get(type === 'P' ? first : second) ?? 'ordinary';
  }

  onSent(bytes: Buffer): void {
    let at = this.#restBytes;
    for (; at + 5 <= bytes.length; at += 1 + bytes.readUInt32BE(at + 1)) {
      const type = typeOf(bytes.subarray(at));
      if (/[QS]/.test(type)) this.#owed++;
      if (/[PBES]/.test(type)) this.#isUnsynced = type !== 'S';
    }
    this.#restBytes = Math.max(0, at - bytes.length);
  }

  onReceived(message: Buffer): void {
    if (typeOf(message) === 'C' && /^(?:INSERT 0|UPDATE|DELETE|MERGE) [1-9]/.test(message.toString('latin1', 5)))
      this.#recorder.noteWrite();
    if (typeOf(message) !== 'Z') return;
    this.#owed--;
    this.#status = message.toString('latin1', 5);
  }

  roleOf(message: Buffer): ReturnType<Session['roleOf']> {
    if (typeOf(message) === 'A') return 'for the app';
    return typeOf(message) === 'Z' ? 'last' : 'part';
  }

  async read(send: Send): Promise<State> {
    if (this.#status === 'E') throw new Error('the transaction of the test had failed');
    const [begin, undo] = this.#status === 'T' ? IN_TRANSACTION : OUTSIDE;
    const recorder = this.#recorder;
    try {
      const catalog = await query(send, `${begin}; ${SETTINGS}; ${COLUMNS_QUERY}`);
      const own = JSON.parse(await query(send, SESSION_QUERY)) as SessionCatalog;
      const { unreadable, views } = own;
      this.hidesRows = own.hidesRows;
      const tables = (JSON.parse(catalog) as readonly Columns[]).filter(({ table }) => !unreadable.includes(table));
      if ((await query(send, isTooLargeQuery(tables))) === 't') recorder.refuse(this.database.name);
      const inserts = (await fillingViews(send, views)) + (await query(send, insertsQuery(tables)));
      if (inserts.length > DATA_BYTES_MAX) recorder.refuse(this.database.name);
      // Equal rows share a file, since the sequences of either fit them.
      const rows = recorder.keep(`${hashOf(catalog + inserts)}.sql`, inserts + (await query(send, SEQUENCES_QUERY)));
      const schema = `schema-${hashOf(catalog)}.sql`;
      const port = this.database.port || Number(await query(send, 'show port'));
      // The suite may drop its tables when it ends.
      if (!recorder.has(schema) && !recorder.has(`${schema}.error`)) await this.#dump(schema, port, tables, own);
      const setup = own.setup.map((statement) => `${statement};\n`).join('');
      const session = recorder.keep(`session-${hashOf(setup)}.sql`, setup);
      return { database: { ...this.database, port }, rows, bytes: inserts.length, schema, session, unreadable };
    } finally {
      await query(send, undo);
    }
  }

  #dump(file: string, port: number, tables: readonly Columns[], { hasPrivileges, unreadable, views }: SessionCatalog): Promise<void> {
    const { host, name } = this.database;
    const recorder = this.#recorder;
    const env = {
      ...recorder.env,
      ...(this.database.port !== 0 && { PGHOST: host }),
      PGPORT: String(port),
      PGUSER: this.#user,
      PGDATABASE: name,
      PGPASSWORD: passwordIn(recorder.env, this.#user, { host, port }),
    };
    const flags = [
      '--schema-only',
      '--no-password',
      `--lock-wait-timeout=${LOCK_WAIT_MS}`,
      ...(hasPrivileges ? [] : ['--no-owner', '--no-privileges']),
      ...unreadable.map((table) => `--exclude-table=${table}`),
    ];
    // The app may read them when it starts.
    const populating = views.map(({ table }) => `${declaringView(table, 'm')}\n`).join('');
    return new Promise<readonly [string, string]>((resolve) => {
      execFile('pg_dump', flags, { env, timeout: DUMP_MS_MAX, maxBuffer: DATA_BYTES_MAX }, (error, sql, complaint) => {
        const failed = (why: string): void => resolve([`${file}.error`, why]);
        if (error !== null) return failed(error.code === 'ENOENT' ? 'pg_dump is not installed' : complaint.split('\n')[0] || error.message);
        const unseen = tables.find(({ table }) => !sql.includes(`TABLE ${table} `));
        return unseen === undefined
          ? resolve([file, sql + populating])
          : failed(`pg_dump cannot see ${unseen.table}, which a test has not committed`);
      });
    }).then((result) => void recorder.keep(...result));
  }
}
