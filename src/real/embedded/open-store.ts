/** Opens the files of a store, which blocks until LMDB's write lock is free. The binding shares one environment among all opens of a process. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { open, type RootDatabase } from 'lmdb';
import { DatabaseError, databaseErrorCode } from '../../core/ports.js';
import { FILE_MODE } from '../private-files.js';
import { withNewNames } from './new-names.js';
import type { ByteStore } from './records.js';
import { READERS_MAX } from './snapshots.js';
import { allocateFiles, DATA_FILE, GATE_FILE, prepareFiles, sizeOf } from './store-files.js';

/** Address space per byte of `bytesMax`: for half-full pages, old versions and the log. LMDB maps the file again when it needs more. */
const MAP_FACTOR = 4;
/** LMDB crashes the process when its first map does not fit into the address space. */
const MAP_BYTES_MAX = 2 ** 40;
/** The largest page size at which LMDB allows the longest keys of its binding. */
export const PAGE_BYTES = 8_192;
/** The types of the binding lack this option. */
const PRIVATE = { permissionsMode: FILE_MODE };

export interface OpenStore {
  readonly root: RootDatabase;
  readonly meta: ByteStore;
  readonly log: ByteStore;
  readonly data: ByteStore;
  /** A write transaction, during which no process opens the store. */
  readonly write: <T>(work: () => T) => T;
  close(): Promise<void>;
}

/** What `ulimit -v` leaves to this process. Only Linux says so. */
function addressBytesLeft(): number {
  try {
    const limit = /^Max address space +(\d+)/m.exec(readFileSync('/proc/self/limits', 'utf8'))?.[1];
    if (limit === undefined) return Number.POSITIVE_INFINITY;
    return Number(limit) - 1024 * Number(/^VmSize:\s+(\d+) kB/m.exec(readFileSync('/proc/self/status', 'utf8'))?.[1] ?? 0);
  } catch {
    return Number.POSITIVE_INFINITY;
  }
}

/** The first map leaves half of the address space to the rest of the process. LMDB maps at least the whole file. */
function mapBytesOf(directory: string, bytesMax: number): number {
  const left = addressBytesLeft();
  if (sizeOf(directory, DATA_FILE) > left) {
    const why = `the store in ${directory} is larger than the ${left} bytes of address space that this process has left; raise ulimit -v`;
    throw new DatabaseError(databaseErrorCode.ioError, why);
  }
  return Math.min(MAP_FACTOR * bytesMax, MAP_BYTES_MAX, Math.floor(left / 2 / PAGE_BYTES) * PAGE_BYTES);
}

function openTables(directory: string, mapSize: number): Pick<OpenStore, 'root' | 'meta' | 'log' | 'data'> {
  const root = open({
    path: directory,
    noSubdir: false,
    pageSize: PAGE_BYTES,
    mapSize,
    maxReaders: READERS_MAX,
    maxDbs: 3,
    // Otherwise a commit is visible before it is durable, and a power failure could undo what was answered.
    overlappingSync: false,
    ...PRIVATE,
  });
  const table = (name: string): ByteStore => root.openDB<Buffer, Buffer>({ name, keyEncoding: 'binary', encoding: 'binary' });
  try {
    return { root, meta: table('meta'), log: table('log'), data: table('data') };
  } catch (error) {
    void root.close();
    throw error;
  }
}

/**
 * Creates the store if it is missing.
 *
 * When the binding (3.5.6) opens a store, it reads the id of the last commit and writes it into the shared lock file, without the write lock. If
 * another process commits in between, the next commit overwrites that one. So opening and committing exclude each other, through the write lock
 * of a second store that stays empty. The system releases that lock too when its process dies.
 */
export function openStore(directory: string, bytesMax: number, { isOpenInProcess = false } = {}): OpenStore {
  return withNewNames(directory, () => {
    prepareFiles(directory, PAGE_BYTES);
    if (!isOpenInProcess) allocateFiles(directory);
    // A further open shares the map of the first.
    const mapBytes = isOpenInProcess ? PAGE_BYTES : mapBytesOf(directory, bytesMax);
    const gate = open({ path: join(directory, GATE_FILE), noSubdir: true, overlappingSync: false, ...PRIVATE });
    try {
      const tables = gate.transactionSync(() => openTables(directory, mapBytes));
      return {
        ...tables,
        write: (work) => gate.transactionSync(() => tables.root.transactionSync(work)),
        async close() {
          await tables.root.close();
          await gate.close();
        },
      };
    } catch (error) {
      void gate.close();
      throw error;
    }
  });
}
