/** Plays experiments in one lane, and assesses them by serial runs, of which it makes only as many as it needs. */
import { canonical } from '../../../../src/core/trace.js';
import type { Excuse } from '../../../../src/races/facts.js';
import type { Habits } from '../../../../src/races/habits.js';
import type { Comparer } from '../../../../src/races/judge/comparer.js';
import { Judge } from '../../../../src/races/judge/judge.js';
import type { Baseline, Outcome } from '../../../../src/races/observation.js';
import { planFor, sampleOf } from '../../../../src/races/plan.js';
import { serialOf, type Trial } from '../../../../src/races/trial.js';
import { type Attempt, type Experiment, levelOf, type Pursuit } from '../../../../src/races/trials/experiment.js';
import { assessTrial, serialsOf, trialKindOf } from '../../../../src/races/trials/lookup.js';
import type { Answer, Lane } from '../running/lane.js';
import { whyUntested } from './untested.js';

/** What a search has learned so far. It changes only between batches, in their order. */
export interface Knowledge {
  readonly habits: Habits;
  readonly comparer: Comparer;
  readonly instances: 1 | 2;
  /** Of serial trials that have more than one. */
  readonly samples: ReadonlyMap<string, number>;
}

/** What one planned experiment has led to. */
export interface Pursued {
  readonly suspicions: readonly Attempt[];
  /** The names of counts, once for each trial. */
  readonly counts: string[];
  /** The same for the trials that have tested nothing. They are not among `counts`. */
  readonly untested: string[];
  /** Once for each trial that has passed with it. */
  readonly excuses: Excuse[];
  readonly leads: Experiment[];
  readonly notTried: string[];
}

export function unassessed<T extends Trial>(experiment: Experiment<T>, { observation, run }: Answer): Attempt<T> {
  const hasEnded = run === undefined || (observation !== undefined && run.verdict === 'pass');
  const crash = run?.verdict === 'crash' ? trialKindOf(experiment.trial).onCrash?.(experiment) : undefined;
  const failure = hasEnded ? undefined : { crash, isCrash: run.verdict === 'crash', reason: run.reason ?? run.pending.join('; ') };
  return { experiment, observation, isCold: run !== undefined, objection: undefined, excuses: [], failure };
}

const outcomesIn = (answers: readonly (Answer | undefined)[]): readonly Outcome[] => answers.flatMap((answer) => answer?.observation ?? []);

export function assessedBy<T extends Trial>(attempt: Attempt<T>, baselines: readonly Baseline[], comparer: Comparer): Attempt<T> {
  const {
    experiment: { trial },
    observation,
  } = attempt;
  if (observation === undefined || attempt.failure !== undefined) return attempt;
  const { objection, excuses: ofJudge } = assessTrial(trial, observation, new Judge(comparer, baselines));
  const excuses = [...ofJudge, ...(observation.excuses ?? []), ...(observation.retry?.excuses ?? [])];
  return { ...attempt, objection, excuses: [...new Map(excuses.map((excuse) => [excuse.what, excuse])).values()] };
}

export class Trying {
  readonly #lane: Lane;
  readonly #knowledge: Knowledge;

  constructor(lane: Lane, knowledge: Knowledge) {
    this.#lane = lane;
    this.#knowledge = knowledge;
  }

  play({ trial, nth = 0, faults, isCold }: Omit<Experiment, 'profiles'>): Promise<Answer> {
    return this.#lane.play({ plan: sampleOf(planFor(trial, this.#knowledge.habits), nth), nth, faults, isCold });
  }

  async pursue(planned: Experiment): Promise<Pursued> {
    const pursued: Pursued = { suspicions: [], counts: [], untested: [], excuses: [], leads: [], notTried: [] };
    const answers = new Map<Experiment, Answer>();
    const answerTo = async (experiment: Experiment): Promise<Answer> => {
      const answer = answers.get(experiment) ?? (await this.play(experiment));
      answers.set(experiment, answer);
      return answer;
    };
    const pursuit: Pursuit = {
      comparer: this.#knowledge.comparer,
      hasSecondInstance: () => this.#hasSecondInstance(pursued),
      observe: async (variant) => (await answerTo(variant)).observation,
      attempt: async (variant) => this.assess(unassessed(variant, await answerTo(variant))),
      lead: (experiment) => void pursued.leads.push(experiment),
      async pursue(experiment) {
        const kind = trialKindOf(experiment.trial);
        const counts = kind.option === undefined ? (kind.countsAs?.(experiment.trial) ?? []) : [kind.option];
        const attempt = await pursuit.attempt(experiment);
        const why = levelOf(attempt) === undefined ? whyUntested(experiment, await answerTo(experiment)) : undefined;
        if (why === undefined) pursued.counts.push(...counts);
        else {
          pursued.untested.push(...counts.slice(0, 1));
          pursued.notTried.push(`some ${experiment.trial.kind} trials of ${experiment.profiles[0]?.name}, because ${why}`);
        }
        return (await kind.followUp?.(attempt, pursuit)) ?? [attempt];
      },
    };
    const attempts = await pursuit.pursue(planned);
    const excuses = attempts.flatMap((attempt) => (levelOf(attempt) === 'error' ? [] : attempt.excuses));
    return { ...pursued, excuses, suspicions: attempts.filter((attempt) => levelOf(attempt) !== undefined) };
  }

  /** The objection is undefined if the outcome is acceptable. */
  async assess<T extends Trial>(attempt: Attempt<T>): Promise<Attempt<T>> {
    const { comparer, habits } = this.#knowledge;
    const { usual, all } = serialsOf(attempt.experiment.trial, habits);
    let assessed = assessedBy(attempt, this.#knownBaselines(usual), comparer);
    for (const serials of [...usual.map((_, at) => usual.slice(0, at + 1)), all]) {
      if (assessed.objection === undefined) break;
      assessed = assessedBy(attempt, await this.baselines(serials, attempt.isCold ? usual : []), comparer);
    }
    return assessed;
  }

  /** @param cold those of them whose first outcome must come from a new process */
  baselines(serials: readonly Trial[], cold: readonly Trial[] = []): Promise<readonly Baseline[]> {
    const baselineOf = async (trial: Trial): Promise<Baseline> => {
      const key = canonical(trial);
      const isCold = cold.some((one) => canonical(one) === key);
      const length = this.#knowledge.samples.get(key) ?? 1;
      const answers = await Promise.all(Array.from({ length }, (_, nth) => this.play({ trial, nth, isCold: isCold && nth === 0 })));
      return { serial: trial, outcomes: outcomesIn(answers) };
    };
    return Promise.all(serials.map(baselineOf));
  }

  #knownBaselines(serials: readonly Trial[]): readonly Baseline[] {
    return serials.map((serial) => {
      const plan = planFor(serial, this.#knowledge.habits);
      return { serial, outcomes: outcomesIn([this.#lane.known({ plan, nth: 0, isCold: true }) ?? this.#lane.known({ plan, nth: 0 })]) };
    });
  }

  async #hasSecondInstance({ notTried }: Pursued): Promise<boolean> {
    if (this.#knowledge.instances === 1) return false;
    const { run, mistake } = await this.play({ trial: { ...serialOf([]), instances: 2 } });
    if (run === undefined || run.verdict === 'pass') return true;
    notTried.push(`two instances, because the second does not start: ${(mistake ?? run.reason ?? '').split('\n')[0]}`);
    return false;
  }
}
