/** The passing runs of a test whose steps TLC has yet to judge. It takes a second to start, so it gets many at once. */
import type { Mapping } from '../../src/core/mapping.js';
import type { Case, Run } from '../../src/core/run.js';
import type { SpecSteps } from '../tla/follow/follow.js';

/** Bounds the memory, and the time until a test reports a rejected seed. */
const STEPS_MAX = 100_000;

export class WaitingRuns {
  #waiting: { readonly run: Case; readonly steps: readonly SpecSteps[] }[] = [];
  #mappings: readonly Mapping[] = [];
  #steps = 0;

  readonly add = (run: Run, steps: readonly SpecSteps[], mappings: readonly Mapping[]): void => {
    if (run.verdict !== 'pass' || steps.length === 0) return;
    this.#waiting.push({ run: run.case, steps });
    this.#mappings = mappings;
    for (const spec of steps) this.#steps += spec.steps;
  };

  get isFull(): boolean {
    return this.#steps >= STEPS_MAX;
  }

  /** The cases whose steps TLC does not accept, those that it rejects first. Rejects with UsageError if TLC cannot judge them. */
  async unaccepted(signal: AbortSignal | undefined): Promise<readonly { readonly run: Case; readonly isRejected: boolean }[]> {
    const waiting = this.#waiting;
    if (waiting.length === 0) return [];
    this.#waiting = [];
    this.#steps = 0;
    const { judgeAll } = await import('../tla/follow/judge.js');
    const judged = await judgeAll(
      waiting.map(({ steps }) => steps),
      this.#mappings,
      { explains: false, signal },
    );
    const cases = waiting.flatMap(({ run }, at) => {
      const objections = judged[at]?.flatMap((spec) => spec.objections) ?? [];
      return objections.length === 0 ? [] : { run, isRejected: objections.some(({ kind }) => kind === 'rejected') };
    });
    return cases.sort((a, b) => Number(b.isRejected) - Number(a.isRejected));
  }
}
