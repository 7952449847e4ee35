/**
 * Checks a long history in threads. Its keys are independent, so each thread searches some of them. The keys are always divided in the same
 * way, so the verdict does not depend on the machine.
 */
import { availableParallelism } from 'node:os';
import { getHeapStatistics } from 'node:v8';
import type { Checked, Invocation } from '../../src/checkers/histories/history.js';
import {
  checkHistory,
  divideHistory,
  type HistoryBounds,
  type HistoryModelName,
  ordinarySteps,
} from '../../src/checkers/histories/history-models.js';
import { WatchedPool } from '../runs/watched-pool.js';

const WORKER = new URL('history-worker.js', import.meta.url);

/** Each round starts again with so many times the steps, so a hard share does not delay a wrong one for long. */
const ROUND_FACTOR = 16;
const SHARES = 8;

export interface ShareOrder {
  readonly model: HistoryModelName;
  readonly file: string;
  readonly invocations: readonly Invocation[];
  readonly bounds: HistoryBounds;
}

export type ShareAnswer = Exclude<Checked['result'], { readonly verdict: 'no' }> | { readonly verdict: 'no' };

async function search(pool: WatchedPool, order: ShareOrder): Promise<ShareAnswer> {
  const attempt = await pool.run<ShareOrder, ShareAnswer>(WORKER, order);
  if (attempt.kind === 'died') throw new Error(`a thread died while it checked '${order.file}'`);
  return attempt.answer;
}

/** As `checkHistory`. Each share of the keys may take `stepsMax` in the last round. */
export async function checkInThreads(
  model: HistoryModelName,
  file: string,
  invocations: readonly Invocation[],
  bounds: HistoryBounds,
): Promise<Checked> {
  // One thread decides an ordinary history before others have received it.
  const stepsAlone = ordinarySteps(invocations.length);
  const alone = checkHistory(model, file, invocations, { ...bounds, stepsMax: Math.min(bounds.stepsMax, stepsAlone) });
  if (alone.result.verdict !== 'unknown' || bounds.stepsMax <= stepsAlone) return alone;
  const divided = divideHistory(model, file, invocations, SHARES);
  if (divided.shares.length < 2) return checkHistory(model, file, invocations, bounds);
  const own = { ...bounds, isIndependent: divided.isIndependent };
  const workers = Math.min(availableParallelism(), divided.shares.length);
  // A search is bounded by its steps, and may take as much memory as in the main thread.
  const pool = new WatchedPool({ workers, hangTimeoutMs: Infinity, heapMbMax: getHeapStatistics().heap_size_limit / 2 ** 20 }, 'none');
  try {
    let open = divided.shares;
    let steps = 0;
    for (let stepsMax = stepsAlone; ; stepsMax = Math.min(bounds.stepsMax, stepsMax * ROUND_FACTOR)) {
      const running = open.map((share) => {
        const answer = search(pool, { model, file, invocations: share, bounds: { ...own, stepsMax } });
        // Those behind the first failure are ended with the pool.
        answer.catch(() => undefined);
        return { share, answer };
      });
      const undecided: { readonly share: readonly Invocation[]; readonly part: string }[] = [];
      for (const { share, answer } of running) {
        const result = await answer;
        if (result.verdict === 'no') {
          // The explanation needs the invocations themselves. A first value that mends this share may break another.
          const { validInitial: _, ...checked } = checkHistory(model, file, share, { ...own, stepsMax });
          return { ...checked, operations: alone.operations };
        }
        steps += result.steps;
        if (result.verdict === 'unknown') undecided.push({ share, part: result.part });
      }
      const [first] = undecided;
      if (first === undefined) return { ...alone, result: { verdict: 'yes', steps } };
      if (stepsMax === bounds.stepsMax) return { ...alone, result: { verdict: 'unknown', steps, part: first.part } };
      open = undecided.map(({ share }) => share);
    }
  } finally {
    await pool.end();
  }
}
