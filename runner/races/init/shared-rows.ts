/**
 * Divides the recorded rows of PostgreSQL. The schema is applied once and cached, while the data of a request is loaded after every start. So the
 * many rows that all requests have in common go into the schema.
 */
import { ROWS_READ_MAX } from '../../../src/races/stores/large-tables.js';
import { keeping, keptBy } from '../../../src/races/stores/postgres/inserts.js';

const HEAD = /^insert into ((?:"[^"]*"|[^\s"])+) \(.*\) overriding system value values\n/gm;
/** A quote within a literal is doubled, which reads as two literals. */
const ROW = /( {2}\([^'\n]*(?:'[^']*'[^'\n]*)*\))[,;]\n/y;
/** Triggers and foreign keys have acted already. */
const WITHOUT_TRIGGERS = 'set session_replication_role = replica;\n';

interface Insert {
  readonly table: string;
  readonly head: string;
  readonly rows: readonly string[];
}

/** The INSERT statements of a file of the recorder, and the text between them. */
type Part = Insert | string;

export interface Divided {
  /** SQL for the schema. Empty if there is none. */
  readonly shared: string;
  /** What remains of each file. */
  readonly own: readonly string[];
}

function partsOf(sql: string): readonly Part[] {
  const parts: Part[] = [];
  let at = 0;
  for (let head = HEAD.exec(sql); head !== null; head = HEAD.exec(sql)) {
    const rows: string[] = [];
    parts.push(sql.slice(at, head.index), { table: head[1] ?? '', head: head[0], rows });
    at = HEAD.lastIndex;
    ROW.lastIndex = at;
    for (let row = ROW.exec(sql); row !== null; row = ROW.exec(sql)) {
      rows.push(row[1] ?? '');
      at = ROW.lastIndex;
    }
    HEAD.lastIndex = at;
  }
  return [...parts, sql.slice(at)];
}

function textOf(part: Part): string {
  if (typeof part === 'string') return part;
  return part.rows.length === 0 ? '' : `${part.head}${part.rows.join(',\n')};\n`;
}

/** A table without a key may have equal rows, so each of the others takes away only one. */
function without(rows: readonly string[], others: readonly string[]): readonly string[] {
  const counts = new Map<string, number>();
  for (const row of others) counts.set(row, (counts.get(row) ?? 0) + 1);
  return rows.filter((row) => {
    const count = counts.get(row) ?? 0;
    counts.set(row, count - 1);
    return count <= 0;
  });
}

const insertsIn = (parts: readonly Part[]): readonly Insert[] => parts.filter((part) => typeof part !== 'string');

/**
 * @param dump the schema
 * @param startsOnRows whether the schema also gets the other tables of the first file, for an app that reads them when it starts
 */
export function divideRows(files: readonly string[], dump: string, startsOnRows: boolean): Divided {
  const all = files.map(partsOf);
  const [first = []] = all;
  const views = keptBy(files[0] ?? '');
  const common = new Map<string, Insert>();
  // A partition is emptied with its table.
  const tables = insertsIn(first).filter(({ table }) => !views.includes(table) && !dump.includes(`ATTACH PARTITION ${table} `));
  for (const insert of tables) {
    const inEach = all.map((parts) => insertsIn(parts).find(({ head }) => head === insert.head)?.rows ?? []);
    const rows = inEach.reduce((left, others) => without(left, without(left, others)));
    if (rows.length > ROWS_READ_MAX) common.set(insert.table, { ...insert, rows });
  }
  const commonOf = (part: Part): Insert | undefined => (typeof part === 'string' ? undefined : common.get(part.table));
  const restOf = (part: Part): Part =>
    typeof part === 'string' ? part : { ...part, rows: without(part.rows, commonOf(part)?.rows ?? []) };
  // The last part sets the sequences.
  const large = common.size === 0 ? [] : [...common.values(), ...first.slice(-1)];
  const shared = (startsOnRows ? first.map((part) => commonOf(part) ?? part) : large).map(textOf).join('');
  return {
    shared: shared === '' ? '' : WITHOUT_TRIGGERS + shared,
    own: all.map((parts) => keeping([...common.keys()]) + parts.map(restOf).map(textOf).join('')),
  };
}
