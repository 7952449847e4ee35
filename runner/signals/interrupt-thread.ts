/**
 * Receives Ctrl-C while the main thread may compute, and ends the process if that thread does not get to it. A worker has no signal listeners,
 * but a script with `breakOnSigint` takes the signal in any thread.
 */
import { writeSync } from 'node:fs';
import { runInNewContext } from 'node:vm';
import { parentPort, workerData } from 'node:worker_threads';

export interface WatchOrder {
  /** The main thread raises it while its event loop turns. */
  readonly beats: Int32Array;
  /** Not 0 once the work has ended. */
  readonly ended: Int32Array;
  /** For stderr, before the process is ended. */
  readonly lastWords: string;
}

const PATIENCE_MS = 1_200;
const POLL_MS = 100;
const STDERR = 2;

const { beats, ended, lastWords } = workerData as WatchOrder;

/** Returns whether Ctrl-C has cut it short. Of nested calls, the innermost gets the signal. */
function isInterrupted(work: () => void): boolean {
  try {
    runInNewContext('work()', { work }, { breakOnSigint: true });
    return false;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ERR_SCRIPT_EXECUTION_INTERRUPTED') throw error;
    return true;
  }
}

function untilEndedOrStuck(): void {
  if (!isInterrupted(() => void Atomics.wait(ended, 0, 0))) return;
  parentPort?.postMessage('SIGINT');
  let last = { beats: Atomics.load(beats, 0), atMs: performance.now() };
  while (Atomics.load(ended, 0) === 0 && performance.now() - last.atMs < PATIENCE_MS) {
    // Until the main thread has seen the first signal, another one may be the copy from `npx`.
    isInterrupted(() => void Atomics.wait(ended, 0, 0, POLL_MS));
    if (Atomics.load(beats, 0) !== last.beats) last = { beats: Atomics.load(beats, 0), atMs: performance.now() };
  }
}

// Outside of all such scripts, the signal ends the process.
while (isInterrupted(untilEndedOrStuck)) parentPort?.postMessage('SIGINT');
if (Atomics.load(ended, 0) === 0) {
  writeSync(STDERR, lastWords);
  process.kill(process.pid, 'SIGINT');
}
