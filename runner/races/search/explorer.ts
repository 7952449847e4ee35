/**
 * The course of a search: a first turn for each route, the study, and then the rounds of all kinds of trial. Batches follow from the plan,
 * and their results are taken in its order. So the report does not depend on the number of workers.
 */
import { unique } from '../../../src/races/judge/paths.js';
import { planFor } from '../../../src/races/plan.js';
import { isWriter } from '../../../src/races/profile.js';
import { likeliestOfEachRoute } from '../../../src/races/trials/concurrent/likelihood.js';
import { FIRST_RACES, PAIRS, ROUNDS } from '../../../src/races/trials/lookup.js';
import type { PlannedTrial, TrialResult } from '../../../src/races/trials/planned-trial.js';
import { copiesNotTried } from '../../../src/races/worker-instances.js';
import { randomOf } from '../../../src/sim/random.js';
import { Findings, type Found, singleInstanceFirst } from '../findings.js';
import { EVERY_REQUEST } from '../running/app-memory.js';
import { Lane } from '../running/lane.js';
import type { Runs } from '../running/runs.js';
import type { Share } from '../sharing/share.js';
import { type Basics, basicsOf, type Group, type Surveyed, surveyOf } from '../study/basics.js';
import { studyGroups } from '../study/groups.js';
import type { Confirming } from './confirming.js';
import { tryRulesAtRest } from './declared-rules.js';
import { FirstTurn, needsGlance } from './first-turn.js';
import { type Candidate, Samples } from './samples.js';
import { chunksOf, runAll, Scopes } from './scopes.js';
import { type Explored, Tally } from './tally.js';
import { TrialRunner, type TrialSummary } from './trial-runner.js';
import { Visits } from './visits.js';

/** Trials between two checks of the app's memory, and so before their findings are printed. */
const BATCH_SIZE = 16;
/** Beyond so many trials, each such part of a round has a running service of its own, in parallel with the others. */
const LANE_SIZE = 8 * BATCH_SIZE;
/** For the estimate of a study. */
const RUNS_PER_REQUEST = 12;
/** After this part of the budget, warnings no longer wait for the end. */
const LATE = 0.7;
/** The study cannot be interrupted for them, and may take three times as long as all before it. */
const LATE_FOR_STUDY = LATE / 4;
/** To confirm what a glance has shown takes about as long as the glances. */
const LATE_FOR_GLANCE = 0.5;
/** Samples of the later rounds are taken so much sooner than it is late. */
const EARLY_FOR_SAMPLES = 0.4;

export interface ExplorerOptions {
  readonly seed: number;
  /** Names of requests; all if empty. */
  readonly only: readonly string[];
  readonly triples: number;
  readonly workers: number;
  /** Whether every trial starts the service again. */
  readonly isCold: boolean;
  /** The part of the budget that has passed, if there is one. */
  readonly spent?: (() => number) | undefined;
  /** The ids of accepted findings. */
  readonly accepted?: readonly string[];
  /** If other machines play a part of the trials. */
  readonly share?: Share | undefined;
  /** Called with each error as soon as it is certain, and with the warnings at the end. */
  readonly onFinding: (found: Found) => Promise<void>;
}

export interface SearchProgress {
  readonly phase: 'starting the app' | 'studying the requests' | 'first round' | 'racing';
  /** Runs of the study, routes of the first round, or planned trials. The total is an estimate. */
  readonly done: number;
  readonly total: number;
}

interface Plan {
  readonly plannedTrials: readonly PlannedTrial[];
  readonly notes: TrialSummary;
}

/** A round, over the data of all requests. */
interface Stage {
  readonly option?: string | undefined;
  /** Its place in `ROUNDS`, if it has one. */
  readonly round?: number;
  readonly estimate: number;
  plan(): Promise<Plan>;
}

const pairOf = ({ profiles }: PlannedTrial): string => JSON.stringify(unique(profiles.map(({ name }) => name)));

const noNotes = (): TrialSummary => ({ suspicions: [], counts: [], untested: [], excuses: [], leads: [], notTried: [] });

export class Explorer {
  readonly findings = new Findings();
  readonly #lane: Lane;
  readonly #options: ExplorerOptions;
  readonly #scopes: Scopes;
  readonly #first: FirstTurn;
  readonly #tally = new Tally();
  readonly #samples: Samples;
  /** The places in `ROUNDS` of those that have not begun, except the first races. */
  #roundsLeft: readonly number[] = [];
  readonly #leads: PlannedTrial[] = [];
  readonly #unconfirmed = new Set<TrialResult>();
  #requests: number | undefined;
  /** Those of the description, or of `--only`. */
  #named: readonly string[] = [];
  /** One for each group of requests with the same data, once all are studied. */
  #studied: readonly Confirming[] = [];
  #isInFirstTurn = true;
  #done = 0;
  #total = 0;

