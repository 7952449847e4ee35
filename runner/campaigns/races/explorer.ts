/**
 * Makes the trials of a service in rounds, and turns objections into findings. Rules and numbers of samples change only between the trials of
 * a round, in their order. So the result does not depend on the number of workers.
 */
import type { RacesReport, Tried } from '../../../reports/races-report.js';
import { canonical } from '../../../src/core/trace.js';
import { Comparer } from '../../../src/races/comparer.js';
import { type Baseline, baselinesOf, judge, type Objection, samplesOfCase, serialOf } from '../../../src/races/judge.js';
import type { Message, Outcome, Plan, Serial } from '../../../src/races/plan.js';
import { jobStateOf } from '../../../src/races/queues.js';
import { caseOf, type Observed } from '../../../src/races/scenario.js';
import { kindOf } from '../../../src/races/sources.js';
import { isConflict, statusOf } from '../../../src/races/statuses.js';
import { withLearned } from '../../../src/races/volatile.js';
import { randomOf } from '../../../src/sim/random.js';
import { CaveatCounts } from '../../runs/caveat-counts.js';
import { type Experiment, interruptions, onTwoInstances, pair, triples } from './experiments.js';
import { type Found, Findings, type Suspicion, levelOf, singleInstanceFirst } from './findings.js';
import { diagnose } from './kinds.js';
import { workBetween } from './late-work.js';
import { conflict, type Profile } from './profile.js';
import type { Runs } from './runs.js';
import type { Study } from './study.js';
import { REPEATS_MAX, repetitionsOf } from './studying.js';

/** Serial runs that an objection must survive, over all orders: if another seed repeats it, and if none does. */
const SAMPLES = { repeated: 12, rare: 48 };
/** By default, BullMQ runs the job of a dead worker again within 90 s, and pg-boss within 17 min. */
const RECOVERIES_MS: readonly number[] = [125_000, 1_200_000];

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

/** Such as a gRPC call or a published message. */
const leavesNoState = ({ protocol, text }: Message): boolean =>
  protocol === 'other' || (protocol === 'redis' && text.startsWith('publish '));

