/** Prepares a thread of a watched pool. Loaded first, before any program under test. */
import { modulesSoFar } from '../../src/node/loader/module-count.js';
import { catchOutput } from '../output/program-output.js';

catchOutput();

const USUAL_FRAMES = Error.stackTraceLimit;
// Most results of these threads contain no stacks, and Kelpie throws an error for every conflict.
Error.stackTraceLimit = 0;

/** For a run whose report may show the stack of an error. */
export async function withStacks<T>(run: () => Promise<T>): Promise<T> {
  const before = Error.stackTraceLimit;
  Error.stackTraceLimit = USUAL_FRAMES;
  try {
    return await run();
  } finally {
    Error.stackTraceLimit = before;
  }
}

/** A world stays in memory for this many runs. Each one that is kept for long costs the garbage collector time. */
const RUNS_PER_KEPT_WORLD = 32;
/** A world holds the modules of every process that it has started, killed ones included. With more on average, none is kept. */
const MODULES_PER_KEPT_WORLD_MAX = 500;
const keptWorlds: object[] = [];
let runs = 0;

/**
 * Keeps the worlds of two earlier runs in memory. V8 keeps the optimised code of a closure only while a closure exists that has run it, and
 * each run creates its own closures. Without this, every full garbage collection would delete code that the next run needs.
 */
export function keepAlive(world: object): void {
  if (modulesSoFar() > MODULES_PER_KEPT_WORLD_MAX * (runs + 1)) keptWorlds.length = 0;
  else if (runs % RUNS_PER_KEPT_WORLD === 0) keptWorlds[(runs / RUNS_PER_KEPT_WORLD) % 2] = world;
  runs++;
}
