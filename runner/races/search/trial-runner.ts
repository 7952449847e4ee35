/** Plays trials in one lane, and assesses them by serial runs, of which it makes only as many as it needs. */
import type { RuleChecks } from '../report/races-report.js';
import { canonical } from '../../../src/core/trace.js';
import { describedName } from '../../../src/races/derived-requests.js';
import type { Excuse } from '../../../src/races/facts.js';
import type { Habits } from '../../../src/races/habits.js';
import type { Comparer } from '../../../src/races/judge/comparer.js';
import { Judge } from '../../../src/races/judge/judge.js';
import { unique } from '../../../src/races/judge/paths.js';
import type { Baseline, Observation, Outcome } from '../../../src/races/observation.js';
import { planFor, sampleOf } from '../../../src/races/plan.js';
import { serialOf, type Trial } from '../../../src/races/trial.js';
import { withRepeatsAssumed } from '../../../src/races/trials/interrupted/repeats.js';
import { assessTrial, serialsOf, trialKindOf } from '../../../src/races/trials/lookup.js';
import { type FollowUp, levelOf, type PlannedTrial, type TrialResult } from '../../../src/races/trials/planned-trial.js';
import { onceSettled } from '../../../src/races/trials/settled.js';
import type { Lane } from '../running/lane.js';
import type { RunResult } from '../running/planned-run.js';
import { type BreachCause, countOf, isReported, resultOfRule } from './declared-rules.js';
import { whyUntested } from './untested.js';

/** What a search has learned so far. It changes only between batches, in their order. */
export interface Knowledge {
  readonly habits: Habits;
  readonly comparer: Comparer;
  readonly instances: 1 | 2;
  /** Of serial trials that have more than one. */
  readonly samples: ReadonlyMap<string, number>;
  /** The causes of the findings about declared rules. */
  readonly breaches?: readonly BreachCause[];
  /** Whether the trials will be planned again. */
  readonly keepsRuns?: true;
}

/** What one planned trial has led to. */
export interface TrialSummary {
  readonly suspicions: readonly TrialResult[];
  /** The names of counts, once for each trial. */
  readonly counts: string[];
  /** The same for the trials that have tested nothing. They are not among `counts`. */
  readonly untested: string[];
  /** Who has taken part in those of `counts`, and how. */
  readonly participants?: (readonly [name: string, tried: string])[];
  /** Once for each trial and declared rule. */
  readonly rules?: RuleChecks[];
  /** Once for each trial that has passed with it. */
  readonly excuses: Excuse[];
  readonly leads: PlannedTrial[];
  readonly notTried: string[];
}

export function unassessed<T extends Trial>(planned: PlannedTrial<T>, { observation, run, mayCrash }: RunResult): TrialResult<T> {
  const hasEnded = run === undefined || (observation !== undefined && run.verdict === 'pass');
  const crash = run?.verdict === 'crash' ? trialKindOf(planned.trial).onCrash?.(planned, mayCrash === true) : undefined;
  const failure = hasEnded ? undefined : { crash, isCrash: run.verdict === 'crash', reason: run.reason ?? run.pending.join('; ') };
  return { planned, observation, isCold: run !== undefined, objection: undefined, excuses: [], failure };
}

const outcomesIn = (runs: readonly (RunResult | undefined)[]): readonly Outcome[] => runs.flatMap((played) => played?.observation ?? []);

export function assessedBy<T extends Trial>(result: TrialResult<T>, baselines: readonly Baseline[], comparer: Comparer): TrialResult<T> {
  const {
    planned: { trial },
    observation,
  } = result;
  if (observation === undefined || result.failure !== undefined) return result;
  const judge = new Judge(comparer, baselines);
  const { objection, excuses: ofJudge } = assessTrial(trial, observation, judge);
  const excuses = [...ofJudge, ...(observation.excuses ?? []), ...(observation.retry?.excuses ?? [])];
  return {
    ...result,
    objection: objection && withRepeatsAssumed(objection, result.planned, judge),
    excuses: [...new Map(excuses.map((excuse) => [excuse.what, excuse])).values()],
  };
}

