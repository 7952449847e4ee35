/** Builds the package with instrumented sources, and runs seeds in a thread of that build. A thread that hangs or dies fails its run. */
import { cpSync, rmSync } from 'node:fs';
import { basename, join, relative } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { Worker } from 'node:worker_threads';
import { YOUNG_MB } from '../../runner/runs/engine-flags.js';
import { HANG_TIMEOUT_MS } from '../../runner/runs/stall.js';
import { HEAP_MB_MAX, startWatchdog } from '../../runner/runs/watchdog.js';
import type { Case } from '../../src/core/run.js';
import type { StoryScore } from './deciding-step.js';

export interface WorkerSetup {
  readonly counters: number;
  /** One number in shared memory, which grows while a run makes progress. */
  readonly progress: Int32Array;
}

export interface SeedOrder {
  readonly seed: number;
  /** The numbers of those that are switched on. */
  readonly mutants: readonly number[];
  readonly eventsMax: number;
  /** A run that takes longer has hung. */
  readonly msMax?: number;
  /** Mutants are off after so many of their executions. */
  readonly executionsMax?: number;
  /** Asks for `SeedResult.story`, with the last of those executions as the deciding one. */
  readonly tells?: boolean;
  /** Runs in place of the seed's case. */
  readonly case?: Case | undefined;
  /** Asks for `SeedResult.smaller`. */
  readonly shrinks?: boolean;
  /** Loads the modules again first. */
  readonly isFresh?: boolean;
}

export interface SeedResult {
  readonly seed: number;
  readonly scenario: string;
  /** The checks that failed, in order, or else the verdict. Empty for a pass. */
  readonly failed: readonly string[];
  readonly reason: string;
  readonly traceHash: string;
  readonly events: number;
  readonly cpuMs: number;
  /** The counters of the probes, up to 255. */
  readonly hits: Uint8Array;
  /** Of mutants. Absent if the thread has hung or died. */
  readonly executions?: number;
  readonly story?: StoryScore | undefined;
  /** The case that the report of `run` would describe, if that is not the seed's own. */
  readonly smaller?: Case | undefined;
}

export type RunSeed = (order: SeedOrder) => Promise<SeedResult>;

type Bundle = (root: string, out: string, replaced: ReadonlyMap<string, string>) => Promise<void>;

const WORKER = fileURLToPath(new URL('./seed-worker.js', import.meta.url));

class SeedThread {
  readonly #worker: Worker;
  readonly #progress = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT));
  hasEnded = false;

  constructor(path: string, counters: number) {
    const workerData: WorkerSetup = { counters, progress: this.#progress };
    const resourceLimits = { maxOldGenerationSizeMb: HEAP_MB_MAX, maxYoungGenerationSizeMb: YOUNG_MB };
    this.#worker = new Worker(path, { workerData, resourceLimits });
  }

  async run(order: SeedOrder): Promise<SeedResult> {
    const result = await new Promise<SeedResult>((resolve) => {
      const settle = (settled: SeedResult): void => {
        watchdog.end();
        clearTimeout(limit);
        resolve(settled);
      };
      const fail = (verdict: string, reason: string): void => {
        this.hasEnded = true;
        settle({ seed: order.seed, scenario: '', failed: [verdict], reason, traceHash: '', events: 0, cpuMs: 0, hits: new Uint8Array() });
      };
      const watchdog = startWatchdog(HANG_TIMEOUT_MS, {
        read: () => [Atomics.load(this.#progress, 0)],
        isLoading: () => Atomics.load(this.#progress, 0) === 0,
        stuck: (bound) => fail('hang', `no event in ${bound}`),
      });
      const limit = order.msMax === undefined ? undefined : setTimeout(() => fail('hang', `no end in ${order.msMax} ms`), order.msMax);
      this.#worker.removeAllListeners('message').removeAllListeners('error');
      this.#worker.on('message', settle).on('error', (error) => fail('crash', String(error)));
      this.#worker.postMessage(order);
    });
    if (this.hasEnded) await this.end();
    return result;
  }

  async end(): Promise<void> {
    this.hasEnded = true;
    await this.#worker.terminate();
  }
}

/** @param replaced the source of each instrumented file, by its path from the root */
export async function withBuild<T>(
  root: string,
  replaced: ReadonlyMap<string, string>,
  counters: number,
  use: (run: RunSeed) => Promise<T>,
): Promise<T> {
  const dist = join(root, 'dist');
  const out = join(root, `dist.${process.pid}`);
  let thread: SeedThread | undefined;
  try {
    cpSync(dist, out, { recursive: true, filter: (path) => basename(path) !== 'chunks' });
    const { bundleVariant } = (await import(pathToFileURL(join(root, 'tools/bundle-package.js')).href)) as { bundleVariant: Bundle };
    await bundleVariant(root, out, replaced);
    return await use(async (order) => {
      if (order.isFresh === true) await thread?.end();
      if (thread === undefined || thread.hasEnded) thread = new SeedThread(join(out, relative(dist, WORKER)), counters);
      return thread.run(order);
    });
  } finally {
    await thread?.end();
    rmSync(out, { recursive: true, force: true });
  }
}
