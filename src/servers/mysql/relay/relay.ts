/** Drives a private mysqld in lockstep. */
import type { Caveat } from '../../../core/run.js';
import type { Pause } from '../../../wire/protocol.js';
import type { Bytes, Moment, Settled, Start } from '../../lockstep/relay.js';
import { type Script, SETUP_MICROS } from '../../schema/schema.js';
import type { Contents, IdRanges, Image, Layout, MysqlRelay, Queried } from '../contract.js';
import { COMMAND, commandOf, packetsOf, payloadOf, sequenceOf } from '../packets.js';
import { MAIN_DATABASE } from '../product.js';
import { mysqlOperation } from '../protocol.js';
import { codeOf, identifier, statementsOf, unquoted } from '../sql-text.js';
import { Connection, lastRowsOf } from './connection.js';
import { LOADING_MODE } from './database.js';
import { Databases } from './databases.js';
import { CREATE_FUNCTIONS } from './functions.js';
import { asksForTls, databaseOfChangeUser, greetingFor, loginIn } from './login.js';
import { startMysqld } from './mysqld.js';
import { QueryString } from './query-string.js';
import { atRest, Running } from './rest.js';
import { bytesOf, failureOf } from './results.js';
import { pinning, rewrite } from './rewriting.js';
import { runScript } from './scripts.js';
import type { Session } from './session.js';
import { Sessions } from './sessions.js';
import { sqlIn, Statement, statementOf } from './statement.js';
import { TimeZones } from './time-zones.js';
import { WITHOUT_TIMEOUTS } from './timeouts.js';

/** No client moves while the relay reads or loads data, so a lock in its way stays there. */
const ADMIN_SETTINGS = `${WITHOUT_TIMEOUTS}; set lock_wait_timeout = 5, innodb_lock_wait_timeout = 5, foreign_key_checks = 0,
  sql_mode = '${LOADING_MODE}', timestamp = ${SETUP_MICROS / 1_000_000}`;
const EMPTY: Image = { main: MAIN_DATABASE, databases: { [MAIN_DATABASE]: { options: '', tables: [], definitions: [] } }, globals: {} };
const SCHEMAS_KEPT_MAX = 8;

const NAME = String.raw`(\x60(?:[^\x60]|\x60\x60)+\x60|[\w$]+)`;
const USES = new RegExp(String.raw`^\s*use\s+${NAME}`, 'i');
const ENSURES_DATABASE = new RegExp(String.raw`^\s*create\s+(?:database|schema)\s+if\s+not\s+exists\s+${NAME}`, 'i');
const KILLS = /^kill\s+(?:(query)\s+|connection\s+)?(\d+)\s*;?$/i;
const MAY_SEE_NAME = new RegExp(String.raw`database|schema|\bshow\b|\b${MAIN_DATABASE}\x60?\s*\.`, 'i');
const PASSED: readonly number[] = [COMMAND.ping, COMMAND.resetStatement, COMMAND.setOption, COMMAND.resetConnection];

interface Schema {
  readonly image: Image;
  readonly caveats: readonly Caveat[];
}

interface Connections {
  readonly socketPath: string;
  readonly admin: Connection;
  readonly gatekeeper: Connection;
  readonly purgeStopper: Connection;
}

class Relay implements MysqlRelay {
  readonly #own: Connections;
  readonly #databases: Databases;
  readonly #zones: TimeZones;
  /** By their scripts. The one that was made last comes last. */
  readonly #schemas = new Map<string, Schema>();
  #sessions: Sessions;
  /** That of `query()`, with the database that it uses. */
  #direct: { readonly connection: Connection; database?: string } | undefined;
  #pause: Pause | null = null;

  constructor(own: Connections) {
    this.#own = own;
    this.#zones = new TimeZones(own.admin);
    this.#databases = new Databases(own.admin, own.purgeStopper);
    this.#sessions = new Sessions(own.admin, own.gatekeeper);
  }

  async begin(start: Start<Image>): Promise<void> {
    await this.crash();
    await this.#direct?.connection.exchange(commandOf(COMMAND.resetConnection));
    this.#direct?.connection.close();
    this.#direct = undefined;
    this.#pause = null;
    this.#sessions = new Sessions(this.#own.admin, this.#own.gatekeeper);

    await this.#zones.notice(JSON.stringify(start));
    const { image, caveats } = 'image' in start ? { image: start.image, caveats: [] } : await this.#schemaOf(start.scripts);
    await this.#databases.begin(image);
    for (const caveat of caveats) this.#sessions.caveat(caveat);
  }