function participantsOf(planned: PlannedTrial): Required<TrialSummary>['participants'] {
  const kind = trialKindOf(planned.trial);
  const names = unique(planned.profiles.map(({ name }) => name));
  const all = kind.participantsOf?.(planned) ?? names.map((name) => [name, kind.option ?? 'repeated'] as const);
  return all.map(([name, tried]) => [describedName(name), name === describedName(name) ? tried : 'with a derived body']);
}

export class TrialRunner {
  readonly #lane: Lane;
  readonly #knowledge: Knowledge;

  constructor(lane: Lane, knowledge: Knowledge) {
    this.#lane = lane;
    this.#knowledge = knowledge;
  }

  play({ trial, nth = 0, faults, isCold }: Omit<PlannedTrial, 'profiles'>): Promise<RunResult> {
    const { habits, keepsRuns } = this.#knowledge;
    return this.#lane.play({ plan: sampleOf(planFor(trial, habits), nth), nth, faults, isCold, isKept: keepsRuns });
  }

  async run(first: PlannedTrial): Promise<TrialSummary> {
    const summary: Required<TrialSummary> = {
      suspicions: [],
      counts: [],
      untested: [],
      participants: [],
      rules: [],
      excuses: [],
      leads: [],
      notTried: [],
    };
    const runs = new Map<PlannedTrial, RunResult>();
    const trials: PlannedTrial[] = [];
    const resultOf = async (planned: PlannedTrial): Promise<RunResult> => {
      const played = runs.get(planned) ?? (await this.play(planned));
      runs.set(planned, played);
      return played;
    };
    const followUp: FollowUp = {
      comparer: this.#knowledge.comparer,
      hasSecondInstance: () => this.#hasSecondInstance(summary),
      observe: async (variant) => (await resultOf(variant)).observation,
      assess: async (variant) => this.assess(unassessed(variant, await resultOf(variant))),
      lead: (planned) => void summary.leads.push(planned),
      async run(planned) {
        const kind = trialKindOf(planned.trial);
        const counts = kind.option === undefined ? (kind.countsAs?.(planned.trial) ?? []) : [kind.option];
        trials.push(planned);
        const early = await followUp.assess(planned);
        const result = kind.isRace ? early : await onceSettled(early, followUp, false);
        const why = levelOf(early) === undefined ? whyUntested(planned, await resultOf(planned)) : undefined;
        if (why === undefined) {
          summary.counts.push(...counts);
          summary.participants.push(...participantsOf(planned));
        } else {
          summary.untested.push(...counts.slice(0, 1));
          summary.notTried.push(`some ${planned.trial.kind} trials of ${planned.profiles[0]?.name}, because ${why}`);
        }
        return (await kind.followUp?.(result, followUp)) ?? [result];
      },
    };
    const results = await followUp.run(first);
    const excuses = results.flatMap((result) => (levelOf(result) === 'error' ? [] : result.excuses));
    const breaches: TrialResult[] = [];
    // A trial that is played for one rule is judged by it already.
    for (const planned of trials.filter(({ trial }) => trial.rule?.name === undefined)) {
      const played = await resultOf(planned);
      for (const serial of this.#serialsPlayedFor(planned, played)) breaches.push(...(await this.#breachesIn(...serial, [])));
      breaches.push(...(await this.#breachesIn(planned, played, summary.rules)));
    }
    return { ...summary, excuses, suspicions: [...results, ...breaches].filter((result) => levelOf(result) !== undefined) };
  }

  /** One result for each declared rule that the trial breaks. */
  async #breachesIn(planned: PlannedTrial, played: RunResult, counts: RuleChecks[]): Promise<readonly TrialResult[]> {
    const { breaches = [], comparer } = this.#knowledge;
    const results: TrialResult[] = [];
    for (const checked of played.observation?.rules ?? []) {
      // A further run would cost much, and add nothing to the finding.
      const needsRun = checked.needsOwnRun === true || (checked.when === 'settled' && checked.breach !== undefined);
      if (needsRun && isReported(breaches, planned.trial, checked.name)) continue;
      const last = await resultOfRule({ planned, played, checked }, (variant) => this.play(variant));
      counts.push(countOf(last.checked));
      if (last.checked.breach !== undefined) results.push(assessedBy(unassessed(last.planned, last.played), [], comparer));
    }
    return results;
  }

  /** The serial runs with which a trial was compared, if the description has rules. Some have other bodies or an earlier state than all others. */
  #serialsPlayedFor({ trial, profiles }: PlannedTrial, { observation }: RunResult): readonly (readonly [PlannedTrial, RunResult])[] {
    if (observation?.rules === undefined) return [];
    const { habits } = this.#knowledge;
    return serialsOf(trial, habits).all.flatMap((serial) => {
      const own = serial.sent.flatMap((sent) => profiles.find(({ name }) => name === sent.name) ?? []);
      const played = serial.kind === 'serial' && own.length > 0 ? this.#lane.known({ plan: planFor(serial, habits), nth: 0 }) : undefined;
      return played === undefined ? [] : [[{ trial: serial, profiles: own }, played] as const];
    });
  }

  /** Many trials show the same race, so only the one that is about to be confirmed waits for the service to settle. `run` has done that for the others. */
  settled(result: TrialResult): Promise<TrialResult> {
    if (!trialKindOf(result.planned.trial).isRace) return Promise.resolve(result);
    const observe = async (variant: PlannedTrial): Promise<Observation | undefined> => (await this.play(variant)).observation;
    const assess = async <T extends Trial>(variant: PlannedTrial<T>): Promise<TrialResult<T>> =>
      this.assess(unassessed(variant, await this.play(variant)));
    return onceSettled(result, { comparer: this.#knowledge.comparer, observe, assess }, true);
  }

  /** The objection is undefined if the outcome is acceptable. */
  async assess<T extends Trial>(result: TrialResult<T>): Promise<TrialResult<T>> {
    const { comparer, habits } = this.#knowledge;
    const { usual, all } = serialsOf(result.planned.trial, habits);
    let assessed = assessedBy(result, this.#knownBaselines(usual), comparer);
    for (const serials of [...usual.map((_, at) => usual.slice(0, at + 1)), all]) {
      if (assessed.objection === undefined) break;
      assessed = assessedBy(result, await this.baselines(serials, result.isCold ? usual : []), comparer);
    }
    return assessed;
  }

  /** @param cold those of them whose first outcome must come from a new process */
  baselines(serials: readonly Trial[], cold: readonly Trial[] = []): Promise<readonly Baseline[]> {
    const baselineOf = async (trial: Trial): Promise<Baseline> => {
      const key = canonical(trial);
      const isCold = cold.some((one) => canonical(one) === key);
      const length = this.#knowledge.samples.get(key) ?? 1;
      const runs = await Promise.all(Array.from({ length }, (_, nth) => this.play({ trial, nth, isCold: isCold && nth === 0 })));
      return { serial: trial, outcomes: outcomesIn(runs) };
    };
    return Promise.all(serials.map(baselineOf));
  }

  #knownBaselines(serials: readonly Trial[]): readonly Baseline[] {
    return serials.map((serial) => {
      const plan = planFor(serial, this.#knowledge.habits);
      return { serial, outcomes: outcomesIn([this.#lane.known({ plan, nth: 0, isCold: true }) ?? this.#lane.known({ plan, nth: 0 })]) };
    });
  }

  async #hasSecondInstance({ notTried }: TrialSummary): Promise<boolean> {
    if (this.#knowledge.instances === 1) return false;
    const { run, mistake } = await this.play({ trial: { ...serialOf([]), instances: 2 } });
    if (run === undefined || run.verdict === 'pass') return true;
    notTried.push(`two instances, because the second does not start: ${(mistake ?? run.reason ?? '').split('\n')[0]}`);
    return false;
  }
}
