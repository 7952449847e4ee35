/** PostgreSQL as a store: each row is a fact. */
import type { HostHandle } from '../../../core/hosts.js';
import { MAIN_DATABASE } from '../../../servers/postgres/accounts.js';
import type { FileTree } from '../../../servers/postgres/engine/files.js';
import {
  overlapNextStatements,
  pageVersionsOf,
  pauseNextQuery,
  type PostgresMethods,
  savedData,
  startFrom,
} from '../../../servers/postgres/server.js';
import type { Operation, Pause } from '../../../wire/protocol.js';
import { identifiersIn } from '../../../wire/sql.js';
import type { Access } from '../../access.js';
import type { Fact } from '../../facts.js';
import type { Habits } from '../../habits.js';
import { FIRST_RANGE, startOfSequence } from '../../id-ranges.js';
import { accessOfSql, bareNameOf } from '../sql-access.js';
import type { Store, StoreKind, StorePlace } from '../store.js';
import { type Layout, layoutsOf, queryIn } from './layout.js';
import { type Census, PagedTables } from './paged-tables.js';
import { withBossJob } from './pg-boss.js';
import { POSTGRES, postgresProtocol } from './protocol.js';
import { rowsOf, rowsOfNewTables } from './rows.js';
import { loadRows, restoreDatabase, saveDatabase, type SavedDatabase } from './snapshot.js';
import { Views } from './views.js';

const CURRENT_TRANSACTION = 'select txid_current() % 4294967296 as id';
const ID_COLUMNS = `select lower(relname) as "table", attname as "column" from pg_attribute a join pg_class c on c.oid = attrelid
  where c.oid >= 16384 and relkind in ('r', 'p') and attnum > 0 and not attisdropped and (pg_get_serial_sequence(c.oid::regclass::text, attname) is not null
    or exists (select from pg_constraint where conrelid = c.oid and contype = 'f' and attnum = any (conkey)))`;

type Server = HostHandle<unknown> & PostgresMethods;

/** By host and database. A thread makes the setup many times, and what the schema has loaded need not be read for each. */
const lastCensus = new Map<string, Census>();

class PostgresStore implements Store<readonly SavedDatabase[]> {
  readonly #server: Server;
  readonly #place: StorePlace;
  /** Of its tables, where a service has several servers. */
  readonly #prefix: string;
  /** Each database with the transaction that ends the setup. */
  #databases: readonly { readonly layout: Layout; readonly since: number; readonly views: Views }[] = [];
  readonly #paged = new Map<Layout, PagedTables>();
  collections: readonly string[] = [];

  constructor(server: Server, place: StorePlace) {
    this.#server = server;
    this.#place = place;
    this.#prefix = place.nth === 0 ? '' : `${server.name}/`;
    if (place.image !== undefined) startFrom(server, place.image as FileTree);
  }

  prepare(_habits: Habits, firstId: number): void {
    let ranges = 0;
    this.#databases = this.#layouts().map((layout) => {
      const starts = layout.sequences.map((name) => `(${name}::regclass, ${startOfSequence(firstId, ++ranges)})`);
      const spread = starts.length === 0 ? [] : [`select count(setval(s, n)) from (values ${starts.join()}) as starts (s, n);`];
      // These only differ between seeds, so that their ids are masked.
      const shifted = layout.smallSequences.map((name) => `select setval(${name}, nextval(${name}) + ${firstId - FIRST_RANGE});`);
      const since = this.#transactionAfter([...spread, ...shifted], layout.database);
      return { layout, since, views: new Views(queryIn(this.#server, layout.database), layout) };
    });
    this.collections = this.#layouts().flatMap(({ tables, views }) => [...tables, ...views].map(({ source }) => source));
  }

  accessOf({ text, isWrite }: Operation): Access {
    const indirect = this.#databases.flatMap(({ layout }) => layout.indirect);
    const triggering = this.#databases.flatMap(({ layout }) => layout.triggering);
    const guarded = this.#databases.flatMap(({ layout }) => layout.guarded);
    return accessOfSql(text, isWrite, { sources: this.collections, indirect, triggering, guarded });
  }

  facts(): readonly Fact[] {
    const known = this.#databases.flatMap(({ layout, since, views }) => [
      ...rowsOf(this.#server, layout, this.#pagedIn(layout), since),
      ...views.facts(),
    ]);
    const layouts = this.#databases.length === 0 ? [{ database: MAIN_DATABASE, tables: [], views: [] }] : this.#layouts();
    const created = layouts.flatMap((layout) => rowsOfNewTables(this.#server, layout, this.#prefix));
    return [...known.flatMap(withBossJob), ...created];
  }

  save(): readonly SavedDatabase[] {
    return this.#layouts().map((layout) => saveDatabase(this.#server, layout, this.#pagedIn(layout)));
  }

  restore(databases: readonly SavedDatabase[]): void {
    for (const saved of databases) restoreDatabase(this.#server, saved, this.#pagedIn(saved.layout));
  }

  load(sql: string): void {
    loadRows(queryIn(this.#server, MAIN_DATABASE), sql);
  }

  image(): FileTree | undefined {
    return savedData(this.#server);
  }

  idPaths(): readonly string[] {
    const columns = this.#layouts().flatMap(({ database }) =>
      queryIn(this.#server, database)<{ table: string; column: string }>(ID_COLUMNS),
    );
    return this.collections.flatMap((source) =>
      columns.filter(({ table }) => table === bareNameOf(source)).map(({ column }) => `${source}.${column}`),
    );
  }

  overlap(): void {
    overlapNextStatements(this.#server);
  }

  pause(pause: Pause | null): void {
    pauseNextQuery(this.#server, pause);
  }

  #layouts(): readonly Layout[] {
    return [...this.#censuses().keys()];
  }

  #censuses(): ReadonlyMap<Layout, Census> {
    const censusOf = (layout: Layout): Census => {
      const key = JSON.stringify([this.#server.name, layout.database]);
      const census = this.#openPaged(layout, lastCensus.get(key)).census();
      lastCensus.set(key, census);
      return census;
    };
    return this.#place.remember(() => new Map(layoutsOf(this.#server, this.#prefix).map((layout) => [layout, censusOf(layout)])));
  }

  #pagedIn(layout: Layout): PagedTables {
    const census = this.#censuses().get(layout);
    return this.#paged.get(layout) ?? this.#openPaged(layout, census);
  }

  #openPaged(layout: Layout, census: Census | undefined): PagedTables {
    const paged = new PagedTables(queryIn(this.#server, layout.database), pageVersionsOf(this.#server), layout, census);
    this.#paged.set(layout, paged);
    return paged;
  }

  #transactionAfter(statements: readonly string[], database: string): number {
    const [row] = queryIn(this.#server, database)<{ id: number }>([...statements, CURRENT_TRANSACTION].join(''));
    return row?.id ?? 0;
  }
}

export const postgresKind: StoreKind = {
  name: POSTGRES,
  item: 'row',
  prefix: '',
  isMultiplexed: false,
  protocol: postgresProtocol,
  remedies: {},
  isNamedIn: (text, source) => identifiersIn(text).has(bareNameOf(source)),
  open: (host, place) => new PostgresStore(host as Server, place),
};
