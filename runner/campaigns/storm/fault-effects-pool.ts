/** Repeats runs on the threads of a storm, with and without some of their faults. */
import type { Case } from '../../../src/core/run.js';
import type { WatchedPool } from '../../runs/watched-pool.js';
import type { FaultEffectAnswer, FaultEffectOrder, Steps } from './fault-effects-worker.js';

const WORKER = new URL('fault-effects-worker.js', import.meta.url);

export class FaultEffectsPool {
  readonly #pool: WatchedPool;
  readonly #catalogueUrl: string;

  /** @param catalogueUrl the module that exports the catalogue. */
  constructor(pool: WatchedPool, catalogueUrl: URL) {
    this.#pool = pool;
    this.#catalogueUrl = catalogueUrl.href;
  }

  /** A digest after each effect of the run; undefined when it hangs or ends its thread. Rejects when aborted. */
  async stepsOf(run: Case): Promise<Steps | undefined> {
    const answer = await this.#ask({ run, disabled: [] });
    return answer?.kind === 'steps' ? answer.steps : undefined;
  }

  /** Whether the run differs when these faults are disabled. A run that hangs or ends its thread differs. Rejects when aborted. */
  async differs(run: Case, disabled: readonly string[], whole: Steps): Promise<boolean> {
    const answer = await this.#ask({ run, disabled, whole });
    return answer?.kind !== 'compared' || answer.differs;
  }

  async #ask(order: Omit<FaultEffectOrder, 'batchProgress' | 'catalogueUrl'>): Promise<FaultEffectAnswer | undefined> {
    const attempt = await this.#pool.run<FaultEffectOrder, FaultEffectAnswer>(WORKER, { ...order, catalogueUrl: this.#catalogueUrl });
    if (attempt.kind === 'died') return undefined;
    if (attempt.answer.kind === 'refused') throw new Error(attempt.answer.reason);
    return attempt.answer;
  }
}
