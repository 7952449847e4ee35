/**
 * The committed rows of tables that are too large to scan for each trial. After a checkpoint, the LSNs in their files show which pages have
 * changed, whatever has changed them. Only those are read again. The first run of a thread reads all, and the others begin with its census.
 */
import { literal } from '../../../servers/postgres/direct-session.js';
import type { PageVersions } from '../../../servers/postgres/page-versions.js';
import type { Layout, Table } from './layout.js';
import { type Query, runPrepared } from './prepared.js';

/** Reading so many pages again costs about as much as a checkpoint. */
const FEW_PAGES = 8;
/** The planner may prefer a scan of the whole table, which would also give each of its pages a new LSN. */
export const BY_TID = 'set local enable_seqscan = off;';
const OF_PAGE = "count(*) as count, coalesce(max(t.xmin::text::bigint), 0) as newest, coalesce(string_agg((t.*)::text, ''), '') as rows";
/** A field with a parenthesis is in quotes, and a quote in it is doubled. */
const ROW_LITERAL = /\([^")]*(?:"[^"]*"[^")]*)*\)/g;

export interface Page {
  /** The oid of its table or partition. */
  readonly heap: number;
  readonly number: number;
  readonly count: number;
  /** The latest transaction that has written one of its rows. */
  readonly newest: number;
  /** Its rows as literals, one after the other. */
  readonly rows: string;
}

export type Pages = ReadonlyMap<Table, readonly Page[]>;

interface Known {
  readonly page: Page;
  /** The page has these rows at each of them. None if its rows can change without a new LSN. */
  readonly lsns: readonly number[];
}

export interface Census {
  readonly origin: string | undefined;
  /** The pages of each file. */
  readonly files: ReadonlyMap<string, readonly Known[]>;
}

interface Heap {
  readonly path: string;
  readonly heap: number;
  readonly file: string;
  readonly columns: string;
  /** A commit changes no LSN, and neither does a write to an unlogged table. */
  readonly isSettled: boolean;
}

export const rowsOfPage = ({ rows }: Page): readonly string[] => rows.match(ROW_LITERAL) ?? [];

/** Selects from each of these pages, with the table as `t`. */
export function selectIn<Row>(
  query: Query,
  { from }: Table,
  pages: readonly Pick<Page, 'heap' | 'number'>[],
  columns: string,
  condition = 'true',
): (Row & Pick<Page, 'heap' | 'number'>)[] {
  if (pages.length === 0) return [];
  const heaps = pages.map(({ heap }) => heap);
  const numbers = pages.map(({ number }) => number);
  return query(`${BY_TID} select page.*, found.* from unnest('{${heaps.join()}}'::oid[], '{${numbers.join()}}'::int[]) as page (heap, number),
    lateral (select ${columns} from ${from} t where t.tableoid = page.heap and ${condition}
      and t.ctid >= format('(%s,0)', page.number)::tid and t.ctid < format('(%s,0)', page.number + 1)::tid offset 0) as found`);
}

/** The tables themselves, or their partitions. */
const heapsOf = (tables: readonly Table[]): string => `
  select path, c.oid as heap, pg_relation_filepath(c.oid) as file,
    (select array_agg((attnum, atttypid))::text from pg_attribute where attrelid = path::regclass and attnum > 0) as columns,
    relpersistence = 'p' and c.oid not in (select relation from pg_locks where locktype = 'relation' and mode <> 'AccessShareLock') as "isSettled"
  from unnest(array[${tables.map(({ path }) => literal(path)).join()}]) as path,
    lateral (select path::regclass as relid union select relid from pg_partition_tree(path::regclass)) as tree
    join pg_class c on c.oid = relid
  where relkind = 'r' order by 1, 2`;

const keyOf = ({ path, heap, file, columns }: Heap): string => JSON.stringify([path, heap, file, columns]);

export class PagedTables {
  readonly #query: Query;
  readonly #versions: PageVersions | undefined;
  readonly #tables: readonly Table[];
  #known: Census['files'];
  /** Whether `#known` is still the census of another run, in which the same LSN may have stood for another change. */
  #isBorrowed = true;
  /** For saved pages, those that had the same rows after a restore. */
  readonly #restored = new Map<Pages, Pages>();
  #present: Pages = new Map();

  constructor(query: Query, versions: PageVersions | undefined, { tables }: Layout, census: Census | undefined) {
    this.#query = query;
    this.#versions = versions;
    this.#tables = tables.filter(({ isPaged }) => isPaged);
    this.#known = census !== undefined && census.origin === versions?.origin ? census.files : new Map();
  }

  /** For runs that start on the data with which this one has started, or on a later image of it. */
  census(): Census {
    this.read();
    return { origin: this.#versions?.origin, files: this.#known };
  }

  /** A page that has not changed is the same object as before. */
  read(): Pages {
    if (this.#tables.length === 0) return this.#present;
    this.#query('checkpoint');
    const heaps = runPrepared<Heap>(this.#query, { name: 'heaps', sql: heapsOf(this.#tables) });
    const known = new Map<string, readonly Known[]>();
    const pagesIn = (table: Table, heap: Heap): readonly Page[] => {
      const pages = this.#pagesIn(table, heap);
      known.set(keyOf(heap), pages);
      return pages.map(({ page }) => page);
    };
    this.#present = new Map(
      this.#tables.map((table) => [table, heaps.filter(({ path }) => path === table.path).flatMap((heap) => pagesIn(table, heap))]),
    );
    this.#known = known;
    this.#isBorrowed = false;
    return this.#present;
  }

  /** Pages with the rows of the saved ones, of which as many as possible are still there. */
  equalTo(saved: Pages): Pages {
    return this.#restored.get(saved) ?? saved;
  }

  /** A restored row lies elsewhere. Without this, each later restore would compare all rows that one has ever moved. */
  noteRestored(saved: Pages): void {
    const present = new Set([...this.#present.values()].flat());
    const moved = [...this.equalTo(saved).values()].flat().filter((page) => !present.has(page));
    if (moved.length > FEW_PAGES) this.#restored.set(saved, this.read());
  }

  #pagesIn(table: Table, heap: Heap): readonly Known[] {
    const versions = this.#versions as PageVersions; // only such a server can be queried
    const before = this.#known.get(keyOf(heap)) ?? [];
    const lsns = versions.lsnsOf(heap.file);
    const pages = lsns.map((lsn, at): Known | undefined => {
      const known = before[at];
      if (known?.lsns.includes(lsn) !== true) return undefined;
      if (!this.#isBorrowed) return known;
      return lsn > versions.startLsn ? undefined : { page: known.page, lsns: [lsn] };
    });
    const changed = pages.flatMap((known, number) => (known === undefined ? [{ heap: heap.heap, number }] : []));
    const read = selectIn<Page>(this.#query, table, changed, OF_PAGE);
    // Reading sets hint bits and prunes, which gives a page another LSN.
    if (changed.length > FEW_PAGES) this.#query('checkpoint');
    const after = changed.length > FEW_PAGES ? versions.lsnsOf(heap.file) : lsns;
    for (const page of read) {
      const old = before[page.number]?.page;
      const isSame = old?.rows === page.rows && old.newest === page.newest;
      pages[page.number] = {
        page: isSame ? old : page,
        lsns: heap.isSettled ? [lsns, after].flatMap((all) => all[page.number] ?? []) : [],
      };
    }
    return pages as readonly Known[];
  }
}