function isRejectedDuringHold({ trial: { sent } }: Experiment, { observation }: Observed): boolean {
  if (observation === undefined || observation.isBlockedInApp === true || sent[0]?.holdAt === undefined) return false;
  const [held, other] = observation.results.map(isConflict);
  return held === false && other === true;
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
  /** For a planned trial, its variants in which the second request got a conflict while the first was held. */
  readonly #rejections = new Map<Experiment, readonly Experiment[]>();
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
    const { profiles } = this.#study;
    const writers = profiles.filter((one) => conflict(one, one));
    const pairs = profiles.flatMap((a, at) => profiles.slice(at + 1).map((b) => [a, b] as const));
    const meeting = pairs.filter(([a, b]) => conflict(a, b));
    if (meeting.length < pairs.length)
      this.#notTried.push(
        `${pairs.length - meeting.length} of ${pairs.length} pairs of different requests, in which neither writes what the other uses`,
      );
    this.#tried.pairs = writers.length + meeting.length;
    const [twice, ...later] = [
      writers.flatMap((one) => pair(one, one)),
      writers.flatMap(interruptions),
      meeting.flatMap(([a, b]) => pair(a, b)),
    ] as const;
    const triplesAfter = (rejections: readonly Experiment[]): readonly Experiment[] =>
      triples(profiles, rejections, this.#options.triples, randomOf(this.#options.seed).fork('triples'));
    this.#total = twice.length + later.flat().length + triplesAfter([]).length;
    await this.#checkSecondInstance();
    await this.#round(twice);
    const edges = await this.#edges(writers);
    this.#total += edges.length;
    for (const round of [edges, ...later]) await this.#round(round);
    const threes = triplesAfter([twice, ...later].flat().flatMap((one) => this.#rejections.get(one) ?? []));
    this.#total += threes.length - triplesAfter([]).length;
    await this.#round(threes);
    for (const profile of profiles.filter((one) => one.hasIdempotencyKey && one.isRepeated)) {
      const experiment = { trial: serialOf([profile.name, profile.name]), profiles: [profile] };
      await this.#confirm({ experiment, observed: await this.#observe(experiment) });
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
        ...new Set(profiles.flatMap(({ result }) => result.messages.filter(leavesNoState).map(({ text }) => text))),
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

  /** A limit breaks only at its edge. So a request is repeated until its status changes, and the last one that succeeds is raced. */
  async #edges(writers: readonly Profile[]): Promise<readonly Experiment[]> {
    const repeatable = writers.filter(({ isCounted }) => isCounted);
    const found = await this.#each(repeatable, async (profile) => {
      const trial = repetitionsOf(profile.name, this.#study.habits);
      const { results = [] } = (await this.#observe({ trial })).observation ?? {};
      return statusOf(results.at(-1)) === statusOf(results[0]) ? 0 : results.length - 1;
    });
    const without = repeatable.filter((_, at) => found[at] === 0).map(({ name }) => name);
    if (without.length > 0) this.#notTried.push(`a limit of ${without.join(', ')}: none shows within ${REPEATS_MAX} repetitions`);
    this.#tried.limits = found.filter((successes = 0) => successes > 1).length;
    return repeatable.flatMap((profile, at) => {
      const successes = found[at] ?? 0;
      return successes > 1 ? pair(profile, profile, Array<string>(successes - 1).fill(profile.name)) : [];
    });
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
      const current = await this.#suspect(suspicion.experiment, suspicion.observed);
      if (current !== undefined && this.findings.isNewError(current, this.#comparer)) await this.#confirm(current);
    }
  }

  async #attempt(experiment: Experiment, planned = experiment): Promise<readonly Suspicion[]> {
    const { trial } = experiment;
    const observed = await this.#observe(experiment);
    this.#caveats.add(observed.run.caveats);
    const counter =
      trial.kind === 'kill' ? 'crashPoints' : trial.kind === 'lose' ? 'lostResponses' : trial.sent.length > 2 ? 'triples' : 'interleavings';
    this.#tried[counter]++;
    if (trial.instances === 2) this.#tried.onTwoInstances++;
    const atOnce = await this.#suspect(experiment, observed);
    const suspicion = atOnce && (await this.#afterRecovery(atOnce));
    if (suspicion !== undefined && levelOf(suspicion) === 'error') return this.#afterLease(suspicion);
    if (isRejectedDuringHold(experiment, observed)) this.#rejections.set(planned, [...(this.#rejections.get(planned) ?? []), experiment]);
    const onTwo = this.#needsSecondInstance(experiment, observed) ? await this.#attempt(onTwoInstances(experiment), planned) : [];
    return suspicion === undefined ? onTwo : [suspicion, ...onTwo.filter((one) => levelOf(one) === 'error')];
  }

  /** A queue or an outbox resumes interrupted work when its lease ends. If the service does so, the trial is judged after that. */
  async #afterRecovery(suspicion: Suspicion): Promise<Suspicion | undefined> {
    const { experiment, observed, objection } = suspicion;
    const { trial } = experiment;
    if ((trial.kind !== 'kill' && trial.kind !== 'lose') || objection === undefined) return suspicion;
    const { state = [] } = observed.observation ?? {};
    const open = objection.expected.flatMap(({ outcomes }) => outcomes.flatMap((one) => this.#comparer.differing(state, one.state)));
    for (const recoveryMs of RECOVERIES_MS) {
      const waiting = { ...experiment, trial: { ...trial, recoveryMs } };
      const later = await this.#observe(waiting);
      const { state: recovered = [] } = later.observation ?? {};
      if (recovered.some((fact) => jobStateOf(fact) === 'active')) continue;
      const hasResumed = workBetween(state, recovered, this.#comparer).some((source) => kindOf(source) !== 'read' && open.includes(source));
      return hasResumed ? this.#suspect(waiting, later) : suspicion;
    }
    return suspicion;
  }

  /** An interrupted request may have left a claim that expires. Its retry is then rejected as "in progress", and a later one succeeds. */
  async #afterLease(suspicion: Suspicion): Promise<readonly Suspicion[]> {
    const { experiment, observed } = suspicion;
    const { trial } = experiment;
    if ((trial.kind !== 'kill' && trial.kind !== 'lose') || observed.observation?.retry?.results.some(isConflict) !== true)
      return [suspicion];
    const patient = { ...experiment, trial: { ...trial, isPatient: true } } as const;
    const later = await this.#suspect(patient, await this.#observe(patient));
    if (later === undefined) return [];
    // Only the patient client shows whether a lock stays.
    return [levelOf(later) === 'error' && suspicion.objection?.problem !== 'retry-blocked' ? suspicion : later];
  }

  /**
   * A second instance sends the same messages, unless the first has kept a request from sending them: by a lock in memory, a shared connection,
   * or a rejection. One request twice at the same moment is always tried on two.
   */
  #needsSecondInstance({ trial, profiles }: Experiment, { observation }: Observed): boolean {
    if (!this.#hasSecondInstance || trial.kind !== 'concurrent' || trial.instances === 2 || trial.sent.length > 2) return false;
    const [first, second] = trial.sent;
    if (first?.holdAt === undefined) return first?.name === second?.name && second?.afterMs === undefined;
    const sent = observation?.results[1]?.messages.filter(({ isStep }) => isStep).map(({ signature }) => signature) ?? [];
    const usual = profiles[1]?.result.messages.find(({ isStep }) => isStep)?.signature;
    return (
      second?.holdAt === undefined &&
      (observation?.isBlockedInApp === true ||
        (usual !== undefined && sent[0] !== usual) ||
        statusOf(observation?.results[1]) !== statusOf(profiles[1]?.result))
    );
  }

  async #baselines(serials: readonly Serial[], samples?: number, from = 0): Promise<readonly Baseline[]> {
    const outcomesOf = async (trial: Serial): Promise<readonly Outcome[]> => {
      const length = samples ?? this.#samples.get(canonical(trial)) ?? 1;
      const runs = await Promise.all(Array.from({ length }, (_, nth) => this.#observe({ trial, nth: from + nth })));
      return runs.flatMap(({ observation }) => observation ?? []);
    };
    return Promise.all(serials.map(async (serial) => ({ serial, outcomes: await outcomesOf(serial) })));
  }

  /** Undefined if the outcome is acceptable. */
  async #suspect(experiment: Experiment, observed: Observed): Promise<Suspicion | undefined> {
    const { trial } = experiment;
    const { observation } = observed;
    if (observation === undefined || observed.run.verdict !== 'pass') return { experiment, observed, objection: undefined };
    const { usual, all } = baselinesOf(trial, this.#study.habits.allowsPrompt);
    let objection: Objection | undefined;
    for (const serials of [...usual.map((_, at) => usual.slice(0, at + 1)), all]) {
      objection = judge(trial, observation, await this.#baselines(serials), this.#comparer);
      if (objection === undefined) return undefined;
    }
    return { experiment, observed, objection };
  }

  /** Repeats the serial orders, to learn what rarely varies. What is still wrong then becomes a finding. */
  async #confirm({ experiment, observed }: Omit<Suspicion, 'objection'>): Promise<void> {
    const current = await this.#suspect(experiment, observed);
    if (current === undefined || !this.findings.isDue(current, this.#comparer)) return;
    const { trial, nth = 0, faults } = experiment;
    const { habits } = this.#study;
    const { usual, all } = baselinesOf(trial, habits.allowsPrompt);
    const sample = async (count: number): Promise<Suspicion | undefined> => {
      for (const key of usual.map(canonical))
        this.#samples.set(key, Math.max(Math.ceil(count / usual.length), this.#samples.get(key) ?? 0));
      this.#comparer = new Comparer(
        withLearned(
          this.#comparer.rules,
          (await this.#baselines(all)).map(({ outcomes }) => outcomes),
        ),
      );
      return this.#suspect(experiment, observed);
    };
    const other = { ...experiment, nth: nth + 1 };
    const repeating = this.#observe(other);
    let [suspicion] = await Promise.all([sample(SAMPLES.repeated), repeating]);
    // A value that is rarer than the samples would hardly come again.
    if (suspicion !== undefined && (await this.#suspect(other, await repeating)) === undefined) suspicion = await sample(SAMPLES.rare);
    if (suspicion === undefined || !this.findings.isDue(suspicion, this.#comparer)) return;
    const plan: Plan = { trial, habits, rules: this.#comparer.rules };
    const run = caseOf(plan, this.#options.seed + nth, faults);
    const baselines = samplesOfCase(trial, habits.allowsPrompt).map(([serial, seeds]) => this.#baselines([serial], seeds, nth));
    const sources = suspicion.objection === undefined ? [] : diagnose(experiment, suspicion.objection, this.#comparer).sources;
    const recorded = await this.#runs.record(run, (await Promise.all(baselines)).flat(), sources);
    await this.#options.onFinding(this.findings.add(suspicion, recorded, this.#comparer));
  }
}
