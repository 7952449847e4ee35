/**
 * Replaces a case with smaller ones as long as they fail in the same way. Several candidates run at once, and the first of them that fails
 * is taken, so that the result does not depend on the number of workers. No candidate runs twice.
 */
import type { Case } from '../../../src/core/run.js';
import { canonical } from '../../../src/core/trace.js';
import type { CaseVerdict } from '../../runs/case-verdict.js';
import { failsAlike } from '../../runs/case-verdict.js';
import type { Moment } from '../../runs/horizon.js';
import type { Bounds } from './shrinking.js';

/** Runs one case. With the moment of a failure, it may end the run soon after that. */
export type Judge = (run: Case, soonAfter: Moment | undefined) => Promise<CaseVerdict>;

/** Whether candidates run to their end, or only until soon after the moment at which the best case fails. */
export type Extent = 'whole' | 'until-failure';

export class Minimiser {
  best: Case;
  verdict: CaseVerdict;
  /** Cases run so far. */
  runs = 0;
  /** Of the cases that ran to their end, by their canonical form. */
  readonly verdicts = new Map<string, CaseVerdict>();
  readonly #judge: Judge;
  readonly #isValid: (run: Case) => boolean;
  readonly #atOnce: number;
  readonly #bounds: Bounds;
  /** Cases that had not failed when their run was cut. */
  readonly #cut = new Set<string>();

  /** @param isValid leaves out the candidates for which it returns false. */
  constructor(
    from: Case,
    verdict: CaseVerdict,
    judge: Judge,
    atOnce: number,
    bounds: Bounds,
    isValid: (run: Case) => boolean = () => true,
  ) {
    this.best = from;
    this.verdict = verdict;
    // A candidate that equals the best case would always be taken again.
    this.verdicts.set(canonical(from), verdict);
    this.#judge = judge;
    this.#isValid = isValid;
    this.#atOnce = atOnce;
    this.#bounds = bounds;
  }

  /** Whether a bound is reached. */
  get exhausted(): boolean {
    const { runs, work } = this.#bounds;
    return this.runs >= runs || work?.isSpent === true;
  }

  /** Takes the first candidate that fails in the same way. Candidates are made only when they are needed. */
  async takeFirst(candidates: Iterable<Case>, extent: Extent = 'until-failure'): Promise<boolean> {
    const soonAfter = extent === 'whole' ? undefined : this.verdict.end;
    const hasRun = (key: string): boolean => this.verdicts.has(key) || (extent !== 'whole' && this.#cut.has(key));
    const waiting = candidates[Symbol.iterator]();
    for (;;) {
      const batch: Case[] = [];
      while (batch.length < this.#atOnce) {
        const { value, done } = waiting.next() as IteratorResult<Case, undefined>;
        if (done === true) break;
        if (!hasRun(canonical(value)) && this.#isValid(value)) batch.push(value);
      }
      if (batch.length === 0 || this.exhausted) return false;
      const verdicts = await Promise.all(batch.map((candidate) => this.#judge(candidate, soonAfter)));
      this.runs += batch.length;
      for (const [index, candidate] of batch.entries()) {
        const verdict = verdicts[index] as CaseVerdict; // one for each of the batch
        if (verdict.isCut === true) this.#cut.add(canonical(candidate));
        else this.verdicts.set(canonical(candidate), verdict);
        this.#bounds.work?.spend(verdict.work);
        if (failsAlike(this.verdict, verdict)) {
          this.best = candidate;
          this.verdict = verdict;
          return true;
        }
      }
    }
  }

  /** Takes candidates until none fails; `candidatesOf` makes those of the best case so far. */
  async takeAll(candidatesOf: (best: Case) => Iterable<Case>, extent?: Extent): Promise<boolean> {
    let taken = false;
    while (await this.takeFirst(candidatesOf(this.best), extent)) taken = true;
    return taken;
  }

  /**
   * Removes items from a list: first all, then halves, and so on down to single items. This is delta debugging (Zeller and Hildebrandt,
   * "Simplifying and Isolating Failure-Inducing Input", 2002) without its subsets, which hardly ever fail here.
   */
  async thinOut<T>(listOf: (run: Case) => readonly T[], withList: (run: Case, list: readonly T[]) => Case): Promise<boolean> {
    let taken = false;
    let parts = 1;
    for (let list = listOf(this.best); list.length > 0 && !this.exhausted; list = listOf(this.best)) {
      const best = this.best;
      const size = Math.ceil(list.length / parts);
      const thinner = function* (): Iterable<Case> {
        // From the end, because late items are the least likely causes.
        for (let end = list.length; end > 0; end -= size)
          yield withList(best, [...list.slice(0, Math.max(0, end - size)), ...list.slice(end)]);
      };
      if (await this.takeFirst(thinner())) {
        taken = true;
        parts = Math.max(parts - 1, 1);
      } else {
        if (size === 1) break;
        parts = Math.min(parts * 2, list.length);
      }
    }
    return taken;
  }
}
