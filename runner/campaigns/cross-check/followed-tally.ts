/** Adds up what TLC has judged of the runs of a storm. */
import type { FollowedRuns, SampledRun } from '../../../reports/cross-check.js';
import type { SeedResult } from '../storm/seed-result.js';

const SAMPLED_FIRST = 16;
const SAMPLED_ONE_IN = 100;

/** Whether TLC follows the run at this position of a plan through Kelpie's small models too. */
export const isInSample = (position: number): boolean => position < SAMPLED_FIRST || position % SAMPLED_ONE_IN === 0;

export class FollowedTally {
  readonly #specs = new Map<string, FollowedRuns['specs'][number]>();
  readonly #left = new Map<string, number>();
  readonly #sample = new Map<number, Omit<SampledRun, 'reproduce'>>();
  #runs = 0;

  add({ followed = {}, left, sampled, position, scenario, seed, events, traceHash }: SeedResult): void {
    const specs = Object.entries(followed).flatMap(([module, actions]) => (actions === 0 ? [] : [{ module, runs: 1, actions }]));
    if (specs.length > 0 || sampled !== undefined || left !== undefined) this.addFigures({ runs: 1, specs, left });
    if (sampled !== undefined) this.#sample.set(position, { scenario, seed, events, traceHash, specs: sampled });
  }

  addFigures(more: FollowedRuns | undefined): void {
    this.#runs += more?.runs ?? 0;
    for (const [why, count] of Object.entries(more?.left ?? {})) this.#left.set(why, count + (this.#left.get(why) ?? 0));
    for (const { module, runs, actions } of more?.specs ?? []) {
      const before = this.#specs.get(module);
      this.#specs.set(module, { module, runs: runs + (before?.runs ?? 0), actions: actions + (before?.actions ?? 0) });
    }
  }

  /** Undefined if it has judged none. */
  figures(): FollowedRuns | undefined {
    const specs = [...this.#specs.values()].sort((a, b) => (a.module < b.module ? -1 : 1));
    const left = [...this.#left].sort(([a], [b]) => (a < b ? -1 : 1));
    return this.#runs === 0 ? undefined : { runs: this.#runs, specs, ...(left.length > 0 && { left: Object.fromEntries(left) }) };
  }

  /** In the order of the plan. */
  sample(): readonly Omit<SampledRun, 'reproduce'>[] {
    return [...this.#sample].sort(([a], [b]) => a - b).map(([, run]) => run);
  }
}
