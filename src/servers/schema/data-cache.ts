/**
 * Data directories and the edited binary on disk, found and encrypted by what they were made from. CI systems share caches, and a schema may seed
 * credentials, which only those who have them can read back. A cache that is missing, damaged or not writable only costs time.
 */
import { createCipheriv, createDecipheriv, createHash, randomBytes, randomUUID } from 'node:crypto';
import { mkdirSync, readdirSync, readFileSync, renameSync, rmSync, statSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync, gzipSync } from 'node:zlib';

/** The content of each file by its path, and undefined for each directory. A directory comes before its entries. */
export type FileTree = ReadonlyMap<string, Uint8Array | undefined>;

/** Raise it when the same inputs give other data, such as after a change of the settings, the setup or the edits. */
const FORMAT = 2;
/** Files of up to about 3 MB. Those that were used last are kept. */
const ENTRIES_MAX = 48;
const LENGTH_BYTES = 4;
const CIPHER = 'aes-256-ctr';
const COUNTER_BYTES = 16;

/** The path, and for a file where its content lies. Files with equal contents share it, as most in the template databases do. */
type IndexEntry = readonly [path: string, at?: number, length?: number];

const sha256 = (data: string | Uint8Array): string => createHash('sha256').update(data).digest('hex');

function pack(tree: FileTree): Buffer {
  const contents: Uint8Array[] = [];
  const places = new Map<string, number>();
  let end = 0;
  const index = [...tree].map(([path, content]): IndexEntry => {
    if (content === undefined) return [path];
    const hash = sha256(content);
    const at = places.get(hash) ?? end;
    if (!places.has(hash)) {
      places.set(hash, at);
      contents.push(content);
      end += content.length;
    }
    return [path, at, content.length];
  });
  const head = Buffer.from(`\0\0\0\0${JSON.stringify(index)}`);
  head.writeUInt32BE(head.length);
  return Buffer.concat([head, ...contents]);
}

function unpack(packed: Buffer): FileTree {
  const start = packed.readUInt32BE(0);
  const index = JSON.parse(packed.toString('utf8', LENGTH_BYTES, start)) as readonly IndexEntry[];
  return new Map(
    index.map(([path, at, length]) => [
      path,
      at === undefined ? undefined : new Uint8Array(packed.buffer, packed.byteOffset + start + at, length),
    ]),
  );
}

/** The name of an entry, and the key of its content. Neither tells the other. */
function entryOf(directory: string, inputs: readonly string[]): { readonly file: string; readonly key: Buffer } {
  const digest = sha256(JSON.stringify([FORMAT, ...inputs]));
  return { file: join(directory, `${sha256(`name ${digest}`)}.data`), key: Buffer.from(sha256(`key ${digest}`), 'hex') };
}

export function encrypted(key: Buffer, content: Buffer): Buffer {
  const counter = randomBytes(COUNTER_BYTES);
  return Buffer.concat([counter, createCipheriv(CIPHER, key, counter).update(content)]);
}

export const decrypted = (key: Buffer, content: Buffer): Buffer =>
  createDecipheriv(CIPHER, key, content.subarray(0, COUNTER_BYTES)).update(content.subarray(COUNTER_BYTES));

export function readCached(directory: string, inputs: readonly string[]): FileTree | undefined {
  const { file, key } = entryOf(directory, inputs);
  let tree: FileTree | undefined;
  try {
    // The checksum of gzip finds damage.
    tree = unpack(gunzipSync(decrypted(key, readFileSync(file)), { chunkSize: 1 << 20 }));
    utimesSync(file, new Date(), new Date());
  } catch {
    // Without the tree it is made again.
  }
  return tree;
}

function prune(directory: string): void {
  const paths = readdirSync(directory).map((name) => join(directory, name));
  const entries = paths.map((path) => ({ path, usedMs: statSync(path).mtimeMs }));
  for (const { path } of entries.sort((a, b) => b.usedMs - a.usedMs).slice(ENTRIES_MAX)) rmSync(path, { force: true });
}

/** Returns the tree as `readCached` would. */
export function writeCached(directory: string, inputs: readonly string[], tree: FileTree): FileTree {
  const { file, key } = entryOf(directory, inputs);
  const packed = pack(tree);
  // Other threads may write the same file, or read it.
  const unfinished = `${file}.${randomUUID()}`;
  try {
    mkdirSync(directory, { recursive: true });
    try {
      writeFileSync(unfinished, encrypted(key, gzipSync(packed, { level: 1 })));
      renameSync(unfinished, file);
    } finally {
      rmSync(unfinished, { force: true });
    }
    prune(directory);
  } catch {
    // The next thread makes the data again.
  }
  return unpack(packed);
}

export async function cachedData(directory: string, inputs: readonly string[], make: () => Promise<FileTree>): Promise<FileTree> {
  return readCached(directory, inputs) ?? writeCached(directory, inputs, await make());
}
