/**
 * The course of a search: a first look at the likeliest races, the study, and then the rounds of all kinds of trial. Batches follow from the plan,
 * and their results are taken in its order. So the report does not depend on the number of workers.
 */
import { conflict, joined } from '../../../../src/races/access.js';
import { unique } from '../../../../src/races/judge/paths.js';
import { isRejected } from '../../../../src/races/judge/statuses.js';
import { planFor } from '../../../../src/races/plan.js';
import type { Profile } from '../../../../src/races/profile.js';
import { isMultiplexed } from '../../../../src/races/stores/lookup.js';
import { likeliestOfEachRoute } from '../../../../src/races/trials/concurrent/likelihood.js';
import { interleavings } from '../../../../src/races/trials/concurrent/pairs.js';
import { FIRST_RACES, ROUNDS } from '../../../../src/races/trials/lookup.js';
import { levelOf, type PlannedTrial, type Planning, type TrialResult } from '../../../../src/races/trials/planned-trial.js';
import type { Round } from '../../../../src/races/trials/trial-kind.js';
import { copiesNotTried } from '../../../../src/races/worker-instances.js';
import { randomOf } from '../../../../src/sim/random.js';
import { Findings, type Found, singleInstanceFirst } from '../findings.js';
import { EVERY_REQUEST } from '../running/app-memory.js';
import { Lane } from '../running/lane.js';
import type { Runs } from '../running/runs.js';
import type { Share } from '../sharing/share.js';
import { type Basics, basicsOf } from '../study/basics.js';
import { hasEffects, study, type Study } from '../study/study.js';
import type { Alone } from '../study/studying.js';
import { Confirming } from './confirming.js';
import { tryRulesAtRest } from './declared-rules.js';
import { type Explored, Tally } from './tally.js';
import { type Knowledge, TrialRunner, type TrialSummary } from './trial-runner.js';

/** The requests that are raced before the others are studied, the trials of each, and the GETs that show their state. */
const PREVIEW = { requests: 3, trials: 6, reads: 2 };
/** Trials between two checks of the app's memory, and so before their findings are printed. */
const BATCH_SIZE = 16;
/** Beyond so many trials, each such part of a round has a running service of its own, in parallel with the others. */
const LANE_SIZE = 8 * BATCH_SIZE;
/** For the estimate of a study. */
const RUNS_PER_REQUEST = 12;

export interface ExplorerOptions {
  readonly seed: number;
  /** Names of requests; all if empty. */
  readonly only: readonly string[];
  readonly triples: number;
  readonly workers: number;
  /** Whether every trial starts the service again. */
  readonly isCold: boolean;
  /** If other machines play a part of the trials. */
  readonly share?: Share | undefined;
  /** Called with each error as soon as it is certain, and with the warnings at the end. */
  readonly onFinding: (found: Found) => Promise<void>;
}

export interface SearchProgress {
  readonly phase: 'starting the app' | 'studying the requests' | 'racing';
  /** Runs of the study, or planned trials. The total is an estimate. */
  readonly done: number;
  readonly total: number;
}

export function chunksOf<T>(items: readonly T[], size: number): readonly (readonly T[])[] {
  return Array.from({ length: Math.ceil(items.length / size) }, (_, nth) => items.slice(nth * size, (nth + 1) * size));
}

const pairOf = ({ profiles }: PlannedTrial): string => JSON.stringify(unique(profiles.map(({ name }) => name)));

/** Every run sends these GETs, so a first look takes few: those that fill caches, and the first that read what the request writes. */
function readsFor({ result }: Alone, gets: readonly Alone[]): readonly string[] {
  const shows = (get: Alone): boolean => conflict(joined(result.messages), joined(get.result.messages));
  const closest = gets.toSorted((a, b) => Number(shows(b)) - Number(shows(a))).slice(0, PREVIEW.reads);
  return gets.filter((get) => hasEffects(get) || closest.includes(get)).map(({ request }) => request.name);
}

export function runAll(lane: Lane, knowledge: Knowledge, batch: readonly PlannedTrial[]): Promise<readonly TrialSummary[]> {
  const runner = new TrialRunner(lane, knowledge);
  return lane.checked(() => Promise.all(batch.map((planned) => runner.run(planned))));
}

export class Explorer {
  readonly findings = new Findings();
  readonly #lane: Lane;
  readonly #options: ExplorerOptions;
  readonly #tally = new Tally();
  readonly #leads: PlannedTrial[] = [];
  readonly #ofPreview = new Tally();
  readonly #unconfirmed = new Set<TrialResult>();
  #previewed: Study | undefined;
  #requests: number | undefined;
  #study: Study | undefined;
  #confirming: Confirming | undefined;
  #done = 0;
  #total = 0;

  constructor(runs: Runs, options: ExplorerOptions) {
    this.#lane = new Lane(runs);
    this.#options = options;
    this.findings.observer = options.share?.observer;
    if (options.isCold) this.#lane.memory.makeCold(EVERY_REQUEST, 'of --cold');
  }