  async open(number: number, _address: string, moment: Moment): Promise<Settled> {
    const connection = await Connection.open(this.#own.socketPath);
    const greeting = connection.isRejected ? connection.greeting : greetingFor(number, connection.greeting);
    if (!connection.isRejected) await this.#sessions.add(number, connection);
    this.#sessions.reply({
      session: number,
      bytes: packetsOf([greeting]).toString('latin1'),
      ...(connection.isRejected && { isLast: true }),
    });
    return this.#settle(moment);
  }

  async send(number: number, bytes: Bytes, moment: Moment): Promise<Settled> {
    const session = this.#sessions.find(number) as Session;
    const message = Buffer.from(bytes, 'latin1');
    await this.#zones.notice(bytes);
    if (session.timeouts === undefined) await this.#logIn(session, message);
    else await this.#command(session, payloadOf(message), moment);
    return this.#settle(moment);
  }

  async close(number: number, moment: Moment): Promise<Settled> {
    await this.#sessions.remove(this.#sessions.find(number) as Session);
    return this.#settle(moment);
  }

  async expire(timer: string, moment: Moment): Promise<Settled> {
    await this.#sessions.expire(timer, moment);
    return this.#settle(moment);
  }

  crash(): Promise<void> {
    return this.#sessions.removeAll();
  }

  image(): Promise<Image> {
    return this.#databases.image();
  }

  async query(sql: string, database: string | null, moment: Moment): Promise<Queried> {
    if (database !== null) await this.#databases.provide(database);
    else if (MAY_SEE_NAME.test(sql)) await this.#databases.reveal();
    const connection = await this.#directIn(database ?? this.#databases.mainName);

    const rewritten = rewrite(sql);
    await this.#zones.notice(sql);
    await this.#databases.notice(codeOf(sql).trim());
    const running = new Running(connection.thread, connection.exchange(commandOf(COMMAND.query, rewritten.sql), pinning(moment, 0)));
    await atRest(this.#own.admin, [running], this.#sessions.hasOpenTransaction);
    const isBlocked = running.response === undefined;
    if (isBlocked) await this.#own.admin.run(`kill query ${connection.thread}`);
    const response = rewritten.restore(await running.ended, true);
    if (!/^\s*select\b[^;]*$/i.test(sql)) await connection.run('rollback; unlock tables');

    const failure = failureOf(response);
    if (isBlocked) return { isBlocked };
    if (failure === undefined) return { rows: lastRowsOf(response), isIndirect: await this.#databases.namesDefinition(sql) };
    return { error: { message: this.#databases.shown(failure.message), errno: failure.errno, sqlState: failure.sqlState } };
  }

  hasOpenTransaction(): Promise<boolean> {
    return Promise.resolve(this.#sessions.hasOpenTransaction);
  }

  restore(image: Image): Promise<void> {
    for (const session of this.#sessions.all) session.overlapsNext = false;
    return this.#databases.restore(image);
  }

  layout(): Promise<Layout> {
    return this.#databases.layout();
  }

  spreadIds(ranges: IdRanges): Promise<void> {
    return this.#databases.spreadIds(ranges);
  }

  contents(known: Readonly<Record<string, string>>): Promise<Readonly<Record<string, Contents>>> {
    return this.#databases.contents(known);
  }

  async overlap(): Promise<void> {
    for (const session of this.#sessions.all) session.overlapsNext = true;
    // A procedure that runs cannot be replaced.
    if (this.#sessions.all.every(({ current }) => current === undefined)) await this.#databases.pauseProcedures();
  }

  pause(pause: Pause | null): Promise<void> {
    this.#pause = pause;
    return Promise.resolve();
  }

  /** Resolves to all that has happened, when every session is idle, waits or pauses. */
  async #settle(moment: Moment): Promise<Settled> {
    for (;;) {
      // A statement that has waited may change the structure only now.
      const waiting = this.#sessions.all.flatMap(({ current }) => (current?.running.wait === undefined ? [] : (current.statement ?? [])));
      for (const { code } of waiting) await this.#databases.notice(code);
      await this.#sessions.comeToRest();

      const session = this.#sessions.takeReady();
      if (session?.string === undefined) return this.#sessions.report();
      await this.#runStatement(session, session.string.current, moment);
    }
  }

  async #schemaOf(scripts: readonly Script[]): Promise<Schema> {
    const key = JSON.stringify(scripts);
    const schema = this.#schemas.get(key) ?? (await this.#apply(scripts));
    this.#schemas.set(key, schema);
    for (const old of [...this.#schemas.keys()].slice(0, -SCHEMAS_KEPT_MAX)) this.#schemas.delete(old);
    return schema;
  }

  async #apply(scripts: readonly Script[]): Promise<Schema> {
    await this.#databases.begin(EMPTY);
    await this.#databases.reveal();
    const caveats: Caveat[] = [];
    for (const [nth, script] of scripts.entries()) {
      await this.#databases.notice(`create ${codeOf(script.sql)}`);
      const connection = await Connection.openOwn(this.#own.socketPath, `${WITHOUT_TIMEOUTS}; use ${identifier(MAIN_DATABASE)}`);
      caveats.push(...(await runScript(connection, script, nth)));
      await connection.exchange(commandOf(COMMAND.resetConnection));
      connection.close();
    }
    await this.#databases.notice('create');
    return { image: await this.#databases.image(), caveats };
  }

  async #directIn(database: string): Promise<Connection> {
    this.#direct ??= { connection: await Connection.openOwn(this.#own.socketPath, WITHOUT_TIMEOUTS) };
    if (this.#direct.database !== database) await this.#direct.connection.exchange(commandOf(COMMAND.initDatabase, database));
    this.#direct.database = database;
    return this.#direct.connection;
  }

  async #logIn(session: Session, message: Buffer): Promise<void> {
    const payload = payloadOf(message);
    if (asksForTls(payload)) return this.#sessions.reply({ session: session.number, bytes: '' });
    const login = loginIn(payload);
    await this.#databases.provide(login.database);
    const response = await session.logIn(login);
    this.#sessions.reply({
      session: session.number,
      bytes: bytesOf({ ...response, firstSequence: sequenceOf(message) + 1 }).toString('latin1'),
    });
    if (failureOf(response) !== undefined) await this.#sessions.disconnect(session);
  }

  async #command(session: Session, payload: Buffer, moment: Moment): Promise<void> {
    const [command = 0] = payload;
    switch (command) {
      case COMMAND.query:
        return this.#beginQuery(session, sqlIn(payload), moment);
      case COMMAND.prepare:
        return session.prepare(statementOf(sqlIn(payload)));
      case COMMAND.execute: {
        const statement = session.preparedFor(payload);
        return statement === undefined ? session.pass(payload) : session.execute(payload, await this.#admitted(statement), moment);
      }
      case COMMAND.longData:
      case COMMAND.closeStatement:
        session.post(payload);
        return this.#sessions.reply({ session: session.number, bytes: '' });
      case COMMAND.initDatabase:
        await this.#databases.provide(payload.toString('utf8', 1));
        return session.pass(payload);
      case COMMAND.changeUser:
        return this.#changeUser(session, databaseOfChangeUser(payload));
      case COMMAND.quit:
        return this.#sessions.disconnect(session);
      default:
        if (!PASSED.includes(command)) throw new Error(`command ${command} of MySQL's protocol is not simulated; send SQL instead`);
        return session.pass(payload);
    }
  }

  #beginQuery(session: Session, sql: string, moment: Moment): Promise<void> {
    const statements = session.takesSeveral ? statementsOf(sql) : [];
    if (statements.length < 2) return this.#runStatement(session, sql, moment);

    const { signature, gaps = [], isStep } = mysqlOperation(Buffer.from(sql, 'latin1').toString());
    const pause = this.#pause?.signature === signature ? this.#pause : undefined;
    if (pause !== undefined) this.#pause = null;
    session.string = new QueryString(statements, { gaps, pause, isOverlapping: session.overlapsNext, moment });
    if (isStep) session.overlapsNext = false;
    return this.#runStatement(session, session.string.current, moment);
  }

  async #runStatement(session: Session, sql: string, moment: Moment): Promise<void> {
    await session.query(await this.#admitted(await this.#withoutKill(session, statementOf(sql))), moment);
  }

  /** The user stays root. */
  async #changeUser(session: Session, database: string): Promise<void> {
    await this.#databases.provide(database);
    if (database !== '') await session.connection.exchange(commandOf(COMMAND.initDatabase, database));
    session.pass(commandOf(COMMAND.resetConnection));
  }

  /** KILL names a session by its simulated id, so the relay carries it out. */
  async #withoutKill(session: Session, statement: Statement): Promise<Statement> {
    const [, isQuery, number] = KILLS.exec(statement.code) ?? [];
    if (number === undefined) return statement;
    const target = this.#sessions.find(Number(number));
    if (target === undefined || target === session)
      return new Statement(statement.sql, `signal sqlstate 'HY000' set mysql_errno = 1094, message_text = 'Unknown thread id: ${number}'`);
    await (isQuery === undefined ? this.#sessions.disconnect(target) : this.#sessions.interrupt(target));
    return new Statement(statement.sql, 'do 0');
  }

  async #admitted(statement: Statement): Promise<Statement> {
    const { sql, code, rewritten } = statement;
    if (/(?:^|;)\s*kill\b/i.test(code) && !KILLS.test(code))
      throw new Error('KILL is simulated only with a literal id, and not in a stored program');
    const [, database] = USES.exec(sql) ?? ENSURES_DATABASE.exec(sql) ?? [];
    if (database !== undefined) await this.#databases.provide(unquoted(database));
    await this.#databases.notice(code);
    for (const caveat of rewritten.caveats) this.#sessions.caveat(caveat);
    return statement;
  }
}

export async function startRelay(cacheDirectory: string): Promise<MysqlRelay> {
  const socketPath = await startMysqld(cacheDirectory);
  const admin = await Connection.openOwn(socketPath, `${ADMIN_SETTINGS}; ${CREATE_FUNCTIONS}`);
  const gatekeeper = await Connection.openOwn(socketPath, WITHOUT_TIMEOUTS);
  const purgeStopper = await Connection.openOwn(socketPath, WITHOUT_TIMEOUTS);
  return new Relay({ socketPath, admin, gatekeeper, purgeStopper });
}