  constructor(runs: Runs, options: ExplorerOptions) {
    this.#lane = new Lane(runs);
    this.#options = options;
    this.#scopes = new Scopes(this.#lane, this.findings, options.onFinding);
    this.#first = new FirstTurn(this.#lane, this.#scopes, () => this.#confirmAfter(LATE));
    this.#samples = new Samples(this.#lane, this.#scopes, {
      spent: () => options.spent?.() ?? 0,
      accepted: options.accepted ?? [],
      random: randomOf(options.seed),
      triples: Math.min(1, options.triples),
      onTrial: (summary) => {
        for (const tally of [this.#tally, this.#first.tally]) tally.add(summary);
      },
    });
    this.findings.observer = options.share?.observer;
    if (options.isCold) this.#lane.memory.makeCold(EVERY_REQUEST, 'of --cold');
  }

  get progress(): SearchProgress {
    if (this.#studied.length > 0) return { phase: 'racing', done: this.#done, total: this.#total };
    if (this.#requests === undefined) return { phase: 'starting the app', done: 0, total: 0 };
    if (this.#isInFirstTurn && this.#first.isUnderWay) return { phase: 'first round', ...this.#first.progress };
    const { cold, warm } = this.#lane.runs.counts;
    return { phase: 'studying the requests', done: cold + warm, total: RUNS_PER_REQUEST * (this.#requests + 2) };
  }

  /** How many of those that write have been raced against themselves. */
  get routes(): Omit<SearchProgress, 'phase'> {
    return this.#first.progress;
  }

  /** Throws UsageError for a wrong description, and Stopped. The report then has what was done. */
  async explore(): Promise<void> {
    const lane = this.#lane;
    const { only, share } = this.#options;
    const surveyed = await lane.checked(() => surveyOf(lane, only));
    this.#named = only.length > 0 ? unique(only) : surveyed.idle.survey.requests.map(({ name }) => name);
    const { skip } = surveyed.idle.survey.options;
    this.#roundsLeft = ROUNDS.flatMap(({ option = '' }, round) => (round === FIRST_RACES || skip.includes(option) ? [] : round));
    // A result of the survey may have been dropped since, with all warm ones.
    const basics = async (group: Group): Promise<Basics> => basicsOf(lane, await surveyOf(lane, only), group);
    const known = await this.#firstTurn(surveyed, basics);
    this.#isInFirstTurn = false;
    await this.#confirmAfter(LATE_FOR_STUDY);

    const { studies, notTried } = await studyGroups(lane, known, basics);
    this.#studied = studies.map((study) => this.#scopes.open(study));
    const { options, workers } = surveyed.idle.survey;
    const leftOut = [
      ...notTried,
      ...(options.instances === 1 ? ["two instances, because of 'instances: 1'"] : []),
      ...copiesNotTried(options.workerInstances, workers),
      ...(options.skip.length > 0 ? [`${options.skip.join(', ')}, because of 'skip'`] : []),
    ];
    for (const what of leftOut) this.#tally.notTried.add(what);
    const all = [...known.values()].flatMap(({ requests }) => requests);
    const visits = new Visits(lane, this.#scopes, { surveyed, all, studies: this.#studied.map(({ study }) => study) });
    await this.#play(surveyed, await this.#stages(options.skip, visits));

    await this.#scopes.confirmWarnings();
    await share?.finish?.({ lane, scopes: this.#scopes });
    await lane.rest();
  }

  /** By round, and in the first one in the order of the description. */
  ordered(): readonly Found[] {
    const names = this.#studied.flatMap(({ study }) => study.profiles.map(({ name }) => name));
    const placeOf = ({ round, finding }: Found): number => (round <= FIRST_RACES ? names.indexOf(finding.requests[0] ?? '') : names.length);
    return this.findings.all.toSorted((a, b) => placeOf(a) - placeOf(b));
  }

  report(): Explored {
    const first = this.#first;
    const tally = first.scopes.length > 0 || this.#studied.length === 0 ? first.tally : this.#tally;
    const explored = tally.report(this.#lane, this.#studied.length > 0 ? this.#studied : first.scopes);
    const waiting = [...this.#unconfirmed, ...this.#samples.suspicions, ...this.findings.waiting].flatMap(({ planned }) =>
      planned.profiles.map(({ name }) => name),
    );
    const suspects = unique([...first.suspects, ...waiting]);
    const notTried = [
      ...(first.unraced.length === 0 ? [] : [`any race of ${first.unraced.join(', ')}`]),
      ...(suspects.length === 0 ? [] : [`the confirmation of suspicions about ${suspects.join(', ')}`]),
      ...explored.notTried,
    ];
    const requestsLeftOut = this.#named.filter((name) => !explored.participants?.some((one) => one.name === name)).length;
    return { ...explored, ...(requestsLeftOut > 0 && { requestsLeftOut }), notTried };
  }

  /** Sends the requests of each group alone, and races its routes. Groups that only read come last. */
  async #firstTurn(surveyed: Surveyed, basicsOfGroup: (group: Group) => Promise<Basics>): Promise<ReadonlyMap<Group, Basics>> {
    const lane = this.#lane;
    const { groups, idle } = surveyed;
    const wanted = groups.flatMap(({ requests }) => requests);
    this.#requests = wanted.length;
    this.#first.expect(wanted);
    const onlyReads = ({ requests }: Group): number => Number(requests.every(({ isQuery }) => isQuery));
    const queue = groups.toSorted((a, b) => onlyReads(a) - onlyReads(b));
    const hasRules = idle.survey.options.rules.length > 0;
    // The findings of rules come from the first round, and may explain those of races.
    const racesEarly = !hasRules || this.#options.spent !== undefined;
    if (racesEarly && needsGlance(surveyed) && !lane.memory.cold.has(EVERY_REQUEST)) {
      await this.#first.glance(surveyed, basicsOfGroup, () => (this.#options.spent?.() ?? 0) >= LATE_FOR_GLANCE);
      await this.#confirmAfter(LATE_FOR_STUDY);
    }
    const known = new Map<Group, Basics>();
    for (const group of queue) {
      if (onlyReads(group) === 1) await this.#first.raceBatch();
      const basics = await lane.checked(() => basicsOfGroup(group));
      known.set(group, basics);
      queue.push(...basics.further);
      const { habits } = basics;
      if (hasRules)
        await lane.checked(() => tryRulesAtRest(({ trial, isCold }) => lane.play({ plan: planFor(trial, habits), nth: 0, isCold })));
      if (racesEarly) await this.#first.add(basics, queue.length > 1);
    }
    await this.#first.raceBatch();
    return known;
  }

  /** Confirms all that waits, once this part of the budget has passed. Samples come a while before that. */
  async #confirmAfter(part: number): Promise<void> {
    const { spent = () => 0, share } = this.#options;
    const now = spent();
    if (now >= part) {
      await this.#first.confirmSuspects();
      await this.#samples.confirm();
      await this.#scopes.confirmWarnings();
    }
    // Every machine of a shared search would take the same ones.
    if (now < part * EARLY_FOR_SAMPLES || this.#samples.hasBegun || share !== undefined) return;
    const candidates = this.#candidates();
    if (candidates.length === 0) return;
    await this.#samples.take(candidates, this.#roundsLeft);
    await this.#confirmAfter(part);
  }

  #candidates(): readonly Candidate[] {
    if (this.#studied.length === 0) return this.#first.candidates;
    return this.#studied.flatMap((scope) =>
      likeliestOfEachRoute(scope.study.profiles.filter(isWriter)).map(({ name, result }) => ({ name, result, scope: async () => scope })),
    );
  }

  /** @param observes false for an estimate, which plays nothing */
  async #plan(round: (typeof ROUNDS)[number], observes: boolean): Promise<Plan> {
    const notes = noNotes();
    const { triples, seed } = this.#options;
    const triplesUpTo = (groups: number): number => Math.ceil((triples * groups) / this.#studied.length);
    // The app starts before the data of a request is loaded.
    const scopes = round.option === 'start' ? this.#studied.slice(0, 1) : this.#studied;
    const plannedTrials: PlannedTrial[] = [];
    const leftOut = new Map<string, readonly string[]>();
    for (const [at, scope] of scopes.entries()) {
      const runner = new TrialRunner(this.#lane, scope.knowledge);
      const own = await round.plan({
        ...scope.study,
        leads: this.#leads.filter((lead) => this.#scopes.of(lead) === scope),
        triples: triplesUpTo(at + 1) - triplesUpTo(at),
        random: randomOf(seed),
        observe: async (trial) => (observes ? (await runner.play({ trial })).observation : undefined),
        count: (name, added) => void notes.counts.push(...Array<string>(added).fill(name)),
        notTried: (what, names = []) => void leftOut.set(what, [...(leftOut.get(what) ?? []), ...names]),
      });
      for (const planned of own) plannedTrials.push(planned);
    }
    for (const [what, names] of leftOut) notes.notTried.push(names.length === 0 ? what : what.replace('%s', () => names.join(', ')));
    return { plannedTrials, notes };
  }

  async #stages(skip: readonly string[], visits: Visits): Promise<readonly Stage[]> {
    const stageOf = async (round: (typeof ROUNDS)[number], place: number): Promise<Stage> => ({
      option: round.option,
      round: place,
      estimate: Math.ceil((await this.#plan(round, false)).plannedTrials.length * (this.#options.share?.fraction ?? 1)),
      plan: () => this.#lane.checked(() => this.#plan(round, true)),
    });
    const visitOf = (host: Confirming): Stage => ({
      estimate: 0,
      plan: async () => {
        const { pairs, plannedTrials } = await visits.plan(host.study);
        const notTried = host === this.#studied.at(-1) ? [...visits.notTried] : [];
        return { plannedTrials, notes: { ...noNotes(), counts: Array<string>(pairs).fill('pairs'), notTried } };
      },
    });
    const rounds = ROUNDS.map((round) => (skip.includes(round.option ?? '') ? { ...round, option: undefined, plan: () => [] } : round));
    const stages = await Promise.all(rounds.map(stageOf));
    return this.#studied.length === 1 ? stages : stages.toSpliced(PAIRS + 1, 0, ...this.#studied.map(visitOf));
  }

  async #play({ idle: { survey } }: Surveyed, stages: readonly Stage[]): Promise<void> {
    const study = { survey, profiles: this.#studied.flatMap((scope) => scope.study.profiles) };
    const state = { lane: this.#lane, scopes: this.#scopes, study, onPassed: (summary: TrialSummary) => this.#count(summary) };
    this.#total = stages.reduce((sum, { estimate }) => sum + estimate, 0);
    for (const [nth, stage] of stages.entries()) {
      await this.#confirmAfter(LATE);
      this.#roundsLeft = this.#roundsLeft.filter((round) => round !== stage.round);
      const { plannedTrials, notes } = await stage.plan();
      this.#tally.add(notes);
      const doneBefore = this.#done;
      const own = (await this.#options.share?.select({ ...state, nth, plannedTrials })) ?? plannedTrials;
      this.#total += this.#done - doneBefore + own.length - stage.estimate;
      this.findings.round = nth;
      await this.#round(own);
      if (stage.round !== undefined) this.#samples.end(stage.round);
      if (nth === FIRST_RACES) this.#first.end();
      if (stage.option !== undefined) this.#tally.count(stage.option, 0);
    }
  }

  #count(summary: TrialSummary, isCounted = false): void {
    this.#done++;
    if (!isCounted) this.#tally.add(summary);
  }

  async #round(plannedTrials: readonly PlannedTrial[]): Promise<void> {
    const lastOfPair = new Map(plannedTrials.map((planned) => [pairOf(planned), planned]));
    const waiting = new Map<string, readonly TrialResult[]>();
    const sampled = plannedTrials.map((planned) => this.#samples.summaryOf(planned));
    const results = this.#results(plannedTrials.filter((_, at) => sampled[at] === undefined));
    for (const [at, planned] of plannedTrials.entries()) {
      const summary = sampled[at] ?? ((await results.next()).value as TrialSummary);
      const isSampled = this.#samples.has(planned);
      const confirming = this.#scopes.of(planned);
      this.#options.share?.onResult?.(planned, summary);
      this.#count(summary, isSampled || this.#options.share?.isBorrowed?.(planned));
      if (this.findings.round <= FIRST_RACES && !isSampled) this.#first.note(planned, summary);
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
      await this.#confirmAfter(LATE);
    }
  }

  /** In the order of the trials. */
  async *#results(plannedTrials: readonly PlannedTrial[]): AsyncGenerator<TrialSummary> {
    const [own = [], ...parts] = chunksOf(plannedTrials, LANE_SIZE);
    const knowledge = this.#scopes.knowledge();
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
    for (const batch of chunksOf(own, BATCH_SIZE)) yield* await runAll(this.#lane, this.#scopes.knowledge(), batch);
    while (running.length + parts.length > 0) {
      await this.#lane.rest();
      fillUpTo(this.#options.workers);
      const { lane, results } = await (running.shift() as (typeof running)[number]);
      this.#lane.learnFrom(lane);
      yield* results;
    }
  }
}