  get progress(): SearchProgress {
    if (this.#study !== undefined) return { phase: 'racing', done: this.#done, total: this.#total };
    if (this.#requests === undefined) return { phase: 'starting the app', done: 0, total: 0 };
    const { cold, warm } = this.#lane.runs.counts;
    return { phase: 'studying the requests', done: cold + warm, total: RUNS_PER_REQUEST * (this.#requests + 2) };
  }

  /** Throws UsageError for a wrong description, and Stopped. The report then has what was done. */
  async explore(): Promise<void> {
    const lane = this.#lane;
    const basics = (): Promise<Basics> => basicsOf(lane, this.#options.only, (requests) => void (this.#requests = requests));
    const first = await lane.checked(basics);
    // Serial runs must meet a rule before a race does, or the race would be blamed.
    if (first.idle.survey.options.rules.length === 0) await this.#preview(first);
    else await lane.checked(() => tryRulesAtRest(({ trial, isCold }) => lane.play({ plan: planFor(trial, first.habits), nth: 0, isCold })));

    const whole = await lane.checked(async () => study(lane, await basics()));
    const confirming = new Confirming(lane, whole, this.findings, this.#options.onFinding);
    this.#study = whole;
    this.#confirming = confirming;
    if (whole.instances === 1) this.#tally.notTried.add("two instances, because of 'instances: 1'");
    for (const copies of copiesNotTried(whole.survey.options.workerInstances, whole.survey.workers)) this.#tally.notTried.add(copies);
    await this.#rounds(whole, confirming);

    for (let warnings = this.findings.warnings(); warnings.length > 0; warnings = this.findings.warnings()) {
      for (const warning of warnings) await confirming.confirm(warning);
    }
    await this.#options.share?.finish?.({ lane, study: whole, knowledge: confirming.knowledge });
    await lane.rest();
  }

  /** By round, and in the first one in the order of the description. */
  ordered(): readonly Found[] {
    const names = this.#study?.profiles.map(({ name }) => name) ?? [];
    const placeOf = ({ round, finding }: Found): number => (round <= FIRST_RACES ? names.indexOf(finding.requests[0] ?? '') : names.length);
    return this.findings.all.toSorted((a, b) => placeOf(a) - placeOf(b));
  }

  report(): Explored {
    const tally = this.#study === undefined ? this.#ofPreview : this.#tally;
    const explored = tally.report(this.#lane, this.#study ?? this.#previewed, this.#confirming?.knowledge.comparer.rules);
    const suspects = unique(
      [...this.#unconfirmed, ...this.findings.waiting].flatMap(({ planned }) => planned.profiles.map(({ name }) => name)),
    );
    const unconfirmed = suspects.length === 0 ? [] : [`the confirmation of suspicions about ${suspects.join(', ')}`];
    return { ...explored, notTried: [...explored.notTried, ...unconfirmed] };
  }

  /** Ends at the first finding. The rounds repeat these trials. */
  async #preview(basics: Basics): Promise<void> {
    const lane = this.#lane;
    const isGet = ({ request }: Alone): boolean => basics.habits.reads.includes(request.name);
    const writers = basics.requests.filter((one) => !isGet(one)).map((one) => ({ ...one, route: one.request.route }));
    if (writers.length <= PREVIEW.requests) return;
    const gets = basics.requests.filter(isGet);

    for (const likely of likeliestOfEachRoute(writers).filter(hasEffects).slice(0, PREVIEW.requests)) {
      const habits = { ...basics.habits, reads: readsFor(likely, gets) };
      const known = await lane.checked(() => study(lane, { ...basics, habits }, [likely, ...gets.filter(hasEffects)]));
      const confirming = new Confirming(lane, known, this.findings, this.#options.onFinding);
      this.#previewed = known;
      this.#ofPreview.count('pairs', 1);
      const suspicion = await this.#firstError(known.profiles[0] as Profile, confirming.knowledge);
      const needsRecords = suspicion?.observation?.results.some(isRejected) === true;
      if (suspicion?.planned.trial.instances === 1 && !needsRecords) await confirming.consider(suspicion);
      if (this.findings.all.length > 0) return;
    }
  }

  async #firstError(profile: Profile, known: Knowledge): Promise<TrialResult | undefined> {
    // A second instance costs a start. It is worth that if a hold also stops the other request, on a connection that both use.
    const knowledge: Knowledge = profile.touches.some(isMultiplexed) ? known : { ...known, instances: 1 };
    for (const planned of interleavings(profile, profile).slice(0, PREVIEW.trials)) {
      const summary = await new TrialRunner(this.#lane, knowledge).run(planned);
      this.#ofPreview.add(summary);
      const error = summary.suspicions.find((one) => levelOf(one) === 'error');
      if (error !== undefined) return error;
    }
    return undefined;
  }

  async #rounds(whole: Study, confirming: Confirming): Promise<void> {
    const { skip } = whole.survey.options;
    if (skip.length > 0) this.#tally.notTried.add(`${skip.join(', ')}, because of 'skip'`);
    const rounds = ROUNDS.map((round) => (skip.includes(round.option ?? '') ? { ...round, option: undefined, plan: () => [] } : round));
    const plan = async (
      round: Round,
      observe: Planning['observe'],
    ): Promise<{ plannedTrials: readonly PlannedTrial[]; notes: TrialSummary }> => {
      const notes: TrialSummary = { suspicions: [], counts: [], untested: [], excuses: [], leads: [], notTried: [] };
      const plannedTrials = await round.plan({
        ...whole,
        leads: this.#leads,
        triples: this.#options.triples,
        random: randomOf(this.#options.seed),
        observe,
        count: (name, added) => void notes.counts.push(...Array<string>(added).fill(name)),
        notTried: (what) => void notes.notTried.push(what),
      });
      return { plannedTrials, notes };
    };
    const { share } = this.#options;
    const sizes = await Promise.all(
      rounds.map(async (round) => (await plan(round, () => Promise.resolve(undefined))).plannedTrials.length),
    );
    const estimates = sizes.map((size) => Math.ceil(size * (share?.fraction ?? 1)));
    this.#total = estimates.reduce((sum, count) => sum + count, 0);

    for (const [at, round] of rounds.entries()) {
      const runner = new TrialRunner(this.#lane, confirming.knowledge);
      const { plannedTrials, notes } = await this.#lane.checked(() =>
        plan(round, async (trial) => (await runner.play({ trial })).observation),
      );
      this.#tally.add(notes);
      const doneBefore = this.#done;
      const state = { lane: this.#lane, study: whole, knowledge: confirming.knowledge };
      const own = (await share?.select({ ...state, nth: at, plannedTrials, onPassed: (summary) => this.#count(summary) })) ?? plannedTrials;
      this.#total += this.#done - doneBefore + own.length - (estimates[at] ?? 0);
      this.findings.round = at;
      await this.#round(own, confirming);
      if (round.option !== undefined) this.#tally.count(round.option, 0);
    }
  }

  #count(summary: TrialSummary, isBorrowed = false): void {
    this.#done++;
    if (!isBorrowed) this.#tally.add(summary);
  }

  async #round(plannedTrials: readonly PlannedTrial[], confirming: Confirming): Promise<void> {
    const lastOfPair = new Map(plannedTrials.map((planned) => [pairOf(planned), planned]));
    const waiting = new Map<string, readonly TrialResult[]>();
    let at = 0;
    for await (const summary of this.#results(plannedTrials, confirming)) {
      const planned = plannedTrials[at++] as PlannedTrial;
      this.#options.share?.onResult?.(planned, summary);
      this.#count(summary, this.#options.share?.isBorrowed?.(planned));
      this.#leads.push(...summary.leads);
      if (summary.suspicions.length === 0 && this.#options.share?.isSuspected?.(planned) === true) await confirming.considerCold(planned);

      // A suspicion on two instances waits for the rest of its pair, which may show the same on one.
      const pair = pairOf(planned);
      const suspicions = [...(waiting.get(pair) ?? []), ...summary.suspicions];
      const waits = lastOfPair.get(pair) !== planned && suspicions.some((one) => one.planned.trial.instances === 2);
      waiting.set(pair, waits ? suspicions : []);
      for (const suspicion of suspicions) this.#unconfirmed.add(suspicion);
      if (waits) continue;
      for (const suspicion of singleInstanceFirst(suspicions, confirming.knowledge.comparer)) {
        await confirming.consider(suspicion);
        this.#unconfirmed.delete(suspicion);
      }
    }
  }

  /** In the order of the trials. */
  async *#results(plannedTrials: readonly PlannedTrial[], confirming: Confirming): AsyncGenerator<TrialSummary> {
    const [own = [], ...parts] = chunksOf(plannedTrials, LANE_SIZE);
    const { knowledge } = confirming;
    const atStart = new Lane(this.#lane.runs).learnFrom(this.#lane);
    const running: Promise<{ lane: Lane; results: readonly TrialSummary[] }>[] = [];
    const inOwnLane = async (part: readonly PlannedTrial[]): (typeof running)[number] => {
      const lane = new Lane(atStart.runs).learnFrom(atStart);
      const results: TrialSummary[] = [];
      for (const batch of chunksOf(part, BATCH_SIZE)) results.push(...(await runAll(lane, knowledge, batch)));
      await lane.rest();
      return { lane, results };
    };
    const fillUpTo = (count: number): void => {
      running.push(...parts.splice(0, count - running.length).map(inOwnLane));
      // Each is awaited in its turn, unless an earlier one has thrown.
      for (const one of running) one.catch(() => undefined);
    };

    fillUpTo(this.#options.workers - 1);
    for (const batch of chunksOf(own, BATCH_SIZE)) yield* await runAll(this.#lane, confirming.knowledge, batch);
    while (running.length + parts.length > 0) {
      await this.#lane.rest();
      fillUpTo(this.#options.workers);
      const { lane, results } = await (running.shift() as (typeof running)[number]);
      this.#lane.learnFrom(lane);
      yield* results;
    }
  }
}
