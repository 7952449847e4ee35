/**
 * Makes the trials of a service in rounds, and turns objections into findings. Rules and numbers of samples change only between the trials of
 * a round, in their order. So the result does not depend on the number of workers.
 */
import type { RacesReport, Tried } from '../../../reports/races-report.js';
import { canonical } from '../../../src/core/trace.js';
import { Comparer } from '../../../src/races/judge/comparer.js';
import { type Baseline, Judge } from '../../../src/races/judge/judge.js';
import { withLearned } from '../../../src/races/judge/volatile.js';
import type { Outcome } from '../../../src/races/observation.js';
import type { Plan } from '../../../src/races/plan.js';
import { caseOf, type Observed } from '../../../src/races/scenario.js';
import { type Serial, serialOf, type Trial } from '../../../src/races/trial.js';
import {
  type Attempt,
  type Experiment,
  levelOf,
  type Objection,
  type Planning,
  type Pursuit,
} from '../../../src/races/trials/experiment.js';
import { TRIAL_KINDS } from '../../../src/races/trials/index.js';
import { samplesOfCase, serialsOf, trialKindOf } from '../../../src/races/trials/lookup.js';
import { randomOf } from '../../../src/sim/random.js';
import { CaveatCounts } from '../../runs/caveat-counts.js';
import { Findings, type Found, singleInstanceFirst, wrongSourcesOf } from './findings.js';
import type { Runs } from './runs.js';
import type { Study } from './study.js';

/** Serial runs that an objection must survive, over all orders: if another seed repeats it, and if none does. */
const SAMPLES = { repeated: 12, rare: 48 };

export interface ExplorerOptions {
  readonly seed: number;
  readonly triples: number;
  /** Trials that are under way at the same time. */
  readonly concurrency: number;
  /** Whether no further trial may begin. */
  readonly isOver: () => boolean;
  readonly onProgress: (done: number, total: number) => void;
  /** Called with each error as soon as it is certain, and with the warnings at the end. */
  readonly onFinding: (found: Found) => Promise<void>;
}

export type Explored = Pick<RacesReport, 'tried' | 'notTried' | 'notCompared' | 'notes' | 'caveats'> & { readonly isComplete: boolean };

function unassessed<T extends Trial>(experiment: Experiment<T>, { observation, run }: Observed): Attempt<T> {
  const hasEnded = observation !== undefined && run.verdict === 'pass';
  const failure = hasEnded ? undefined : { isCrash: run.verdict === 'crash', reason: run.reason ?? run.pending.join('; ') };
  return { experiment, observation, objection: undefined, failure };
}

export class Explorer {
  readonly findings = new Findings();
  readonly #runs: Runs;
  readonly #study: Study;
  readonly #options: ExplorerOptions;
  readonly #caveats = new CaveatCounts();
  readonly #notTried: string[];
  readonly #tried = { pairs: 0, interleavings: 0, onTwoInstances: 0, limits: 0, crashPoints: 0, lostResponses: 0, triples: 0 };
  /** Of serial trials that have more than one. */
  readonly #samples = new Map<string, number>();
  /** For a planned trial, what its follow-ups have noted. */
  readonly #leads = new Map<Experiment, readonly Experiment[]>();
  #comparer: Comparer;
  #hasSecondInstance: boolean;
  #done = 0;
  #total = 0;
  #skipped = 0;

  constructor(runs: Runs, study: Study, options: ExplorerOptions) {
    this.#runs = runs;
    this.#study = study;
    this.#options = options;
    this.#comparer = new Comparer(study.rules);
    this.#caveats.add(study.caveats);
    this.#notTried = [...study.notTried];
    this.#hasSecondInstance = study.instances === 2;
  }

