/** Reads the structure and the rows of a database as the SQL that makes them again. */
import type { DatabaseImage, Definition, TableImage } from '../contract.js';
import { identifier, literalOf } from '../sql-text.js';
import type { Connection } from './connection.js';

const COUNTER = /(?<=\n\) ENGINE=\w+) AUTO_INCREMENT=(\d+)/;
/** A statement must fit into `max_allowed_packet`. */
const INSERT_LENGTH_MAX = 1_000_000;
const BYTE_TYPES = /binary|blob|geom|point|linestring|polygon|vector/;
const NUMBER_TYPES = /^(?:bit|float|double)$/;

export type TableStructure = Pick<TableImage, 'name' | 'create' | 'triggers'>;

export interface Structure extends Omit<DatabaseImage, 'tables'> {
  readonly tables: readonly TableStructure[];
}

export const pathOf = (database: string, name: string): string => `${identifier(database)}.${identifier(name)}`;

export const structureOf = ({ options, tables, definitions }: Structure): Structure => ({
  options,
  tables: tables.map(({ name, create, triggers }) => ({ name, create, triggers })),
  definitions,
});

async function shownTable(admin: Connection, database: string, name: string): Promise<string> {
  const [row] = await admin.run<Record<string, string>>(`show create table ${pathOf(database, name)}`);
  return row?.['Create Table'] ?? '';
}

export const nextIdOf = async (admin: Connection, database: string, name: string): Promise<string | undefined> =>
  COUNTER.exec(await shownTable(admin, database, name))?.[1];

async function definitionOf(admin: Connection, database: string, { kind, name }: Pick<Definition, 'kind' | 'name'>): Promise<Definition> {
  const [row = {}] = await admin.run<Record<string, string>>(`show create ${kind} ${pathOf(database, name)}`);
  const sql = Object.entries(row).find(([column]) => /^Create |^SQL Original/.test(column))?.[1] ?? '';
  return { kind, name, sql, sqlMode: row['sql_mode'] ?? '' };
}

export async function readStructure(admin: Connection, database: string): Promise<Structure> {
  const name = literalOf(database);
  const [{ options } = { options: '' }] = await admin.run<{ options: string }>(`use ${identifier(database)};
    select concat('collate ', default_collation_name) options from information_schema.schemata where schema_name = ${name}`);
  const objects = await admin.run<{ kind: Definition['kind'] | 'table'; name: string; owner: string }>(`
    select if(table_type = 'VIEW', 'view', 'table') kind, table_name name, '' owner, 0 place from information_schema.tables where table_schema = ${name}
    union all select lower(routine_type), routine_name, '', 0 from information_schema.routines where routine_schema = ${name}
    union all select 'trigger', trigger_name, event_object_table, action_order from information_schema.triggers where trigger_schema = ${name}
    order by kind, place, name`);

  const definitions: Definition[] = [];
  const tables = new Map<string, TableStructure & { triggers: Definition[] }>();
  for (const { kind, name: own, owner } of objects) {
    if (kind === 'table')
      tables.set(own, { name: own, create: (await shownTable(admin, database, own)).replace(COUNTER, ''), triggers: [] });
    else (tables.get(owner)?.triggers ?? definitions).push(await definitionOf(admin, database, { kind, name: own }));
  }

  // The database may get another name. If a table has the same, the qualifier may be that of a column.
  const unqualified = (one: Definition): Definition =>
    tables.has(database) ? one : { ...one, sql: one.sql.replaceAll(`${identifier(database)}.`, '') };
  return {
    options,
    tables: [...tables.values()].map((table) => ({ ...table, triggers: table.triggers.map(unqualified) })),
    definitions: definitions.map(unqualified),
  };
}

/** SQL that gives the value of a column as a literal. FLOAT would be rounded in its own text. */
function literalIn({ name, type }: { readonly name: string; readonly type: string }): string {
  const column = identifier(name);
  if (BYTE_TYPES.test(type)) return `coalesce(concat('x''', hex(${column}), ''''), 'null')`;
  if (NUMBER_TYPES.test(type)) return `coalesce(convert(${column} + 0 using utf8mb4), 'null')`;
  return `quote(convert(${column} using utf8mb4))`;
}

export async function readInserts(admin: Connection, database: string, table: string): Promise<readonly string[]> {
  const path = pathOf(database, table);
  if ((await admin.run(`select 1 from ${path} limit 1`)).length === 0) return [];
  const columns = await admin.run<{ name: string; type: string }>(`select column_name name, data_type type from information_schema.columns
    where table_schema = ${literalOf(database)} and table_name = ${literalOf(table)} and generation_expression = '' order by ordinal_position`);
  // Without an index, the rows come in the order of the table itself.
  const rows = await admin.run<{ row: string }>(
    `select concat_ws(', ', ${columns.map(literalIn).join(', ')}) \`row\` from ${path} use index ()`,
  );

  const head = `insert into ${identifier(table)} (${columns.map(({ name }) => identifier(name)).join(', ')}) values `;
  const inserts: string[] = [];
  for (const { row } of rows) {
    const last = inserts.at(-1);
    if (last === undefined || last.length > INSERT_LENGTH_MAX) inserts.push(`${head}(${row})`);
    else inserts[inserts.length - 1] = `${last}, (${row})`;
  }
  return inserts;
}
