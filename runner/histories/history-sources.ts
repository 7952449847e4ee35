/** Reads the files of a history, also compressed ones and standard input. */
import { readFile, stat } from 'node:fs/promises';
import { constants, gunzipSync } from 'node:zlib';
import { decodeText } from '../../src/text/text-file.js';
import { UsageError } from '../../src/core/usage-error.js';
import { HISTORY_BYTES_MAX, type HistorySource } from './history-file.js';
import { STANDARD_INPUT } from './standard-input.js';

/** Throws UsageError. */
export async function sourcesOf(files: readonly string[]): Promise<readonly HistorySource[]> {
  const repeated = files.find((file, at) => files.indexOf(file) !== at);
  if (repeated !== undefined) throw new UsageError(`${repeated} is given twice; name each file once`);
  const sources: HistorySource[] = [];
  for (const file of files) sources.push({ file: file === STANDARD_INPUT ? 'standard input' : file, ...(await read(file)) });
  return sources;
}

type Content = Omit<HistorySource, 'file'>;

async function read(file: string): Promise<Content> {
  try {
    const bytes = file === STANDARD_INPUT ? await standardInput() : await fileBytes(file);
    const isCompressed = bytes[0] === 0x1f && bytes[1] === 0x8b;
    return isCompressed ? decompressed(bytes) : { text: textOf(bytes) };
  } catch (error) {
    if (error instanceof UsageError) throw error;
    if ((error as NodeJS.ErrnoException).code === 'ERR_BUFFER_TOO_LARGE') throw tooLarge(file, `more than ${HISTORY_BYTES_MAX}`);
    throw new UsageError(`${file} cannot be read: ${(error as Error).message}; name the file of a history`);
  }
}

/** The file of a killed test may end within a character. */
const textOf = (bytes: Uint8Array): string => decodeText(bytes, true);

function decompressed(bytes: Uint8Array): Content {
  const options = { maxOutputLength: HISTORY_BYTES_MAX };
  try {
    return { text: textOf(gunzipSync(bytes, options)) };
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'Z_BUF_ERROR') throw error;
    return { text: textOf(gunzipSync(bytes, { ...options, finishFlush: constants.Z_SYNC_FLUSH })), isCut: true };
  }
}

const tooLarge = (file: string, size: number | string): UsageError =>
  new UsageError(`${file} has ${size} bytes, and at most ${HISTORY_BYTES_MAX} can be read; split it by key`);

async function fileBytes(file: string): Promise<Uint8Array> {
  const { size } = await stat(file);
  if (size > HISTORY_BYTES_MAX) throw tooLarge(file, size);
  return readFile(file);
}

async function standardInput(): Promise<Uint8Array> {
  const chunks: Buffer[] = [];
  let size = 0;
  for await (const chunk of process.stdin as AsyncIterable<Buffer>) {
    size += chunk.length;
    if (size > HISTORY_BYTES_MAX) throw tooLarge('standard input', `more than ${HISTORY_BYTES_MAX}`);
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}
