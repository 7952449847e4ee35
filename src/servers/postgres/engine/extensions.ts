/** The extensions that PGlite ships, each as a `.tar.gz` beside its binary, and pgvector from its own package. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import type { Build } from '../binary/builds.js';
import type { FileTree } from './files.js';
import { parseTar } from 'nanotar';

/** Their scripts and libraries, by paths such as `lib/postgresql/citext.so`. */
export function extensionFiles({ directory, vectorArchive }: Build): FileTree {
  const tree = new Map<string, Uint8Array | undefined>();
  const shipped = readdirSync(directory).filter((name) => name.endsWith('.tar.gz'));
  const archives = [...shipped.sort().map((name) => join(directory, name)), ...(vectorArchive === undefined ? [] : [vectorArchive])];
  for (const archive of archives) {
    // The parser reads the whole `ArrayBuffer`, which a `Buffer` may share.
    const files = parseTar(new Uint8Array(gunzipSync(readFileSync(archive))));
    for (const { name, type, data = new Uint8Array() } of files)
      if (type === 'file') tree.set(name.slice(0, name.lastIndexOf('/')), undefined).set(name, data);
  }
  return tree;
}
