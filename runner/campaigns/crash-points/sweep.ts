/** Runs a sweep. Results are added in the order of their trials, so the report is the same for any number of workers. */
import type { Micros, NodeId } from '../../../src/core/ports.js';
import type { Case } from '../../../src/core/run.js';
import type { StepAddress } from '../../../src/core/steps.js';
import { randomOf } from '../../../src/sim/random.js';
import { CaveatCounts } from '../../runs/caveat-counts.js';
import type { Observed, Sweep, SweepEnd, SweepOptions, SweepReport } from './crash-points.js';
import { Pairs } from './pairs.js';
import {
  allowsAction,
  AT_ONCE_MICROS,
  caseOf,
  crashPointsOf,
  faultsOf,
  isAllowed,
  otherDiskOutcomes,
  outagesOf,
  type Placement,
} from './single-faults.js';

/** Workers wait for each other after so many, because the results say which disk outcomes to try. */
const POINTS_AT_ONCE = 8;
const PAIRS_AT_ONCE = 128;

/** Rejects when `observe` does. An interrupted sweep still gives its report. */
export const sweepCrashPoints = (sweep: Sweep, options: SweepOptions): Promise<SweepReport> => new Sweeper(sweep, options).run();

class Sweeper {
  readonly #sweep: Sweep;
  readonly #options: SweepOptions;
  readonly #caveats = new CaveatCounts();
  readonly #otherHosts = new Set<NodeId>();
  readonly #overBudget = new Set<StepAddress>();
  #plain: Observed | undefined;
  #points: readonly StepAddress[] = [];
  #outages: readonly Micros[] = [];
  #pairs = new Pairs([], []);
  #longestTimeout: Micros = 0;
  #runs = 0;
  #pointsTried = 0;
  #cutShort: SweepEnd | undefined;
  #failure: SweepReport['failure'];

  constructor(sweep: Sweep, options: SweepOptions) {
    this.#sweep = sweep;
    this.#options = options;
  }

