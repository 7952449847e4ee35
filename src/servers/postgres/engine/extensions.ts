/** The extensions that PGlite ships, each as a `.tar.gz` beside its binary. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import type { FileTree } from './files.js';

const BLOCK_BYTES = 512;
/** Offset and length of the fields of a tar header. */
const [NAME, SIZE, TYPE] = [
  [0, 100],
  [124, 12],
  [156, 1],
] as const;

function* filesIn(tar: Buffer): Generator<readonly [string, Uint8Array]> {
  for (let at = 0; at < tar.length && tar[at] !== 0; ) {
    const field = ([offset, length]: readonly [number, number]): string =>
      tar.toString('utf8', at + offset, at + offset + length).split('\0')[0] ?? '';
    const size = Number.parseInt(field(SIZE), 8);
    if (field(TYPE) === '0') yield [field(NAME), new Uint8Array(tar.buffer, tar.byteOffset + at + BLOCK_BYTES, size)];
    at += BLOCK_BYTES * (1 + Math.ceil(size / BLOCK_BYTES));
  }
}

/** Their scripts and libraries, by paths such as `lib/postgresql/citext.so`. */
export function extensionFiles(directory: string): FileTree {
  const tree = new Map<string, Uint8Array | undefined>();
  const archives = readdirSync(directory).filter((name) => name.endsWith('.tar.gz'));
  for (const archive of archives.sort()) {
    for (const [path, content] of filesIn(gunzipSync(readFileSync(join(directory, archive))))) {
      tree.set(path.slice(0, path.lastIndexOf('/')), undefined).set(path, content);
    }
  }
  return tree;
}
