/**
 * Opens the files of a store, once in a thread. Opening blocks until LMDB's write lock is free, and a commit holds that lock while it waits
 * for its callback to run. A thread that opened a store again during one of its own commits would wait for itself.
 */
import { statSync } from 'node:fs';
import { join } from 'node:path';
import { open, type RootDatabase } from 'lmdb';
import { refuseDamagedFile } from './file-header.js';
import { withNewNames } from './new-names.js';
import type { ByteStore } from './records.js';
import { READERS_MAX } from './snapshots.js';

/** Address space per byte of `bytesMax`: for half-full pages, old versions and the log. LMDB maps the file again when it needs more. */
const MAP_FACTOR = 4;
/** The largest page size at which LMDB allows the longest keys of its binding. */
export const PAGE_BYTES = 8_192;
const DATA_FILE = 'data.mdb';

interface Tables {
  readonly root: RootDatabase;
  readonly meta: ByteStore;
  readonly log: ByteStore;
  readonly data: ByteStore;
}

export interface OpenStore extends Tables {
  /** Call it once. The files close with their last user. */
  readonly close: () => Promise<void>;
}

const opened = new Map<string | undefined, { readonly tables: Tables; users: number }>();

/** Several paths may lead to one store, and one path to a new store after the old one was deleted. Undefined if there is none yet. */
function identityOf(directory: string): string | undefined {
  const file = statSync(join(directory, DATA_FILE), { bigint: true, throwIfNoEntry: false });
  return file === undefined ? undefined : `${file.dev}:${file.ino}`;
}

/** Creates the store if it is missing. */
export function openStore(directory: string, bytesMax: number): OpenStore {
  const shared = opened.get(identityOf(directory)) ?? { tables: openTables(directory, bytesMax), users: 0 };
  const identity = identityOf(directory);
  if (identity !== undefined) opened.set(identity, shared);
  shared.users++;
  return {
    ...shared.tables,
    async close() {
      if (--shared.users > 0) return;
      opened.delete(identity);
      await shared.tables.root.close();
    },
  };
}

function openTables(directory: string, bytesMax: number): Tables {
  const root = withNewNames(directory, () => {
    refuseDamagedFile(join(directory, DATA_FILE), PAGE_BYTES);
    return open({
      path: directory,
      noSubdir: false,
      pageSize: PAGE_BYTES,
      mapSize: MAP_FACTOR * bytesMax,
      maxReaders: READERS_MAX,
      maxDbs: 3,
      // Otherwise a commit is visible before it is durable, and a power failure could undo what was answered.
      overlappingSync: false,
      // The store makes its own batches. Those of the binding leave an unhandled rejection when the disk fails, which would end the process.
      eventTurnBatching: false,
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
