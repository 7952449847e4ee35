/** The response to one command, as results that can be changed and written again. */
import type { Wire } from '../../lockstep/wire.js';
import {
  COMMAND,
  Fields,
  isEnd,
  MARK,
  offsetOfStatus,
  packetsOf,
  payloadOf,
  preparedIn,
  sequenceOf,
  STATUS,
  statusIn,
} from '../packets.js';

export interface Done {
  readonly kind: 'done';
  readonly payload: Buffer;
  readonly affectedRows: number;
  readonly status: number;
}

export interface Failure {
  readonly kind: 'failure';
  readonly payload: Buffer;
  readonly errno: number;
  readonly sqlState: string;
  readonly message: string;
}

/** Rows, or the description of a prepared statement. */
export interface Table {
  readonly kind: 'table';
  /** The packets before its columns. */
  readonly head: readonly Buffer[];
  readonly columns: readonly Buffer[];
  readonly afterColumns: readonly Buffer[];
  readonly rows: readonly Buffer[];
  /** Empty if a failure has ended the rows. */
  readonly afterRows: readonly Buffer[];
  readonly status: number;
}

export type Result = Done | Failure | Table;

export interface Response {
  readonly results: readonly Result[];
  readonly firstSequence: number;
}

export function failureIn(payload: Buffer): Failure {
  const fields = new Fields(payload, 1);
  const errno = fields.integer(2);
  const sqlState = fields.rest().toString('latin1', 0, 1) === '#' ? fields.bytes(6).toString('latin1', 1) : 'HY000';
  return { kind: 'failure', payload, errno, sqlState, message: fields.rest().toString() };
}

function doneIn(payload: Buffer): Done {
  const affectedRows = isEnd(payload) ? 0 : new Fields(payload, 1).encodedInteger();
  return { kind: 'done', payload, affectedRows, status: statusIn(payload) };
}

type Next = () => Promise<Buffer>;

async function readList(next: Next): Promise<{ readonly items: readonly Buffer[]; readonly last: Buffer }> {
  const items: Buffer[] = [];
  for (;;) {
    const payload = await next();
    if (isEnd(payload) || payload[0] === MARK.error) return { items, last: payload };
    items.push(payload);
  }
}

async function readRows(first: Buffer, next: Next): Promise<readonly Result[]> {
  const columns = await readList(next);
  const rows = await readList(next);
  const table = { kind: 'table', head: [first], columns: columns.items, afterColumns: [columns.last], rows: rows.items } as const;
  if (isEnd(rows.last)) return [{ ...table, afterRows: [rows.last], status: statusIn(rows.last) }];
  return [{ ...table, afterRows: [], status: 0 }, failureIn(rows.last)];
}

async function readPrepared(first: Buffer, next: Next): Promise<Table> {
  const counts = preparedIn(first);
  const parameters = counts.parameters === 0 ? undefined : await readList(next);
  const columns = counts.columns === 0 ? undefined : await readList(next);
  return {
    kind: 'table',
    head: parameters === undefined ? [first] : [first, ...parameters.items, parameters.last],
    columns: columns?.items ?? [],
    afterColumns: columns === undefined ? [] : [columns.last],
    rows: [],
    afterRows: [],
    status: 0,
  };
}

async function readResult(next: Next, command: number): Promise<readonly Result[]> {
  const first = await next();
  if (first[0] === MARK.error) return [failureIn(first)];
  if (command === COMMAND.prepare) return [await readPrepared(first, next)];
  return first[0] === MARK.ok || isEnd(first) ? [doneIn(first)] : readRows(first, next);
}

export async function readResponse(wire: Wire, command: number): Promise<Response> {
  let firstSequence: number | undefined;
  const next = async (): Promise<Buffer> => {
    const message = await wire.read();
    firstSequence ??= sequenceOf(message);
    return payloadOf(message);
  };
  const results: Result[] = [];
  const hasMore = (last: Result | undefined): boolean =>
    last === undefined || (last.kind !== 'failure' && (last.status & STATUS.moreResults) !== 0);
  while (hasMore(results.at(-1))) results.push(...(await readResult(next, command)));
  return { results, firstSequence: firstSequence ?? 1 };
}

export function failureOf({ results }: Response): Failure | undefined {
  const last = results.at(-1);
  return last?.kind === 'failure' ? last : undefined;
}

/** Changes the flags of every result. */
export function withStatus(response: Response, change: (status: number) => number): Response {
  const changed = (payload: Buffer): Buffer => {
    const copy = Buffer.from(payload);
    copy.writeUInt16LE(change(statusIn(payload)), offsetOfStatus(payload));
    return copy;
  };
  const results = response.results.map((result): Result => {
    if (result.kind === 'failure') return result;
    const status = change(result.status);
    if (result.kind === 'done') return { ...result, status, payload: changed(result.payload) };
    return { ...result, status, afterColumns: result.afterColumns.map(changed), afterRows: result.afterRows.map(changed) };
  });
  return { ...response, results };
}

export function bytesOf({ results, firstSequence }: Response): Buffer {
  const payloads = results.flatMap((result) =>
    result.kind === 'table' ? [result.head, result.columns, result.afterColumns, result.rows, result.afterRows].flat() : [result.payload],
  );
  return packetsOf(payloads, firstSequence);
}
