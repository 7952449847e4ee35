/** Runs plans on worker threads, each at most once. */
import type { Case, FaultDraw } from '../../../src/core/run.js';
import { canonical } from '../../../src/core/trace.js';
import type { Baseline } from '../../../src/races/judge/judge.js';
import type { Plan } from '../../../src/races/plan.js';
import { caseOf, type Observed } from '../../../src/races/scenario.js';
import { runCase } from '../../runs/run-case.js';
import type { Refusal } from '../../runs/simulate-case.js';
import { WatchedPool, type WatchedPoolOptions } from '../../runs/watched-pool.js';
import { IgnorePatterns } from './ignore-patterns.js';
import type { RacesOrder, Recorded } from './races-worker.js';

const WORKER = new URL('races-worker.js', import.meta.url);

export interface RunsOptions extends WatchedPoolOptions {
  /** The module that exports the catalogue. */
  readonly catalogueUrl: URL;
}

export class Runs {
  count = 0;
  readonly ignored = new IgnorePatterns();
  readonly #options: RunsOptions;
  readonly #pool: WatchedPool;
  /** Only serial runs are needed again. */
  readonly #serial = new Map<string, Promise<Observed>>();

  constructor(options: RunsOptions) {
    this.#options = options;
    this.#pool = new WatchedPool(options);
  }

  observe(plan: Plan, seed: number, faults: readonly FaultDraw[] = []): Promise<Observed> {
    const key = canonical([plan, seed]);
    const run = caseOf(plan, seed, faults);
    const observed =
      this.#serial.get(key) ??
      this.#run<Observed>({ run }, { trace: [], observation: undefined, mistake: undefined, steps: [], workerSteps: [], output: [] }).then(
        (result) => {
          if (result.observation !== undefined) this.ignored.see(result.observation);
          return result;
        },
      );
    if (plan.trial.kind === 'serial') this.#serial.set(key, observed);
    return observed;
  }

  record(run: Case, baselines: readonly Baseline[], sources: readonly string[]): Promise<Recorded> {
    return this.#run<Recorded>({ run, baselines, sources }, { log: [], steps: [] });
  }

  end(): Promise<void> {
    return this.#pool.end();
  }

  /** @param rest of the result, if the run ends its worker */
  async #run<Result extends Observed | Recorded>(
    order: Pick<RacesOrder, 'run' | 'baselines' | 'sources'>,
    rest: Omit<Result, 'run'>,
  ): Promise<Result> {
    const attempt = await this.#pool.run<RacesOrder, Result | Refusal>(WORKER, { ...order, catalogueUrl: this.#options.catalogueUrl.href });
    this.count++;
    // A new thread shows why the case has ended the previous one.
    if (attempt.kind === 'died') return { ...rest, run: (await runCase(order.run, this.#options)).run } as Result;
    if (typeof attempt.answer === 'string') throw new Error(attempt.answer);
    return attempt.answer;
  }
}
