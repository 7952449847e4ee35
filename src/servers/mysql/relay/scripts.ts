/** Runs the SQL of a schema as the client `mysql` does, which reads the command DELIMITER. */
import type { Caveat } from '../../../core/run.js';
import { lineAt, type Script, SETUP_MICROS } from '../../schema/schema.js';
import { COMMAND, commandOf } from '../packets.js';
import { codeOf } from '../sql-text.js';
import type { Connection } from './connection.js';
import { failureOf } from './results.js';
import { pinning, rewrite } from './rewriting.js';

const DELIMITER = /^[ \t]*delimiter[ \t]+([^\w\s]\S*)[ \t\r]*$/gim;
/** A message must fit into `max_allowed_packet`. Only a dump is longer, and that has DELIMITER around its routines. */
const BATCH_LENGTH_MAX = 4_000_000;

/** Statements that are sent together, since only the server knows where one with a body ends. */
interface Batch {
  readonly start: number;
  readonly end: number;
}

function split(code: string, { start, end }: Batch, delimiter: string): readonly Batch[] {
  const batches: Batch[] = [];
  const lengthMin = delimiter === ';' ? BATCH_LENGTH_MAX : 0;
  for (let from = start; from < end; ) {
    const found = code.indexOf(delimiter, from + lengthMin);
    const to = found === -1 ? end : Math.min(found, end);
    if (/[^\s;]/.test(code.slice(from, to))) batches.push({ start: from, end: to });
    from = to + delimiter.length;
  }
  return batches;
}

function batchesOf(sql: string): readonly Batch[] {
  const code = codeOf(sql);
  const batches: Batch[] = [];
  let delimiter = ';';
  let start = 0;
  for (const { 0: line, 1: next = ';', index } of code.matchAll(DELIMITER)) {
    batches.push(...split(code, { start, end: index }, delimiter));
    delimiter = next;
    start = index + line.length;
  }
  return [...batches, ...split(code, { start, end: code.length }, delimiter)];
}

/** Where the statement after so many others begins. After a body with semicolons, that is too early. */
function startOfStatement(sql: string, { start, end }: Batch, before: number): number {
  const starts = [...codeOf(sql.slice(start, end)).matchAll(/(?<=^|;)\s*(?=\S)/g)].map(({ 0: space, index }) => index + space.length);
  return start + (starts[before] ?? 0);
}

/** Rejects with the name of the script and the line. Resolves to its caveats. */
export async function runScript(connection: Connection, script: Script, nth: number): Promise<readonly Caveat[]> {
  const caveats: Caveat[] = [];
  await connection.run(pinning({ wallMicros: SETUP_MICROS, random: ((nth + 1) * 0x9e_37_79_b9_7f) % 2 ** 48 }, 0));
  for (const batch of batchesOf(script.sql)) {
    const rewritten = rewrite(script.sql.slice(batch.start, batch.end));
    const response = await connection.exchange(commandOf(COMMAND.query, rewritten.sql));
    caveats.push(...rewritten.caveats);
    const failure = failureOf(response);
    if (failure === undefined) continue;
    const line = lineAt(script, startOfStatement(script.sql, batch, response.results.length - 1));
    throw new Error(`${script.name} fails in the statement at line ${line}: ${failure.message} (error ${failure.errno})`);
  }
  return caveats;
}
