/** The text of a schema file, whatever its encoding. */
import { gunzipSync } from 'node:zlib';
import { UsageError } from '../../core/usage-error.js';
import { messageOf } from '../../core/values.js';
import { decodeText } from '../../text/text-file.js';
import { withHexLiterals } from './mysql-literals.js';

const CLIENT_ENCODING = /^set client_encoding *(?:=|to) *'?([\w-]+)'?;/gim;
const GUESS = 'windows-1252';
/** The names of PostgreSQL that `TextDecoder` spells in another way. */
const LABELS: Readonly<Record<string, string>> = { latin7: 'iso-8859-13', latin8: 'iso-8859-14', latin9: 'iso-8859-15', koi8r: 'koi8-r' };

export interface ScriptText {
  readonly text: string;
  /** It is not Unicode and declares no encoding that fits, so it was read as Windows-1252. */
  readonly isGuessed: boolean;
}

/** Without `stream`, some versions of Node read Windows-1252 as Latin-1. */
const decodedAs = (label: string, bytes: Buffer): string => new TextDecoder(label, { fatal: true }).decode(bytes, { stream: true });

function inLegacyEncoding(bytes: Buffer): ScriptText {
  const [declaration] = bytes.toString('latin1').matchAll(CLIENT_ENCODING);
  const name = declaration?.[1]?.toLowerCase() ?? '';
  try {
    return { text: decodedAs(LABELS[name] ?? name.replace(/^win(?=\d)/, 'windows-').replaceAll('_', '-'), bytes), isGuessed: false };
  } catch {
    return { text: decodedAs(GUESS, bytes), isGuessed: true };
  }
}

function unzipped(bytes: Buffer, name: string): Buffer {
  try {
    return bytes.toString('hex', 0, 2) === '1f8b' ? gunzipSync(bytes) : bytes;
  } catch (error) {
    throw new UsageError(`${name} cannot be decompressed: ${messageOf(error)}; dump it again`);
  }
}

function unicodeOf(bytes: Buffer): string | undefined {
  try {
    return decodeText(bytes);
  } catch {
    return undefined;
  }
}

/**
 * Throws UsageError for an archive.
 * @param name of the file in messages
 * @param maker the function that was given the file
 */
export function scriptText(content: Buffer, name: string, maker: string): ScriptText {
  const bytes = unzipped(content, name);
  if (/^(?:PGDMP|toc\.dat)/.test(bytes.toString('latin1', 0, 7)))
    throw new UsageError(`${name} is an archive of pg_dump, not SQL; convert it with 'pg_restore --file dump.sql'`);
  const text = unicodeOf(bytes);
  if (text !== undefined) return { text, isGuessed: false };
  const withoutBinary = maker === 'mysql' ? withHexLiterals(bytes) : bytes;
  const rest = unicodeOf(withoutBinary);
  if (rest !== undefined) return { text: rest, isGuessed: false };
  const legacy = inLegacyEncoding(withoutBinary);
  // The server gets UTF-8.
  return { ...legacy, text: legacy.text.replace(CLIENT_ENCODING, '') };
}
