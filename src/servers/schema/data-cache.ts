/** Data directories and the edited binary on disk, by a hash of what they were made from. A cache that is missing, damaged or not writable only costs time. */
import { createHash, randomUUID } from 'node:crypto';
import { mkdirSync, readdirSync, readFileSync, renameSync, rmSync, statSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync, gzipSync } from 'node:zlib';

/** The content of each file by its path, and undefined for each directory. A directory comes before its entries. */
export type FileTree = ReadonlyMap<string, Uint8Array | undefined>;

/** Raise it when the same inputs give other data, such as after a change of the settings, the setup or the edits. */
const FORMAT = 1;
/** Files of about 3 MB. Those that were used last are kept. */
const ENTRIES_MAX = 32;
const LENGTH_BYTES = 4;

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

function read(file: string): FileTree | undefined {
  let tree: FileTree | undefined;
  try {
    // The checksum of gzip finds damage.
    tree = unpack(gunzipSync(readFileSync(file), { chunkSize: 1 << 20 }));
    utimesSync(file, new Date(), new Date());
  } catch {
    // Without the tree it is made again.
  }
  return tree;
}

function write(directory: string, file: string, packed: Buffer): void {
  try {
    mkdirSync(directory, { recursive: true });
    // Other threads may write the same file, or read it.
    const unfinished = `${file}.${randomUUID()}`;
    writeFileSync(unfinished, gzipSync(packed, { level: 1 }));
    renameSync(unfinished, file);
    const entries = readdirSync(directory).map((name) => ({
      path: join(directory, name),
      usedMs: statSync(join(directory, name)).mtimeMs,
    }));
    for (const { path } of entries.sort((a, b) => b.usedMs - a.usedMs).slice(ENTRIES_MAX)) rmSync(path, { force: true });
  } catch {
    // The next thread makes the data again.
  }
}

export async function cachedData(
  directory: string,
  inputs: readonly string[],
  make: () => Promise<FileTree>,
  isCurrent?: (cached: FileTree) => boolean,
): Promise<FileTree> {
  const file = join(directory, `${sha256(JSON.stringify([FORMAT, ...inputs]))}.gz`);
  const cached = read(file);
  if (cached !== undefined && isCurrent?.(cached) !== false) return cached;
  const packed = pack(await make());
  write(directory, file, packed);
  return unpack(packed);
}
