/** The text of a schema file, which may be compressed. */
import { gunzipSync } from 'node:zlib';
import { UsageError } from '../../core/usage-error.js';
import { messageOf } from '../../core/values.js';
import { decodeText } from '../../text/text-file.js';

function unzipped(bytes: Buffer, name: string): Buffer {
  try {
    return bytes.toString('hex', 0, 2) === '1f8b' ? gunzipSync(bytes) : bytes;
  } catch (error) {
    throw new UsageError(`${name} cannot be decompressed: ${messageOf(error)}; dump it again`);
  }
}

/**
 * Throws UsageError for an archive, and for bytes that are no text.
 * @param name of the file in messages
 * @param maker the function that was given the file
 */
export function scriptText(content: Buffer, name: string, maker: string): string {
  const bytes = unzipped(content, name);
  if (/^(?:PGDMP|toc\.dat)/.test(bytes.toString('latin1', 0, 7)))
    throw new UsageError(`${name} is an archive of pg_dump, not SQL; convert it with 'pg_restore --file dump.sql'`);
  try {
    return decodeText(bytes);
  } catch (error) {
    const advice = maker === 'mysql' ? 'with --hex-blob if it has binary values' : 'with --encoding UTF8';
    throw new UsageError(`${name} cannot be read: ${messageOf(error)}, or dump it ${advice}`);
  }
}
