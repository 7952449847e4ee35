/** MySQL as a store: each row is a fact. */
import type { HostHandle } from '../../../core/hosts.js';
import { lockstepOf, startFrom } from '../../../servers/lockstep/host.js';
import type { Lockstep } from '../../../servers/lockstep/lockstep.js';
import type { Image, Layout, MysqlRelay, WholeContents } from '../../../servers/mysql/contract.js';
import { MYSQL, mysqlProtocol } from '../../../servers/mysql/protocol.js';
import type { MysqlMethods } from '../../../servers/mysql/server.js';
import { standardSql } from '../../../servers/mysql/sql-text.js';
import type { Operation, Pause } from '../../../wire/protocol.js';
import { identifiersIn } from '../../../wire/sql.js';
import type { Access } from '../../access.js';
import type { Fact } from '../../facts.js';
import type { Habits } from '../../habits.js';
import { FIRST_RANGE, startOfSequence } from '../../id-ranges.js';
import { patternOf } from '../../sources.js';
import { earlierOf, withOthersCounted } from '../large-tables.js';
import { accessOfSql, bareNameOf, type Catalog } from '../sql-access.js';
import type { Store, StoreKind, StorePlace } from '../store.js';
import { REMEDIES } from './remedies.js';

const NO_CATALOG: Catalog = { sources: [], indirect: [], triggering: [], guarded: [] };
/** Such a statement may write each table that it names. */
const WRITES_JOINED = /^(?:update\b(?:(?!\bset\b).)*(?:,|\bjoin\b)|delete\b(?:(?!\bwhere\b).)*(?:,|\bjoin\b))/i;
const TABLES =
  "select table_name as name from information_schema.tables where table_schema = database() and table_type = 'BASE TABLE' order by 1";
const TRIGGERS_OF_ROWS =
  "select trigger_name as name from information_schema.triggers where trigger_schema = database() and event_manipulation <> 'UPDATE' order by 1";

class MysqlStore implements Store<Image> {
  readonly #host: HostHandle<unknown>;
  readonly #place: StorePlace;
  /** Of its tables, where a service has several servers. */
  readonly #prefix: string;
  /** As last read, by the path of the table. */
  #contents: Readonly<Record<string, WholeContents>> = {};
  /** The rows of the large tables after the setup, as JSON. */
  #earlier = new Map<string, ReadonlySet<string> | undefined>();
  #catalog = NO_CATALOG;

  constructor(host: HostHandle<unknown>, place: StorePlace) {
    this.#host = host;
    this.#place = place;
    this.#prefix = place.nth === 0 ? '' : `${host.name}/`;
    if (place.image !== undefined) startFrom(host, place.image);
  }

  get collections(): readonly string[] {
    return this.#catalog.sources;
  }

  get #server(): Lockstep<MysqlRelay> {
    return lockstepOf<MysqlRelay>(this.#host);
  }

  isInUse(): boolean {
    return this.#server.ask('hasOpenTransaction');
  }

  prepare(_habits: Habits, firstId: number): void {
    const { tables, indirect, triggering } = this.#layout();
    const starts = Object.fromEntries(tables.map(({ path }, at) => [path, startOfSequence(firstId, at + 1)]));
    this.#server.ask('spreadIds', { starts, shift: firstId - FIRST_RANGE });

    const guarded = tables.filter(({ isGuarded }) => isGuarded).map(({ path }) => bareNameOf(path));
    this.#catalog = { sources: tables.map(({ path }) => this.#prefix + path), indirect, triggering, guarded };
    this.#earlier = new Map(Object.entries(this.#read()).map(([path, { rows }]) => [path, earlierOf(rows)]));
  }

  accessOf({ text, isWrite }: Operation): Access {
    const sql = standardSql(text);
    const access = accessOfSql(sql, isWrite, this.#catalog);
    return WRITES_JOINED.test(sql) ? { ...access, writes: access.reads } : access;
  }

  facts(): readonly Fact[] {
    return Object.entries(this.#read()).flatMap(([path, { rows, others }]) => {
      // The name of a table that a request has created, as for a new tenant, may have an id.
      const source = this.#prefix + (this.collections.includes(this.#prefix + path) ? path : patternOf(path));
      const all = others === undefined ? withOthersCounted(rows, this.#earlier.get(path)) : [...rows, { 'other rows': others }];
      return all.map((row): Fact => [source, row]);
    });
  }

  save(): Image {
    // Only the run that saves may read it, or the questions of another would depend on which came first.
    this.#layout();
    return this.#server.ask('image');
  }

  restore(image: Image): void {
    this.#server.ask('restore', image);
  }

  load(sql: string): void {
    const server = this.#host as HostHandle<unknown> & MysqlMethods;
    const [trigger] = server.query<{ name: string }>(TRIGGERS_OF_ROWS);
    if (trigger !== undefined) throw new Error(`MySQL cannot turn off the trigger ${trigger.name}, which would change the rows`);
    const emptying = server.query<{ name: string }>(TABLES).map(({ name }) => `delete from \`${name.replaceAll('`', '``')}\`;`);
    server.query(['set foreign_key_checks = 0;', ...emptying, sql].join('\n'));
    server.query('set foreign_key_checks = 1');
  }

  image(): Image {
    return this.#server.ask('image');
  }

  idPaths(): readonly string[] {
    return this.#layout().tables.flatMap(({ path, idColumns }) => idColumns.map((column) => `${this.#prefix}${path}.${column}`));
  }

  overlap(): void {
    this.#server.ask('overlap');
  }

  pause(pause: Pause | null): void {
    this.#server.ask('pause', pause);
  }

  #layout(): Layout {
    return this.#place.remember(() => this.#server.ask('layout'));
  }

  #read(): Readonly<Record<string, WholeContents>> {
    const before = this.#contents;
    const digests = Object.fromEntries(Object.entries(before).map(([path, { digest }]) => [path, digest]));
    const now = Object.entries(this.#server.ask('contents', digests));
    this.#contents = Object.fromEntries(
      now.map(([path, contents]) => [path, { rows: [], ...(contents.rows === undefined ? before[path] : {}), ...contents }]),
    );
    return this.#contents;
  }
}

export const mysqlKind: StoreKind = {
  name: MYSQL,
  item: 'row',
  prefix: '',
  isMultiplexed: false,
  protocol: mysqlProtocol,
  remedies: REMEDIES,
  isNamedIn: (text, source) => identifiersIn(text).has(bareNameOf(source)),
  open: (host, place) => new MysqlStore(host, place),
};
