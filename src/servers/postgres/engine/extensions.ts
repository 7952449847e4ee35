/** The extensions that PGlite ships, each as a `.tar.gz` beside its binary. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import type { FileTree } from './files.js';
import { parseTar } from 'nanotar';

/** Their scripts and libraries, by paths such as `lib/postgresql/citext.so`. */
export function extensionFiles(directory: string): FileTree {
  const tree = new Map<string, Uint8Array | undefined>();
  const archives = readdirSync(directory).filter((name) => name.endsWith('.tar.gz'));
  for (const archive of archives.sort()) {
    // The parser reads the whole `ArrayBuffer`, which a `Buffer` may share.
    const files = parseTar(new Uint8Array(gunzipSync(readFileSync(join(directory, archive)))));
    for (const { name, type, data = new Uint8Array() } of files)
      if (type === 'file') tree.set(name.slice(0, name.lastIndexOf('/')), undefined).set(name, data);
  }
  return tree;
}
