/** Keeps one started service, in which trials are played one after the other. */
import type { Habits } from '../../../src/races/habits.js';
import type { Plan } from '../../../src/races/plan.js';
import { setupKeyOf, type WarmPlayed } from '../../../src/races/scenario.js';
import { Repeating } from './repeating.js';
import type { Runs } from './runs.js';
import type { Warm } from './warm-channel.js';

export class WarmService {
  /** The requests that it has got since the last check of its memory. */
  readonly unchecked = new Set<string>();
  readonly repeating = new Repeating();
  readonly #runs: Runs;
  #started: { readonly run: Warm; readonly habits: Habits } | undefined;

  constructor(runs: Runs) {
    this.#runs = runs;
  }

  /** Whether it runs, with the setup that these habits need. A service that has made the whole setup serves every plan that begins after it. */
  serves(habits: Habits): boolean {
    const own = this.#started?.habits;
    if (habits.setupPoint !== undefined && habits.setupPoint !== own?.setupPoint) return false;
    return own !== undefined && setupKeyOf(own) === setupKeyOf(habits) && (habits.usesSnapshot || !own.usesSnapshot);
  }

  /** Returns why no trial can be warm, or undefined. */
  async start(habits: Habits): Promise<string | undefined> {
    const run = this.#runs.startWarm(habits);
    const started = await run.result();
    this.#started = { run, habits };
    return started === undefined ? 'the service did not start for warm trials' : started.obstacle;
  }

  /** Undefined if the service has ended. */
  async play(plan: Plan): Promise<WarmPlayed | undefined> {
    const run = this.#started?.run;
    return run && this.repeating.untilUndisturbed(plan, () => this.#runs.warm(run, plan));
  }

  async end(): Promise<void> {
    const run = this.#started?.run;
    this.#started = undefined;
    this.unchecked.clear();
    await run?.end();
  }
}
