/**
 * Shrinks a failure to converge, whose runs last until a distant bound. Candidates end early, and the result of each pass is confirmed with the
 * full bound. A run may also converge only after minutes. A pass that has taken such a run is undone, and the search goes on with a budget of long runs.
 */
import type { Micros } from '../../../src/core/ports.js';
import type { Case } from '../../../src/core/run.js';
import { SECOND } from '../../../src/core/time.js';
import type { CaseVerdict } from '../../runs/case-verdict.js';
import { WORK_PER_SECOND, WorkBudget } from '../../runs/work.js';
import type { Minimiser } from './minimiser.js';

/** Most runs that converge at all do so within this time. */
const PATIENCE_MICROS: Micros = 15 * SECOND;
/** For the long runs of all passes. The first ones remove most. */
const LONG_WORK = 40 * WORK_PER_SECOND;

export class Stalls {
  readonly #minimiser: Minimiser;
  readonly #confirm: (run: Case) => Promise<CaseVerdict>;
  readonly #work = new WorkBudget(LONG_WORK);
  #isMisled = false;

  constructor(minimiser: Minimiser, confirm: (run: Case) => Promise<CaseVerdict>) {
    this.#minimiser = minimiser;
    this.#confirm = confirm;
  }

  /** Whether a pass lacked long runs. */
  get isCutShort(): boolean {
    return this.#work.isSpent;
  }

  /** Resolves to true if the pass has made the best case smaller. */
  async simplify(pass: () => Promise<boolean>): Promise<boolean> {
    const minimiser = this.#minimiser;
    const patienceMicros = (minimiser.best.quietMicros ?? 0) + PATIENCE_MICROS;
    const taken = this.#isMisled ? undefined : await minimiser.onTrust({ patienceMicros }, pass, this.#confirm);
    if (taken !== undefined) return taken;
    this.#isMisled = true;
    return (await minimiser.onTrust({ work: this.#work }, pass, this.#confirm)) === true;
  }
}