  async run(): Promise<SweepReport> {
    try {
      if ((await this.#withoutFaults()) && (await this.#singles())) await this.#doubles();
      // The later steps were never listed, so more runs or servers would not complete the search.
      if (this.#plain?.outlastsChaos === true && this.#failure === undefined) this.#end('timeout');
    } catch (error) {
      if (this.#options.signal?.aborted !== true) throw error;
      this.#cutShort = 'interrupted';
    }
    return this.#report();
  }

  /** Like the other stages, resolves to whether the sweep goes on. */
  async #withoutFaults(): Promise<boolean> {
    const { run, actions, occurrencesMax } = this.#sweep;
    const plain = await this.#observe(run, true);
    if (!this.#add(run, plain)) return this.#end('fails-without-faults');
    this.#plain = plain;
    this.#points = crashPointsOf(plain.steps, occurrencesMax).filter(({ host }) =>
      actions.some((action) => allowsAction(run, action, host)),
    );
    this.#outages = outagesOf(plain.timeouts);
    return this.#points.length > 0 || this.#end('no-crash-points');
  }

  async #singles(): Promise<boolean> {
    const { run, actions, pairsMax } = this.#sweep;
    const faults = faultsOf(actions, this.#outages);
    this.#pairs = new Pairs(this.#plain?.steps ?? [], faults);
    for (let from = 0; from < this.#points.length; from += POINTS_AT_ONCE) {
      const points = this.#points.slice(from, from + POINTS_AT_ONCE);
      const placements = points.flatMap((point) => faults.map((fault) => ({ run, point, fault }))).filter(isAllowed);
      const goesOn = await this.#tryWithDisks(placements, pairsMax > 0, (placement, { fault, steps }) => {
        if (fault === 'refused') this.#overBudget.add(placement.point);
        else this.#pairs.add(placement, steps);
      });
      if (!goesOn) return false;
      this.#pointsTried += points.filter((point) => !this.#overBudget.has(point)).length;
    }
    return this.#pointsTried > 0 || this.#end('no-crash-points');
  }

  async #doubles(): Promise<void> {
    const { run, pairsMax } = this.#sweep;
    const all = this.#pairs.inOrder(randomOf(run.seed).fork('pairs'));
    for (let left = pairsMax; left > 0; left -= PAIRS_AT_ONCE) {
      const placements: Placement[] = [];
      while (placements.length < Math.min(left, PAIRS_AT_ONCE)) {
        const next = all.next();
        if (next.done === true) break;
        if (isAllowed(next.value)) placements.push(next.value);
      }
      const goesOn = await this.#tryWithDisks(placements, false, (placement, { fault }) => {
        if (fault === 'applied' && placement.fault.disk === undefined) this.#pairs.markTried(placement);
      });
      if (!goesOn || placements.length < PAIRS_AT_ONCE) return;
    }
  }

  /** A power loss first loses everything that is unsynced. Where that was anything, the other outcomes follow. */
  async #tryWithDisks(
    placements: readonly Placement[],
    listsSteps: boolean,
    onResult: (placement: Placement, observed: Observed) => void,
  ): Promise<boolean> {
    const further: Placement[] = [];
    const goesOn = await this.#try(placements, listsSteps, (placement, observed) => {
      onResult(placement, observed);
      const { fault } = placement;
      if (fault.action !== 'power-loss' || fault.durationMicros !== AT_ONCE_MICROS) return;
      further.push(...otherDiskOutcomes(observed.unsynced).map((disk) => ({ ...placement, fault: { ...fault, disk } })));
    });
    return goesOn && this.#try(further, listsSteps, onResult);
  }

  async #try(
    placements: readonly Placement[],
    listsSteps: boolean,
    onResult: (placement: Placement, observed: Observed) => void,
  ): Promise<boolean> {
    const allowed = placements.slice(0, this.#sweep.runsMax - this.#runs);
    const underWay: Promise<Observed>[] = [];
    for (const [index, placement] of allowed.entries()) {
      for (const ahead of allowed.slice(index + underWay.length, index + this.#options.concurrency)) {
        const observed = this.#observe(caseOf(ahead), listsSteps);
        // Nobody waits for the trials after a failure.
        observed.catch(() => undefined);
        underWay.push(observed);
      }
      const observed = await (underWay.shift() as Promise<Observed>); // at least this one was begun
      const passed = this.#add(caseOf(placement), observed);
      if (observed.fault !== 'missed') onResult(placement, observed);
      if (!passed) return this.#end('failure');
      if (observed.fault === 'missed') return this.#end('not-repeatable');
      this.#options.onRun?.(() => this.#report());
    }
    return allowed.length === placements.length || this.#end('runs');
  }

  #observe(run: Case, listsSteps: boolean): Promise<Observed> {
    const { servers, downMax } = this.#sweep;
    return this.#options.observe({ run, servers, downMax, listsSteps });
  }

  /** Returns whether the run passed. */
  #add(run: Case, { verdict, caveats, otherHosts, timeouts }: Observed): boolean {
    this.#runs++;
    this.#caveats.add(caveats);
    for (const host of otherHosts) this.#otherHosts.add(host);
    this.#longestTimeout = Math.max(this.#longestTimeout, ...timeouts);
    if (verdict.verdict !== 'pass') this.#failure = { case: run, verdict };
    return verdict.verdict === 'pass';
  }

  #end(why: SweepEnd): false {
    this.#cutShort = why;
    return false;
  }

  #report(): SweepReport {
    const steps = this.#plain?.steps ?? [];
    const longest = this.#longestTimeout;
    return {
      cutShort: this.#cutShort,
      failure: this.#failure,
      runs: this.#runs,
      steps: steps.length,
      crashPoints: { tried: this.#pointsTried, total: this.#points.length },
      pairs: this.#pairs.figures(),
      outagesMicros: this.#outages,
      notTried: {
        occurrences: steps.reduce((sum, { occurrences }) => sum + occurrences.length, 0) - this.#points.length,
        overBudget: this.#overBudget.size,
        stepsOutsideChaos: this.#plain?.stepsOutsideChaos ?? 0,
        hosts: [...this.#otherHosts].sort(),
        timeoutMicros: longest >= (this.#outages.at(-1) ?? Infinity) ? longest : null,
      },
      caveats: this.#caveats.all(),
    };
  }
}
