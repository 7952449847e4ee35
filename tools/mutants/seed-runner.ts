/** Builds the package with instrumented sources, and runs seeds in a thread of that build. A thread that hangs or dies fails its run. */
import { cpSync, rmSync } from 'node:fs';
import { basename, join, relative } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { YOUNG_MB } from '../../runner/runs/engine-flags.js';
import { Progress } from '../../runner/runs/progress.js';
import { HANG_TIMEOUT_MS } from '../../runner/runs/stall.js';
import { HEAP_MB_MAX } from '../../runner/runs/watchdog.js';
import { WatchedThread } from '../../runner/runs/watched-thread.js';
import type { Case } from '../../src/core/run.js';
import type { StoryScore } from './deciding-step.js';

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

async function runIn(thread: WatchedThread, module: URL, order: SeedOrder): Promise<SeedResult> {
  const failure = (verdict: string, reason: string): SeedResult => ({
    seed: order.seed,
    scenario: '',
    failed: [verdict],
    reason,
    traceHash: '',
    events: 0,
    cpuMs: 0,
    hits: new Uint8Array(),
  });
  const progress = new Progress();
  const signal = order.msMax === undefined ? undefined : AbortSignal.timeout(Math.ceil(order.msMax));
  try {
    const result = await thread.run<SeedResult>(module, order, {
      progress,
      hangTimeoutMs: HANG_TIMEOUT_MS,
      isLoading: () => progress.read().events === 0,
      signal,
    });
    if (result.kind === 'answered') return result.answer;
    if (result.kind === 'stuck') return failure('hang', `no event in ${result.bound}`);
    return failure('crash', result.kind === 'threw' ? String(result.error) : `exit code ${result.code}`);
  } catch (error) {
    if (signal?.aborted !== true) throw error;
    return failure('hang', `no end in ${order.msMax} ms`);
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
  const module = new URL(`${pathToFileURL(join(out, relative(dist, WORKER))).href}?counters=${counters}`);
  const thread = new WatchedThread({ maxOldGenerationSizeMb: HEAP_MB_MAX, maxYoungGenerationSizeMb: YOUNG_MB });
  try {
    cpSync(dist, out, { recursive: true, filter: (path) => basename(path) !== 'chunks' });
    const { bundleVariant } = (await import(pathToFileURL(join(root, 'tools/bundle-package.js')).href)) as { bundleVariant: Bundle };
    await bundleVariant(root, out, replaced);
    return await use(async (order) => {
      if (order.isFresh === true) await thread.end();
      return runIn(thread, module, order);
    });
  } finally {
    await thread.end();
    rmSync(out, { recursive: true, force: true });
  }
}
