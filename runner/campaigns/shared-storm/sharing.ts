/** The steps of the command `storm` that only a shared storm needs. */
import type { Gathered } from '../storm/gathered.js';
import { type Plan, runsOf } from '../storm/plan.js';
import type { Failure } from '../storm/seed-result.js';
import type { StoredBatch } from '../storm/store.js';
import type { SharedStorm } from './shared-storm.js';
import type { Stopped } from '../storm/storm-options.js';

/**
 * Exchanges results when a machine joins: reads those of the others, and sends those of its own folder that they lack. So a folder also
 * restores what Redis has lost. Throws UsageError when the connection is lost.
 */
export async function handIn(kept: readonly StoredBatch[], gathered: Gathered, shared: SharedStorm): Promise<void> {
  await shared.sync();
  for (const { results, visits } of kept) {
    const unknown = results.filter(({ position }) => !gathered.isShared(position));
    await shared.put(unknown, visits);
  }
}

/**
 * Reads the latest results of the others. Resolves to the reason why the whole storm ended early, or to undefined; `own` is the reason of
 * this machine.
 */
export async function stoppedOf(
  shared: SharedStorm,
  own: Stopped | undefined,
  plan: Plan,
  { done }: Gathered,
  signal: AbortSignal,
): Promise<Stopped | undefined> {
  try {
    // Another machine may have found the failure, and may run without --fail-fast.
    if (own === 'fail-fast') await shared.stop();
    await shared.sync();
  } catch (error) {
    if (!shared.lost.aborted) throw error;
  }
  if (done.size >= runsOf(plan)) return undefined;
  if (signal.aborted) return 'interrupted';
  if (shared.lost.aborted) return 'queue-lost';
  return shared.isStopped ? 'fail-fast' : own;
}

/** Divides shrinking between the machines: each failure is claimed by one. `others` has the names of the machines that claimed some. */
export class Shrinkers {
  readonly others = new Set<string>();
  readonly #shared: SharedStorm;

  constructor(shared: SharedStorm) {
    this.#shared = shared;
  }

  /** Whether this machine shrinks the failure. False when the connection is lost. */
  async claims({ position }: Failure): Promise<boolean> {
    if (this.#shared.lost.aborted) return false;
    try {
      const machine = await this.#shared.claim(`shrinks ${position}`);
      if (machine === this.#shared.machine) return true;
      this.others.add(machine);
    } catch (error) {
      if (!this.#shared.lost.aborted) throw error;
    }
    return false;
  }
}
