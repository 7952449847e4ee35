/** The error of a schema script, with its line and a remedy. */
import { UsageError } from '../../../core/usage-error.js';
import { lineAt, type Script } from '../../schema/schema.js';
import { INSTALL_VECTOR } from '../binary/builds.js';
import type { ServerError } from '../messages.js';

/** A part of a script that is sent as one message. */
export interface Query {
  readonly sql: string;
  /** Its position in the script. */
  readonly start: number;
  /** The data of `COPY ... FROM stdin`. */
  readonly rows?: string;
}

/** For what works in psql or a migration tool, by a pattern of the error. */
const REMEDIES: readonly (readonly [RegExp, string])[] = [
  [/^role .* does not exist/, 'create the role first, or dump with --no-owner --no-privileges'],
  [/cannot run inside a transaction block|^unsafe use of new value/, 'put that statement into a file of its own'],
  [/^extension "vector" is not available/, INSTALL_VECTOR],
  [/pg_database_datname_index/, 'put CREATE DATABASE into the file that has the \\connect'],
];

export function scriptError(script: Script, { start, rows }: Query, { code, message, position }: ServerError): UsageError {
  const line = position === undefined && rows === undefined ? '' : ` in line ${lineAt(script, start + (position ?? 0))}`;
  const remedy = REMEDIES.find(([error]) => error.test(message))?.[1];
  return new UsageError(
    `${script.name} of postgres() fails${line}: ${message} (SQLSTATE ${code})${remedy === undefined ? '' : `; ${remedy}`}`,
  );
}