  async explore(): Promise<void> {
    await this.#checkSecondInstance();
    const leads: Experiment[] = [];
    const planning: Planning = {
      ...this.#study,
      leads,
      triples: this.#options.triples,
      random: randomOf(this.#options.seed),
      observe: async (trial) => (await this.#observe({ trial })).observation,
      count: (name, added) => this.#count(name, added),
      notTried: (what) => void this.#notTried.push(what),
    };
    for (const round of TRIAL_KINDS.flatMap(({ rounds }) => rounds).sort((a, b) => a.rank - b.rank)) {
      const experiments = await round.plan(planning);
      this.#total += experiments.length;
      await this.#round(experiments);
      leads.push(...experiments.flatMap((one) => this.#leads.get(one) ?? []));
    }
    for (const suspicion of this.findings.warnings()) await this.#confirm(suspicion);
  }

  report(): Explored {
    const { profiles } = this.#study;
    const { volatile, names, ignored, journals } = this.#comparer.rules;
    const tried: Tried = { requests: profiles.length, ...this.#tried, runs: this.#runs.count };
    const repeated = profiles.filter(({ isRepeated, hasIdempotencyKey }) => isRepeated && !hasIdempotencyKey).map(({ name }) => name);
    return {
      tried,
      notTried: [...this.#notTried, ...(this.#skipped > 0 ? [`${this.#skipped} trials, because the run was stopped`] : [])],
      notCompared: [
        ...ignored.filter((path) => !path.startsWith('file *') && !this.#runs.ignored.unmatched.includes(path)),
        ...new Set(
          profiles.flatMap(({ result }) => result.messages.filter(({ leavesNoState }) => leavesNoState === true).map(({ text }) => text)),
        ),
        ...this.#study.habits.counters.map((key) => `redis ${key}`),
        ...volatile.filter((path) => !names.includes(path) && !path.startsWith('response ')),
        ...journals.filter((source) => !ignored.includes(source)).map((source) => `${source} (after a rejection or interruption)`),
      ],
      notes: repeated.length === 0 ? [] : [`A retry after a lost response does these twice: ${repeated.join(', ')}`],
      caveats: this.#caveats.all().map(({ id, text }) => ({ id, text })),
      isComplete: this.#skipped === 0,
    };
  }

  #observe({ trial, faults, nth = 0 }: Pick<Experiment, 'trial' | 'faults' | 'nth'>): Promise<Observed> {
    return this.#runs.observe({ trial, habits: this.#study.habits }, this.#options.seed + nth, faults);
  }

  async #checkSecondInstance(): Promise<void> {
    if (!this.#hasSecondInstance) return void this.#notTried.push("two instances, because of 'instances: 1'");
    const { run, mistake } = await this.#observe({ trial: { ...serialOf([]), instances: 2 } });
    this.#hasSecondInstance = run.verdict === 'pass';
    if (!this.#hasSecondInstance)
      this.#notTried.push(`two instances, because the second does not start: ${(mistake ?? run.reason ?? '').split('\n')[0]}`);
  }

  #count(name: string, added: number): void {
    const tried: Record<string, number> = this.#tried;
    tried[name] = (tried[name] ?? 0) + added;
  }

  /** In the order of the items; undefined for those that did not begin. */
  async #each<Item, Result>(items: readonly Item[], work: (item: Item) => Promise<Result>): Promise<readonly (Result | undefined)[]> {
    const results: (Result | undefined)[] = items.map(() => undefined);
    let next = 0;
    const lane = async (): Promise<void> => {
      for (let at = next++; at < items.length; at = next++) {
        if (this.#options.isOver()) this.#skipped++;
        else results[at] = await work(items[at] as Item);
      }
    };
    await Promise.all(Array.from({ length: this.#options.concurrency }, lane));
    return results;
  }

  async #round(experiments: readonly Experiment[]): Promise<void> {
    const suspicions = await this.#each(experiments, async (experiment) => {
      const found = await this.#attempt(experiment);
      this.#options.onProgress(++this.#done, this.#total);
      return found;
    });
    for (const suspicion of singleInstanceFirst(
      suspicions.flatMap((found) => found ?? []),
      this.#comparer,
    )) {
      const current = await this.#suspect(suspicion);
      if (current !== undefined && this.findings.isNewError(current, this.#comparer)) await this.#confirm(current);
    }
  }

  async #attempt(experiment: Experiment, planned = experiment): Promise<readonly Attempt[]> {
    const kind = trialKindOf(experiment.trial);
    for (const name of kind.countsAs(experiment.trial)) this.#count(name, 1);
    const played = new Map<Experiment, Observed>();
    const observe = async (variant: Experiment): Promise<Observed> => {
      const observed = played.get(variant) ?? (await this.#observe(variant));
      played.set(variant, observed);
      return observed;
    };
    const pursuit: Pursuit = {
      comparer: this.#comparer,
      hasSecondInstance: () => Promise.resolve(this.#hasSecondInstance),
      observe: async (variant) => (await observe(variant)).observation,
      attempt: async (variant) => this.#assess(unassessed(variant, await observe(variant))),
      pursue: (further) => this.#attempt(further, planned),
      lead: (lead) => void this.#leads.set(planned, [...(this.#leads.get(planned) ?? []), lead]),
    };
    this.#caveats.add((await observe(experiment)).run.caveats);
    const attempt = await pursuit.attempt(experiment);
    const standing = (await kind.followUp?.(attempt, pursuit)) ?? [attempt];
    return standing.filter((one) => levelOf(one) !== undefined);
  }

  async #baselines(serials: readonly Serial[], samples?: number, from = 0): Promise<readonly Baseline[]> {
    const outcomesOf = async (trial: Serial): Promise<readonly Outcome[]> => {
      const length = samples ?? this.#samples.get(canonical(trial)) ?? 1;
      const runs = await Promise.all(Array.from({ length }, (_, nth) => this.#observe({ trial, nth: from + nth })));
      return runs.flatMap(({ observation }) => observation ?? []);
    };
    return Promise.all(serials.map(async (serial) => ({ serial, outcomes: await outcomesOf(serial) })));
  }

  async #assess<T extends Trial>(attempt: Attempt<T>): Promise<Attempt<T>> {
    const { trial } = attempt.experiment;
    if (attempt.observation === undefined || attempt.failure !== undefined) return attempt;
    const { usual, all } = serialsOf(trial, this.#study.habits);
    let objection: Objection | undefined;
    for (const serials of [...usual.map((_, at) => usual.slice(0, at + 1)), all]) {
      objection = trialKindOf(trial).assess(trial, attempt.observation, new Judge(this.#comparer, await this.#baselines(serials)));
      if (objection === undefined) break;
    }
    return { ...attempt, objection };
  }

  /** Undefined if the outcome is acceptable. */
  async #suspect(attempt: Attempt): Promise<Attempt | undefined> {
    const assessed = await this.#assess(attempt);
    return levelOf(assessed) === undefined ? undefined : assessed;
  }

  /** Repeats the serial orders, to learn what rarely varies. What is still wrong then becomes a finding. */
  async #confirm(attempt: Attempt): Promise<void> {
    const { experiment } = attempt;
    const current = await this.#suspect(attempt);
    if (current === undefined || !this.findings.isDue(current, this.#comparer)) return;
    const { trial, nth = 0, faults } = experiment;
    const { habits } = this.#study;
    const { usual, all } = serialsOf(trial, habits);
    const sample = async (count: number): Promise<Attempt | undefined> => {
      for (const key of usual.map(canonical))
        this.#samples.set(key, Math.max(Math.ceil(count / usual.length), this.#samples.get(key) ?? 0));
      this.#comparer = new Comparer(
        withLearned(
          this.#comparer.rules,
          (await this.#baselines(all)).map(({ outcomes }) => outcomes),
        ),
      );
      return this.#suspect(attempt);
    };
    const other = { ...experiment, nth: nth + 1 };
    const repeating = this.#observe(other);
    let [suspicion] = await Promise.all([sample(SAMPLES.repeated), repeating]);
    // A value that is rarer than the samples would hardly come again.
    if (suspicion !== undefined && (await this.#suspect(unassessed(other, await repeating))) === undefined)
      suspicion = await sample(SAMPLES.rare);
    if (suspicion === undefined || !this.findings.isDue(suspicion, this.#comparer)) return;
    const plan: Plan = { trial, habits, rules: this.#comparer.rules };
    const run = caseOf(plan, this.#options.seed + nth, faults);
    const baselines = samplesOfCase(trial, habits).map(([serial, seeds]) => this.#baselines([serial], seeds, nth));
    const sources = wrongSourcesOf(suspicion, this.#comparer);
    const recorded = await this.#runs.record(run, (await Promise.all(baselines)).flat(), sources);
    await this.#options.onFinding(this.findings.add(suspicion, recorded, this.#comparer));
  }
}
