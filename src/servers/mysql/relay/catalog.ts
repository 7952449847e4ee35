/**
 * Makes an answer from the catalog the same in every run. The order of the catalog and its statistics depend on what earlier runs have created.
 * So does the plan of a query on it, which shows in the status of the response and in the description of its columns.
 */
import { encodedString, Fields } from '../packets.js';
import { type Response, type Table, withStatus } from './results.js';
import { BINARY_CHARSET, columnIn, DATE_TYPES, withNulls } from './values.js';

const READS_CATALOG = /\binformation_schema\b/i;
/** The server answers the excepted ones without a query. */
const SHOWS = /^\s*(?:show(?!\s+(?:create|warnings|errors)\b)|describe|desc)\b/i;
const ORDERS = /\border\s+by\b/i;
/** These come from the real clock and disk. */
const UNPINNED_COLUMN = /^(?:update_time|check_time|data_free)$/i;
/** The status that no index was used, or no good one. */
const PLAN_STATUS = 0x30;
/** The flags of a column that is a primary, unique or other key, or part of one. */
export const KEY_FLAGS = 0x400e;
/** Where the fields of fixed length begin. */
const AT = { charset: 0, length: 2, type: 6, flags: 7, decimals: 9 } as const;
const DATE_TIME_LENGTH = 19;
/** The `decimals` of an expression that has no fixed number of them. */
const NOT_FIXED = 31;
/** The numbers of the types from here are those of texts. */
const FIRST_TEXT_TYPE = 247;
const NOTHING = Buffer.alloc(0);

/** Leaves out what changes when the rows pass through a temporary table. */
function withoutPlan(column: Buffer): Buffer {
  const fields = new Fields(column);
  const next = (): Buffer => fields.encodedString();
  const [catalog, , table, , name, originalName, real] = [next(), next(), next(), next(), next(), next(), next()];
  const fixed = Buffer.from(real);
  const type = fixed.readUInt8(AT.type);
  fixed.writeUInt16LE(fixed.readUInt16LE(AT.flags) & ~KEY_FLAGS, AT.flags);
  if (type >= FIRST_TEXT_TYPE && fixed.readUInt8(AT.decimals) === NOT_FIXED) fixed.writeUInt8(0, AT.decimals);
  if (DATE_TYPES.includes(type)) {
    fixed.writeUInt16LE(BINARY_CHARSET, AT.charset);
    fixed.writeUInt32LE(DATE_TIME_LENGTH, AT.length);
  }
  return Buffer.concat([catalog, NOTHING, table, NOTHING, name, originalName, fixed].map(encodedString));
}

function pinnedTable(table: Table, isOrdered: boolean, isText: boolean): Table {
  const columns = table.columns.map(columnIn);
  const rows = table.rows.map((row) => withNulls(row, columns, !isText, ({ name }) => UNPINNED_COLUMN.test(name)));
  return { ...table, columns: table.columns.map(withoutPlan), rows: isOrdered ? rows : rows.sort((a, b) => a.compare(b)) };
}

/**
 * Undefined if the statement does not read the catalog.
 * @param code the statement without what stands in strings, quoted names and comments
 */
export function catalogPinning(sql: string, code: string): ((response: Response, isText: boolean) => Response) | undefined {
  const shows = SHOWS.test(code);
  if (!shows && !READS_CATALOG.test(sql)) return undefined;
  const isOrdered = shows || ORDERS.test(code);
  return (response, isText) => {
    const results = response.results.map((one) => (one.kind === 'table' ? pinnedTable(one, isOrdered, isText) : one));
    return withStatus({ ...response, results }, (status) => status & ~PLAN_STATUS);
  };
}
