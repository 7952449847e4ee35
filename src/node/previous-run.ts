/**
 * Cleanup of what a process or a run leaves in Node. It cannot happen when a process dies, because Node itself may still be inside of the object
 * that is closed. So it waits for the next process, or for the next run of the thread.
 */
import type { RunningProcess } from '../core/environment.js';
import { unguarded } from '../sim/guard/gate.js';

type Cleanup = () => void;

let current: object | undefined;
const ofRun = new Set<Cleanup>();
const ofProcesses = new Map<RunningProcess, Cleanup[]>();
const ended: RunningProcess[] = [];

/** @param run any object that belongs to its run only. */
export function afterRun(run: object, cleanup: Cleanup): void {
  beginRun(run);
  ofRun.add(cleanup);
}

/** Cleans up once the process has ended and another one begins, or else after the run. */
export function afterProcess(process: RunningProcess, cleanup: Cleanup): void {
  beginRun(process.names);
  const known = ofProcesses.get(process);
  if (known !== undefined) return void known.push(cleanup);
  ofProcesses.set(process, [cleanup]);
  if (process.isAlive()) process.onEnded(() => void ended.push(process));
  else ended.push(process);
}

/** Cleans up after the previous run if there is one. */
export function beginRun(run: object): void {
  if (run === current) return;
  current = run;
  const previous = [...[...ofProcesses.values()].flat(), ...ofRun];
  ofProcesses.clear();
  ofRun.clear();
  ended.length = 0;
  cleanUp(previous);
}

/** Cleans up after the processes that have ended. Call it as a new process, so that no code of theirs is running. */
export function freeEndedProcesses(): void {
  for (const process of ended.splice(0)) {
    const cleanups = ofProcesses.get(process) ?? [];
    ofProcesses.delete(process);
    cleanUp(cleanups);
  }
}

/** The running process must not notice. */
function cleanUp(cleanups: readonly Cleanup[]): void {
  unguarded(() => {
    for (const cleanup of cleanups) cleanup();
  });
}
