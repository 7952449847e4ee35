/** Turns suspicions into findings. Each must survive more serial runs, and then happen in a newly started service, so that its case replays. */
import { canonical } from '../../../src/core/trace.js';
import { Comparer } from '../../../src/races/judge/comparer.js';
import { withLearned } from '../../../src/races/judge/learning.js';
import type { Observation } from '../../../src/races/observation.js';
import { planFor } from '../../../src/races/plan.js';
import type { Trial } from '../../../src/races/trial.js';
import { INTERRUPTION_PROBLEMS } from '../../../src/races/trials/interrupted/assess.js';
import { serialsOf } from '../../../src/races/trials/lookup.js';
import { levelOf, type PlannedTrial, type TrialResult } from '../../../src/races/trials/planned-trial.js';
import { type Findings, type Found, wrongSourcesOf } from '../findings.js';
import type { Lane } from '../running/lane.js';
import type { Study } from '../study/study.js';
import { declarationFor } from './declaration.js';
import { assessedBy, type Knowledge, TrialRunner, unassessed } from './trial-runner.js';

/** Serial runs that an objection must survive, over all orders: if another seed repeats it, and if none does. */
const SAMPLES = { repeated: 12, rare: 48 };

/** The baselines that a kind plays itself migrate or wait for long, so it gets so many times fewer. */
const COSTLY_FACTOR = 6;

export class Confirming {
  readonly study: Study;
  knowledge: Knowledge;
  readonly #lane: Lane;
  readonly #findings: Findings;
  readonly #onFinding: (found: Found) => Promise<void>;

  constructor(lane: Lane, study: Study, findings: Findings, onFinding: (found: Found) => Promise<void>) {
    const { habits, rules, instances } = study;
    this.study = study;
    this.knowledge = { habits, instances, comparer: new Comparer(rules), samples: new Map() };
    this.#lane = lane;
    this.#findings = findings;
    this.#onFinding = onFinding;
  }

  get #runner(): TrialRunner {
    return new TrialRunner(this.#lane, this.knowledge);
  }

  /** An error is confirmed now, and a warning is kept for the end. */
  async consider(suspicion: TrialResult): Promise<void> {
    const current = await this.#runner.assess(suspicion);
    if (levelOf(current) !== undefined && this.#findings.isNewError(current, this.knowledge.comparer)) await this.confirm(current);
  }

  async confirm(early: TrialResult): Promise<void> {
    const current = await this.#runner.assess(early);
    if (!this.#isDue(current)) return;
    const suspicion = await this.#runner.settled(current);
    if (!this.#isDue(suspicion)) return;
    const before = this.knowledge;
    const sampled = await this.#lane.checked(() => {
      this.knowledge = before;
      return this.#afterSamples(suspicion);
    });
    if (this.#isDue(sampled)) await this.#record(sampled);
  }

  #isDue(result: TrialResult): boolean {
    return levelOf(result) !== undefined && this.#findings.isDue(result, this.knowledge.comparer);
  }

  /** Repeats the serial orders, to learn what rarely varies. */
  async #afterSamples(suspicion: TrialResult): Promise<TrialResult> {
    await this.#sample(suspicion, SAMPLES.repeated);
    const sampled = await this.#runner.assess(suspicion);
    if (levelOf(sampled) === undefined) return sampled;

    const other = { ...suspicion.planned, nth: 1 };
    const repetition = unassessed(other, await this.#runner.play(other));
    if (levelOf(await this.#runner.assess(repetition)) !== undefined) return sampled;
    // A value that is rarer than the samples would hardly come again.
    await this.#sample(suspicion, SAMPLES.rare);
    return this.#runner.assess(suspicion);
  }

  async #sample({ planned, isCold }: TrialResult, count: number): Promise<void> {
    const { usual } = serialsOf(planned.trial, this.knowledge.habits);
    const samples = new Map(this.knowledge.samples);
    const total = usual.some(({ isBaseline }) => isBaseline) ? count / COSTLY_FACTOR : count;
    for (const key of usual.map(canonical)) samples.set(key, Math.max(2, Math.ceil(total / usual.length), samples.get(key) ?? 0));
    this.knowledge = { ...this.knowledge, samples };

    const groups = (await this.#runner.baselines(usual, isCold ? usual : [])).map(({ outcomes }) => outcomes);
    this.knowledge = { ...this.knowledge, comparer: new Comparer(withLearned(this.knowledge.comparer.rules, groups)) };
  }

  async #record(suspicion: TrialResult): Promise<void> {
    const { planned, objection } = suspicion;
    const { comparer, habits } = this.knowledge;
    const { usual, all } = serialsOf(planned.trial, habits);
    // The report shows these, and a replay must show the same.
    const shown = [...usual, ...(objection?.withoutRejected ?? []).map(({ serial }) => serial)];
    const baselines = await this.#runner.baselines(all, shown);
    await this.#lane.rest();

    const { runs } = this.#lane;
    const run = runs.caseOf({ ...planFor(planned.trial, habits), rules: comparer.rules }, 0, planned.faults);
    // The steps of a job show on all data that it changes.
    const ofJobs = planned.trial.kind === 'job' ? planned.profiles.flatMap(({ changed }) => changed) : [];
    // No client repeats a request that was acknowledged, and the work of that retry would look like the lost work.
    const hidesRetry = [INTERRUPTION_PROBLEMS.lostAfterResponse, INTERRUPTION_PROBLEMS.unstoredAfterCalls].some(
      (one) => one === objection?.problem,
    );
    const recorded = await runs.run({ run, baselines, sources: [...wrongSourcesOf(suspicion, comparer), ...ofJobs], hidesRetry });
    const isAssessed = suspicion.isCold || (recorded.observation !== undefined && recorded.run.verdict !== 'pass');
    const cold = suspicion.isCold ? suspicion : assessedBy({ ...suspicion, observation: recorded.observation }, baselines, comparer);
    if (!isAssessed || levelOf(cold) !== levelOf(suspicion)) return this.considerCold(planned);
    if (!this.#isDue(cold)) return;
    const observe = async (trial: Trial): Promise<Observation | undefined> => (await this.#runner.play({ trial })).observation;
    const declaration = await declarationFor(cold, baselines, comparer, { ...this.study, observe });
    const found = this.#findings.add(cold, recorded, comparer, declaration);
    if (found.cause.rule !== undefined) this.knowledge = { ...this.knowledge, breaches: [...(this.knowledge.breaches ?? []), found.cause] };
    await this.#onFinding(found);
  }

  /** For a trial whose result depends on the memory or the timing of a running app. Only a newly started one can decide. */
  async considerCold(planned: PlannedTrial): Promise<void> {
    const { suspicions } = await this.#runner.run({ ...planned, isCold: true });
    for (const suspicion of suspicions) await this.consider(suspicion);
  }
}
