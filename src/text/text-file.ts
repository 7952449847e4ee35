/** Reads the text files of users as editors and other tools save them: UTF-8 or UTF-16, with or without a byte-order mark. */
import { createReadStream } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { TextDecoder } from 'node:util';

/** Bound on the nesting of JSON, so that no file can exhaust the stack of what reads its values. */
const NESTING_MAX = 200;

/** Why a file is not text. */
export class EncodingError extends Error {
  override readonly name = 'EncodingError';
  constructor() {
    super('it is not text in UTF-8 or UTF-16; save it as UTF-8');
  }
}

/** Throws EncodingError. */
export const decodeText = (bytes: Uint8Array): string => decoded(decoderOf(bytes), bytes, false);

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

/** By the byte-order mark. Without one, a file that begins with an ASCII character in two bytes is UTF-16. */
function decoderOf([first = 1, second = 1]: Uint8Array): TextDecoder {
  const isLittle = (first === 0xff && second === 0xfe) || (first !== 0 && second === 0);
  const isBig = (first === 0xfe && second === 0xff) || (first === 0 && second !== 0);
  // The decoder skips the byte-order mark.
  return new TextDecoder(isLittle ? 'utf-16le' : isBig ? 'utf-16be' : 'utf-8', { fatal: true });
}

function decoded(decoder: TextDecoder, bytes: Uint8Array, stream: boolean): string {
  try {
    return decoder.decode(bytes, { stream });
  } catch {
    throw new EncodingError();
  }
}
