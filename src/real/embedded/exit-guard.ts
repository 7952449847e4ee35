/**
 * Keeps the exit of a process from ending the writing thread inside a transaction. The binding (3.5.12) would then wait for a lock that this
 * thread holds. So the process would never end, and would keep the write lock from all other processes.
 */
const IDLE = 0;
const WRITING = 1;
const EXITING = 2;

/** The state of one thread, in memory that it shares with the main thread. */
export type ExitGuard = Int32Array<SharedArrayBuffer>;

const guards = new Set<ExitGuard>();

function awaitWriters(): void {
  for (const guard of guards) {
    while (Atomics.compareExchange(guard, 0, IDLE, EXITING) === WRITING) Atomics.wait(guard, 0, WRITING);
  }
}

/** Call it in the main thread, and give the guard to the writing one. */
export function addExitGuard(): ExitGuard {
  const guard = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT));
  if (guards.size === 0) process.on('exit', awaitWriters);
  guards.add(guard);
  return guard;
}

export function removeExitGuard(guard: ExitGuard): void {
  guards.delete(guard);
  if (guards.size === 0) process.off('exit', awaitWriters);
}

/** Runs `write` in the writing thread, and the process does not exit meanwhile. If it is exiting already, this waits for the end of the thread. */
export function delayingExit<T>(guard: ExitGuard, write: () => T): T {
  while (Atomics.compareExchange(guard, 0, IDLE, WRITING) === EXITING) Atomics.wait(guard, 0, EXITING);
  try {
    return write();
  } finally {
    Atomics.store(guard, 0, IDLE);
    Atomics.notify(guard, 0);
  }
}
