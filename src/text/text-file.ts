/** Reads the text files of users: UTF-8, or UTF-16 with a byte-order mark, as PowerShell writes it. */
import { createReadStream } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { TextDecoder } from 'node:util';

/** Bound on the nesting of JSON, so that no file can exhaust the stack of what reads its values. */
const NESTING_MAX = 200;

/** Why a file is not text. */
export class EncodingError extends Error {
  override readonly name = 'EncodingError';
  constructor() {
    super('it is not text in UTF-8, or in UTF-16 with a byte-order mark; save it as UTF-8');
  }
}

/**
 * Throws EncodingError.
 * @param mayBeCut leaves out a last character that is not whole
 */
export const decodeText = (bytes: Uint8Array, mayBeCut = false): string => decoded(decoderOf(bytes), bytes, mayBeCut);

/** Rejects with EncodingError, or the error of the system. */
export const readText = async (path: string): Promise<string> => decodeText(await readFile(path));

/** The lines of a file that may be larger than the longest string. Rejects as `readText` does. */
export async function* readLines(path: string): AsyncGenerator<string> {
  let decoder: TextDecoder | undefined;
  let rest = '';
  const ended = function* (text: string): Iterable<string> {
    if (!text.includes('\n')) {
      rest += text;
      return;
    }
    const lines = `${rest}${text}`.split('\n');
    rest = lines.pop() ?? '';
    for (const line of lines) yield line.endsWith('\r') ? line.slice(0, -1) : line;
  };
  for await (const chunk of createReadStream(path) as AsyncIterable<Buffer>) {
    decoder ??= decoderOf(chunk);
    yield* ended(decoded(decoder, chunk, true));
  }
  if (decoder !== undefined) yield* ended(decoded(decoder, new Uint8Array(), false));
  if (rest !== '') yield rest;
}

/** Parses JSON. Throws SyntaxError, also for values that are nested too deep. */
export function parseJson(text: string): unknown {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch (error) {
    // The message quotes the text.
    throw new SyntaxError((error as Error).message.replace(/\p{Cc}/gu, '?'));
  }
  let level: readonly unknown[] = [value];
  for (let depth = 0; level.length > 0; depth++) {
    if (depth > NESTING_MAX) throw new SyntaxError(`values are nested more than ${NESTING_MAX} levels deep; flatten them`);
    level = level.flatMap((one) => (typeof one === 'object' && one !== null ? Object.values(one) : []));
  }
  return value;
}

const BY_MARK: Readonly<Record<string, string>> = { '255,254': 'utf-16le', '254,255': 'utf-16be' };

/** It skips the byte-order mark. */
const decoderOf = ([first, second]: Uint8Array): TextDecoder => new TextDecoder(BY_MARK[`${first},${second}`] ?? 'utf-8', { fatal: true });

function decoded(decoder: TextDecoder, bytes: Uint8Array, stream: boolean): string {
  try {
    return decoder.decode(bytes, { stream });
  } catch {
    throw new EncodingError();
  }
}
