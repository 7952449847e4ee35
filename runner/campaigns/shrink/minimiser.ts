/**
 * Replaces a case with smaller ones as long as they fail in the same way. Several candidates run at once, and the first of them that fails
 * is taken, so that the result does not depend on the number of workers. No candidate runs twice.
 */
import type { Micros } from '../../../src/core/ports.js';
import type { Case } from '../../../src/core/run.js';
import { canonical } from '../../../src/core/trace.js';
import type { CaseVerdict } from '../../runs/case-verdict.js';
import { checkOf, failsAlike } from '../../runs/case-verdict.js';
import type { Moment } from '../../runs/horizon.js';
import type { WorkBudget } from '../../runs/work.js';
import type { Bounds } from './shrinking.js';

/** Runs one case. See `Variation` for the arguments that save time. */
export type Judge = (run: Case, soonAfter: Moment | undefined, onlyCheck?: string) => Promise<CaseVerdict>;

/**
 * Whether candidates run to their end, or only until soon after the moment at which the best case fails. `screened` also leaves out the other checks
 * at first, which pays where few candidates fail.
 */
export type Extent = 'whole' | 'until-failure' | 'screened';

/** Whether the run has come to its end with all checks. */
export const isFinal = (verdict: CaseVerdict | undefined): verdict is CaseVerdict =>
  verdict !== undefined && verdict.isCut !== true && verdict.isScreened !== true;

/** For a failure to converge, whose runs last until a distant bound. Candidates run without the other checks. */
export interface Trust {
  /** A candidate that has not converged after so much healing or reading back is taken. Without it, candidates run to the bound. */
  readonly patienceMicros?: Micros;
  /** For those candidates, in addition to the bounds. */
  readonly work?: WorkBudget;
}

export class Minimiser {
  best: Case;
  verdict: CaseVerdict;
  /** Cases run so far. */
  runs = 0;
  /** By the canonical form of the case. */
  readonly verdicts = new Map<string, CaseVerdict>();
  /** The last best case that has failed to its end, with all checks. */
  #confirmed: Case;
  /** Set within `onTrust`. */
  #trust: Trust | undefined;
  readonly #judge: Judge;
  readonly #isValid: (run: Case) => boolean;
  readonly #atOnce: number;
  readonly #bounds: Bounds;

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
    this.#confirmed = from;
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
    const { end } = this.verdict;
    const soonAfter = extent === 'whole' ? undefined : end && { ...end, patienceMicros: this.#trust?.patienceMicros };
    const hasRun = (key: string): boolean => this.verdicts.has(key) && (extent !== 'whole' || isFinal(this.verdicts.get(key)));
    const waiting = candidates[Symbol.iterator]();
    for (;;) {
      const batch: Case[] = [];
      while (batch.length < this.#atOnce) {
        const { value, done } = waiting.next() as IteratorResult<Case, undefined>;
        if (done === true) break;
        if (!hasRun(canonical(value)) && this.#isValid(value)) batch.push(value);
      }
      if (batch.length === 0 || this.exhausted || this.#trust?.work?.isSpent === true) return false;
      const verdicts = await Promise.all(batch.map((candidate) => this.#verdictOf(candidate, soonAfter, extent)));
      this.runs += batch.length;
      for (const [index, candidate] of batch.entries()) {
        const verdict = verdicts[index] as CaseVerdict; // one for each of the batch
        this.verdicts.set(canonical(candidate), verdict);
        this.#bounds.work?.spend(verdict.work);
        this.#trust?.work?.spend(verdict.work);
        if (this.#takes(candidate, verdict)) return true;
      }
    }
  }

  #takes(candidate: Case, verdict: CaseVerdict): boolean {
    const isAlike = failsAlike(this.verdict, verdict);
    if (isAlike && verdict.isScreened !== true) [this.#confirmed, this.verdict] = [candidate, verdict];
    if (isAlike || verdict.isStalled === true) this.best = candidate;
    return this.best === candidate;
  }

  /**
   * Runs a pass that takes candidates on trust, and then its result to the end, with all checks. Undoes the pass unless that fails alike.
   * @returns whether the pass has made the case smaller; undefined if it was undone.
   */
  async onTrust(trust: Trust, pass: () => Promise<boolean>, confirm: (run: Case) => Promise<CaseVerdict>): Promise<boolean | undefined> {
    const before = this.best;
    this.#trust = trust;
    const passing = pass();
    // A pass that a deadline ends keeps what it has found.
    await passing.catch(() => undefined);
    this.#trust = undefined;
    const { best } = this;
    this.best = this.#confirmed;
    for (const [key, { isStalled }] of this.verdicts) if (isStalled === true) this.verdicts.delete(key);
    if (best !== this.#confirmed) {
      const verdict = await confirm(best);
      this.runs++;
      this.verdicts.set(canonical(best), verdict);
      this.#takes(best, verdict);
    }
    await passing;
    return this.best === best ? best !== before : undefined;
  }

  async #verdictOf(candidate: Case, soonAfter: Moment | undefined, extent: Extent): Promise<CaseVerdict> {
    if (this.#trust !== undefined) return this.#judge(candidate, soonAfter, checkOf(this.verdict));
    const verdict = await this.#judge(candidate, soonAfter, extent === 'screened' ? checkOf(this.verdict) : undefined);
    // Another check may fail before this one.
    return verdict.isScreened === true && failsAlike(this.verdict, verdict) ? this.#judge(candidate, soonAfter) : verdict;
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
    const from = this.best;
    for (let size = listOf(from).length; size > 1; size = Math.ceil(size / 2)) await this.#sweep(size, listOf, withList);
    while (await this.#sweep(1, listOf, withList));
    return this.best !== from;
  }

  /** Tries each stretch of this size once. It begins at the end, because late items are the least likely causes. */
  async #sweep<T>(size: number, listOf: (run: Case) => readonly T[], withList: (run: Case, list: readonly T[]) => Case): Promise<boolean> {
    const from = this.best;
    for (let untried = listOf(from).length; untried > 0; ) {
      const { best } = this;
      const list = listOf(best);
      const starts = new Map<Case, number>();
      const thinner = function* (last: number): Iterable<Case> {
        for (let end = last; end > 0; end -= size) {
          const start = Math.max(0, end - size);
          const candidate = withList(best, [...list.slice(0, start), ...list.slice(end)]);
          starts.set(candidate, start);
          yield candidate;
        }
      };
      untried = (await this.takeFirst(thinner(untried))) ? (starts.get(this.best) ?? 0) : 0;
    }
    return this.best !== from;
  }
}
