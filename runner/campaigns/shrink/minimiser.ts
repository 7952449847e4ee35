/**
 * Replaces a case with smaller ones as long as they fail in the same way. Several candidates run at once, and the first of them that fails
 * is taken, so that the result does not depend on the number of workers. No candidate runs twice.
 */
import type { Micros } from '../../../src/core/ports.js';
import type { Case } from '../../../src/core/run.js';
import { canonical } from '../../../src/core/trace.js';
import type { CaseVerdict } from '../../runs/case-verdict.js';
import { checkOf, failsAlike } from '../../runs/case-verdict.js';
import type { Moment, Stall } from '../../runs/horizon.js';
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

export class Minimiser {
  verdict: CaseVerdict;
  /** Cases run so far. */
  runs = 0;
  /** By the canonical form of the case. */
  readonly verdicts = new Map<string, CaseVerdict>();
  /** The last case that has failed alike, and those that were taken after it although they had ended early. */
  #taken: Case[];
  #stall: Stall | undefined;
  #patience: Moment['patience'];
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
    this.#taken = [from];
    this.verdict = verdict;
    // A candidate that equals the best case would always be taken again.
    this.verdicts.set(canonical(from), verdict);
    this.#judge = judge;
    this.#isValid = isValid;
    this.#atOnce = atOnce;
    this.#bounds = bounds;
  }

  get best(): Case {
    return this.#taken.at(-1) as Case; // never empty
  }

  /** Whether a bound is reached. */
  get exhausted(): boolean {
    const { runs, work } = this.#bounds;
    return this.runs >= runs || work?.isSpent === true;
  }

  /** Takes the first candidate that fails in the same way. Candidates are made only when they are needed. */
  async takeFirst(candidates: Iterable<Case>, extent: Extent = 'until-failure'): Promise<boolean> {
    const { end } = this.verdict;
    const soonAfter = extent === 'whole' ? undefined : end && { ...end, patience: this.#patience };
    const hasRun = (key: string): boolean => this.verdicts.has(key) && (extent !== 'whole' || isFinal(this.verdicts.get(key)));
    const waiting = candidates[Symbol.iterator]();
    for (;;) {
      const batch: Case[] = [];
      while (batch.length < this.#atOnce) {
        const { value, done } = waiting.next() as IteratorResult<Case, undefined>;
        if (done === true) break;
        if (!hasRun(canonical(value)) && this.#isValid(value)) batch.push(value);
      }
      if (batch.length === 0 || this.exhausted) return false;
      const verdicts = await Promise.all(batch.map((candidate) => this.#verdictOf(candidate, soonAfter, extent)));
      this.runs += batch.length;
      for (const [index, candidate] of batch.entries()) {
        const verdict = verdicts[index] as CaseVerdict; // one for each of the batch
        this.verdicts.set(canonical(candidate), verdict);
        this.#bounds.work?.spend(verdict.work);
        if (this.#takes(candidate, verdict)) return true;
      }
    }
  }

  #takes(candidate: Case, verdict: CaseVerdict): boolean {
    if (failsAlike(this.verdict, verdict)) {
      this.verdict = verdict;
      this.#taken = [candidate];
    } else if (this.#stallsAlike(verdict)) this.#taken.push(candidate);
    return this.best === candidate;
  }

  /** A run that is merely slow mostly lacks some of the repetitions that keep the failing one from converging. */
  #stallsAlike({ stall }: CaseVerdict): boolean {
    const failing = this.#stall;
    return failing !== undefined && stall?.phase === failing.phase && failing.repeats.every((type) => stall.recent.includes(type));
  }

  /**
   * For a failure to converge, whose runs last until a distant bound. From now on, a candidate ends after so much time in the phase that does not
   * end, and is taken if it repeats all that the failure repeats. Call `confirm` afterwards.
   */
  async endEarly(micros: Micros): Promise<void> {
    const { end } = this.verdict;
    this.#stall ??= (await this.#judge(this.best, end && { ...end, patience: { micros } }, checkOf(this.verdict))).stall;
    this.#patience = this.#stall && { phase: this.#stall.phase, micros };
    for (const [key, { isCut }] of this.verdicts) if (isCut === true) this.verdicts.delete(key);
  }

  /**
   * Runs the best case with the full bound, if it has ended early. If it does not fail alike, bisects the cases that led to it.
   * @returns whether the best case has stayed
   */
  async confirm(judge: (run: Case) => Promise<CaseVerdict>): Promise<boolean> {
    const { best } = this;
    let open = this.#taken.splice(1);
    for (let nth = open.length - 1; open.length > 0; nth = open.length >> 1) {
      const candidate = open[nth] as Case; // `nth` is within the list
      const verdict = await judge(candidate);
      this.runs++;
      this.verdicts.set(canonical(candidate), verdict);
      open = this.#takes(candidate, verdict) ? open.slice(nth + 1) : open.slice(0, nth);
    }
    return this.best === best;
  }

  async #verdictOf(candidate: Case, soonAfter: Moment | undefined, extent: Extent): Promise<CaseVerdict> {
    const verdict = await this.#judge(
      candidate,
      soonAfter,
      extent === 'screened' || this.#patience !== undefined ? checkOf(this.verdict) : undefined,
    );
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
