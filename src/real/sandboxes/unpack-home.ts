/** Unpacks what `packed-home.ts` has packed, one chunk at a time. Chunks of zeros become holes of their files. */
import { type FileHandle, mkdir, open } from 'node:fs/promises';
import { join, posix } from 'node:path';
import { createGunzip } from 'node:zlib';
import { SandboxError } from '../../core/ports.js';
import { ENTRIES_MAX, FILE_MODE, PROGRAM_MODE, UNPACKED_BYTES_MAX } from './packed-home.js';

const CHUNK_CHARACTERS = 65_536;
/** Longer than any path of the system with all its characters escaped. */
const HEAD_CHARACTERS_MAX = 32_768;
/** An entry up to its content. */
const HEAD = new RegExp(String.raw`^\[("(?:[^"\\\0-\x1f]|\\["\\/bfnrt]|\\u[0-9a-fA-F]{4})*"),(${FILE_MODE}|${PROGRAM_MODE}),(null|")`);
const ZEROS = /^A*$/;

const isInside = (path: string): boolean => path !== '' && path === posix.normalize(path) && !/^(?:\/|\.\.?(?:\/|$))|\0|\/$/.test(path);

const damaged = (why: string): SandboxError => new SandboxError('damaged', `these bytes are not packed files: ${why}`);

/** The uncompressed JSON, read from its beginning. */
class Reader {
  readonly #chunks: AsyncIterator<string>;
  #ahead = '';

  constructor(chunks: AsyncIterable<string>) {
    this.#chunks = chunks[Symbol.asyncIterator]();
  }

  /** What follows: at least this many characters, except at the end. */
  async peek(length: number): Promise<string> {
    while (this.#ahead.length < length) {
      const chunk = await this.#chunks.next().catch((error: unknown) => Promise.reject(damaged(String(error))));
      if (chunk.done === true) break;
      this.#ahead += chunk.value;
    }
    return this.#ahead;
  }

  skip(length: number): void {
    this.#ahead = this.#ahead.slice(length);
  }

  /** Skips the character if it comes next. */
  async take(character: string): Promise<boolean> {
    const isNext = (await this.peek(1)).startsWith(character);
    if (isNext) this.skip(1);
    return isNext;
  }

  async expect(character: string): Promise<void> {
    if (!(await this.take(character))) throw damaged(`${character} is missing`);
  }
}

/** Writes the content of a file, and reads its closing quote. Returns its size. */
async function writeContent(reader: Reader, file: FileHandle, bytesMax: number): Promise<number> {
  let size = 0;
  for (let isLast = false; !isLast; ) {
    const ahead = (await reader.peek(CHUNK_CHARACTERS)).slice(0, CHUNK_CHARACTERS);
    const quote = ahead.indexOf('"');
    isLast = quote >= 0 || ahead.length < CHUNK_CHARACTERS;
    const base64 = quote < 0 ? ahead : ahead.slice(0, quote);
    reader.skip(base64.length);
    const at = size;
    size += Buffer.byteLength(base64, 'base64');
    if (size > bytesMax) throw damaged(`the files take more than ${UNPACKED_BYTES_MAX} bytes`);
    if (!isLast && ZEROS.test(base64)) continue;
    const bytes = Buffer.from(base64, 'base64');
    // The decoder skips what it does not know.
    if (bytes.toString('base64') !== base64) throw damaged('a content is not base64');
    for (let written = 0; written < bytes.length; ) written += (await file.write(bytes, written, undefined, at + written)).bytesWritten;
  }
  await reader.expect('"');
  await file.truncate(size);
  return size;
}

async function writeEntries(reader: Reader, home: string): Promise<void> {
  let left = UNPACKED_BYTES_MAX;
  await reader.expect('[');
  for (let entries = 0; !(await reader.take(']')); entries++) {
    if (entries >= ENTRIES_MAX) throw damaged(`there are more than ${ENTRIES_MAX} entries`);
    if (entries > 0) await reader.expect(',');
    const [head = '', quoted = '""', mode, content] = HEAD.exec(await reader.peek(HEAD_CHARACTERS_MAX)) ?? [];
    const path = JSON.parse(quoted) as string; // `HEAD` matches only strings
    if (!isInside(path)) throw damaged('an entry is not a file or directory inside the sandbox');
    reader.skip(head.length);
    if (content === 'null') {
      await mkdir(join(home, path), { recursive: true });
    } else {
      const file = await open(join(home, path), 'wx', Number(mode));
      try {
        left -= await writeContent(reader, file, left);
      } finally {
        await file.close();
      }
    }
    await reader.expect(']');
  }
  if ((await reader.peek(1)) !== '') throw damaged('something follows the list');
}

/** Writes packed files into an empty directory. Errors: `damaged`, after which the directory may have some of them. */
export async function unpackHome(home: string, bytes: Uint8Array): Promise<void> {
  const json = createGunzip({ chunkSize: CHUNK_CHARACTERS }).setEncoding('utf8');
  json.end(bytes);
  try {
    await writeEntries(new Reader(json), home);
  } finally {
    json.destroy();
  }
}
