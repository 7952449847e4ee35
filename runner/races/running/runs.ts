/** Hands runs to worker threads, and counts them. No run begins after the search was stopped. */
import type { Case, FaultDraw } from '../../../src/core/run.js';
import { canonical } from '../../../src/core/trace.js';
import type { Habits } from '../../../src/races/habits.js';
import type { Plan } from '../../../src/races/plan.js';
import { caseOf, type Observed, type WarmPlayed } from '../../../src/races/scenario.js';
import { serialOf, type Trial } from '../../../src/races/trial.js';
import { SURVEY } from '../../../src/races/trials/survey.js';
import { CaveatCounts } from '../../runs/caveat-counts.js';
import { IgnorePatterns } from '../ignore-patterns.js';
import type { Journal } from '../resuming/journal.js';
import type { Order, Recorded } from './order.js';
import { type Warm, WarmRun } from './warm-channel.js';

/** Ends a search early. Its message follows "because". */
export class Stopped extends Error {}

/** Whether several parts of a search want the result of this trial. */
export const isReusable = ({ kind, isBaseline }: Trial): boolean => isBaseline === true || kind === 'serial' || kind === SURVEY.kind;

export interface RunsOptions {
  readonly seed: number;
  /** Makes one run. It calls `onBegin` when a thread is free for it. */
  readonly execute: (order: Order, onBegin: () => void) => Promise<Recorded>;
  readonly isOver: () => boolean;
  readonly journal?: Journal | undefined;
}

export class Runs {
  /** Trials in a newly started service, and in a running one. */
  readonly counts = { cold: 0, warm: 0 };
  readonly ignored = new IgnorePatterns();
  readonly caveats = new CaveatCounts();
  readonly #options: RunsOptions;
  /** Those that are under way. Several trials may want the same one. */
  readonly #serial = new Map<string, Promise<Observed>>();

  constructor(options: RunsOptions) {
    this.#options = options;
  }

  caseOf(plan: Plan, nth: number, faults?: readonly FaultDraw[]): Case {
    return caseOf(plan, this.#options.seed + nth, faults);
  }

  cold(plan: Plan, nth: number, faults?: readonly FaultDraw[]): Promise<Observed> {
    const key = canonical([plan, nth]);
    const observed = this.#serial.get(key) ?? this.run({ run: this.caseOf(plan, nth, faults) });
    if (isReusable(plan.trial)) this.#serial.set(key, observed);
    return observed.finally(() => this.#serial.delete(key));
  }

  /** The first result of the warm run says whether its service has started. */
  startWarm(habits: Habits): Warm {
    const run = this.caseOf({ trial: serialOf([]), habits }, 0);
    const { execute, journal } = this.#options;
    const start = (): Warm => new WarmRun((channel) => execute({ run, channel }, () => this.stopIfOver()));
    this.#begin('cold');
    const warm = journal?.warm({ run }, start) ?? start();
    return { result: () => warm.result(), play: (plan) => warm.play(plan), end: async () => this.#note({ run }, await warm.end()) };
  }

  async warm(run: Warm, plan: Plan): Promise<WarmPlayed | undefined> {
    this.#begin('warm');
    const played = await run.play(plan);
    if (played?.observation !== undefined) this.ignored.see(played.observation);
    return played;
  }

  async run(order: Order): Promise<Recorded> {
    const { execute, journal } = this.#options;
    const onBegin = (): void => this.#begin('cold');
    const make = (): Promise<Recorded> => execute(order, onBegin);
    return this.#note(order, await (journal?.cold(order, make, onBegin) ?? make()));
  }

  #note(order: Order, result: Recorded): Recorded {
    if (result.observation !== undefined) this.ignored.see(result.observation);
    const ownCaveats = result.observation?.ownCaveats ?? [];
    if (order.baselines === undefined) this.caveats.add(result.run.caveats?.filter(({ id }) => !ownCaveats.includes(id)));
    return result;
  }

  /** Throws Stopped. */
  stopIfOver(): void {
    if (this.#options.isOver()) throw new Stopped('the budget was used up');
  }

  #begin(kind: keyof Runs['counts']): void {
    this.stopIfOver();
    this.counts[kind]++;
  }
}
