/** Adds up the runs and actions of a storm that TLC has judged with their values. */
import type { FollowedRuns } from '../../../reports/cross-check.js';
import type { SeedResult } from '../../campaigns/storm/seed-result.js';

export class FollowedTally {
  readonly #specs = new Map<string, FollowedRuns['specs'][number]>();
  #runs = 0;

  add({ followed = {} }: Pick<SeedResult, 'followed'>): void {
    const specs = Object.entries(followed).flatMap(([module, actions]) => (actions === 0 ? [] : [{ module, runs: 1, actions }]));
    if (specs.length > 0) this.addFigures({ runs: 1, specs });
  }

  addFigures(more: FollowedRuns | undefined): void {
    this.#runs += more?.runs ?? 0;
    for (const { module, runs, actions } of more?.specs ?? []) {
      const before = this.#specs.get(module);
      this.#specs.set(module, { module, runs: runs + (before?.runs ?? 0), actions: actions + (before?.actions ?? 0) });
    }
  }

  /** Undefined if it has judged none. */
  figures(): FollowedRuns | undefined {
    return this.#runs === 0
      ? undefined
      : { runs: this.#runs, specs: [...this.#specs.values()].sort((a, b) => (a.module < b.module ? -1 : 1)) };
  }
}
