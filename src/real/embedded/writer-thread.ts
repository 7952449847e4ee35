/** The thread of `writer.ts`. It must not print: the output of a worker passes through the main thread. */
import { join } from 'node:path';
import { parentPort, workerData } from 'node:worker_threads';
import type { Micros } from '../../core/ports.js';
import { Committer } from './committer.js';
import { DiskSpace } from './disk-space.js';
import { delayingExit, type ExitGuard } from './exit-guard.js';
import { LockNote } from './lock-holder.js';
import { openStore } from './open-store.js';
import { type PackedChanges, unpackChanges } from './packed-changes.js';
import { DATA_FILE } from './store-files.js';

export interface WriterSettings {
  /** An absolute path. */
  readonly directory: string;
  readonly bytesMax: number;
}

/** The thread sends `open` first, and responds to each batch with its results. */
export type WriterRequest = { readonly changes: PackedChanges; readonly wallMicros: Micros } | 'close';

const { directory, bytesMax, guard } = workerData as WriterSettings & { readonly guard: ExitGuard };
const files = delayingExit(guard, () => openStore(directory, bytesMax, { isOpenInProcess: true }));
const space = new DiskSpace(directory, join(directory, DATA_FILE), files);
const note = new LockNote(directory);
const committer = new Committer(files, bytesMax, space, () => note.write());
parentPort?.postMessage('open');

parentPort?.on('message', (request: WriterRequest) => {
  if (request === 'close') {
    note.close();
    space.close();
    void files.close().then(() => parentPort?.close());
    return;
  }
  const received = performance.now();
  // The batch may wait long for the lock.
  const wallMicros = (): Micros => request.wallMicros + Math.round(1_000 * (performance.now() - received));
  parentPort?.postMessage(delayingExit(guard, () => committer.commit(unpackChanges(request.changes), wallMicros)));
});
