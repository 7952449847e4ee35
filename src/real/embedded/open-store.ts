/** Opens the files of a store, which blocks until LMDB's write lock is free. The binding shares one environment among all opens of a process. */
import { join } from 'node:path';
import { open, type RootDatabase } from 'lmdb';
import { refuseDamagedFile } from './file-header.js';
import { withNewNames } from './new-names.js';
import type { ByteStore } from './records.js';
import { READERS_MAX } from './snapshots.js';

/** Address space per byte of `bytesMax`: for half-full pages, old versions and the log. LMDB maps the file again when it needs more. */
const MAP_FACTOR = 4;
/** LMDB crashes the process when its first map does not fit into the address space. */
const MAP_BYTES_MAX = 2 ** 40;
/** The largest page size at which LMDB allows the longest keys of its binding. */
export const PAGE_BYTES = 8_192;
const DATA_FILE = 'data.mdb';

export interface OpenStore {
  readonly root: RootDatabase;
  readonly meta: ByteStore;
  readonly log: ByteStore;
  readonly data: ByteStore;
}

/** Creates the store if it is missing. `root.close()` closes it. */
export function openStore(directory: string, bytesMax: number): OpenStore {
  const root = withNewNames(directory, () => {
    refuseDamagedFile(join(directory, DATA_FILE), PAGE_BYTES);
    return open({
      path: directory,
      noSubdir: false,
      pageSize: PAGE_BYTES,
      mapSize: Math.min(MAP_FACTOR * bytesMax, MAP_BYTES_MAX),
      maxReaders: READERS_MAX,
      maxDbs: 3,
      // Otherwise a commit is visible before it is durable, and a power failure could undo what was answered.
      overlappingSync: false,
    });
  });
  const table = (name: string): ByteStore => root.openDB<Buffer, Buffer>({ name, keyEncoding: 'binary', encoding: 'binary' });
  try {
    return { root, meta: table('meta'), log: table('log'), data: table('data') };
  } catch (error) {
    void root.close();
    throw error;
  }
}
