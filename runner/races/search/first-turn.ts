/**
 * Each route meets itself in a few trials, after a short study of that route alone. Such a study learns no records of attempts, so only errors
 * without a rejection are confirmed at once. The rounds judge these trials again, and take their runs from the lane.
 * Where even that study is slow, all routes first get a glance in one running service, and only those that look wrong are studied.
 */
import { UsageError } from '../../../src/core/usage-error.js';
import { conflict, joined } from '../../../src/races/access.js';
import { isRejected } from '../../../src/races/judge/statuses.js';
import type { RequestFacts } from '../../../src/races/observation.js';
import type { Profile } from '../../../src/races/profile.js';
import { isMultiplexed } from '../../../src/races/stores/lookup.js';
import { likeliestOfEachRoute } from '../../../src/races/trials/concurrent/likelihood.js';
import { interleavings } from '../../../src/races/trials/concurrent/pairs.js';
import { levelOf, type PlannedTrial, type TrialResult } from '../../../src/races/trials/planned-trial.js';
import { keyOf } from '../findings.js';
import { Lane } from '../running/lane.js';
import { type Basics, basicsOf, type Group, type Surveyed } from '../study/basics.js';
import { hasEffects, study, type Study } from '../study/study.js';
import type { Alone } from '../study/studying.js';
import type { Confirming } from './confirming.js';
import type { Candidate } from './samples.js';
import type { Scopes } from './scopes.js';
import { Tally } from './tally.js';
import { type Knowledge, TrialRunner, type TrialSummary } from './trial-runner.js';

/** With no more writing requests, the whole study is as quick. */
const FEW_REQUESTS = 3;
const TRIALS_MAX = 6;
/** The GETs that show the state of a route. */
const READS_MAX = 2;
/** Cold runs end the running service, so the studies of several routes share its next start. The first batches are smaller. */
const BATCH_SIZE_MAX = 8;
/** What a glance has shown waits for so many routes at most, since its study ends the running service. */
const GLANCES_MAX = 16;

/** What the study of one route needs. */
interface Route {
  readonly basics: Basics;
  /** Its own request, and the GETs that fill caches. */
  readonly requests: readonly Alone[];
  /** After a glance: learns what that has left out. */
  readonly inFull?: () => Promise<Basics>;
}

interface Raced {
  readonly summaries: ReadonlyMap<string, TrialSummary>;
  readonly suspicions: readonly TrialResult[];
}

/** Every run sends these GETs, so a first look takes few: those that fill caches, and the first that read what the request writes. */
function readsFor({ result }: Alone, gets: readonly Alone[]): readonly string[] {
  const shows = (get: Alone): boolean => conflict(joined(result.messages), joined(get.result.messages));
  const closest = gets.toSorted((a, b) => Number(shows(b)) - Number(shows(a))).slice(0, READS_MAX);
  return gets.filter((get) => hasEffects(get) || closest.includes(get)).map(({ request }) => request.name);
}

const othersThanReads = ({ requests, habits }: Basics): readonly Alone[] =>
  requests.filter((one) => !habits.reads.includes(one.request.name));

function routesIn(basics: Basics): readonly Route[] {
  const writers = othersThanReads(basics);
  const gets = basics.requests.filter((one) => !writers.includes(one));
  const acting = writers.filter((one) => hasEffects(one) || !one.request.isQuery);
  return likeliestOfEachRoute(acting.map((one) => ({ ...one, route: one.request.route }))).map((likely) => ({
    basics: { ...basics, habits: { ...basics.habits, reads: readsFor(likely, gets) } },
    requests: [likely, ...gets.filter(hasEffects)],
  }));
}

const isError = (suspicion: TrialResult): boolean => levelOf(suspicion) === 'error';

const needsNoRecords = (error: TrialResult | undefined): error is TrialResult =>
  error?.planned.trial.instances === 1 && error.observation?.results.some(isRejected) !== true;

/** A second instance costs a start. It is worth that if a hold also stops the other request, on a connection that both use. */
const knowledgeForTurn = ({ study: { profiles }, knowledge }: Confirming): Knowledge =>
  profiles[0]?.touches.some(isMultiplexed) === true ? knowledge : { ...knowledge, instances: 1 };

/** A request may fail only for lack of what a glance leaves out. If not, the study reports it. */
const unlessRefused = <T>(work: Promise<T>): Promise<T | undefined> =>
  work.catch((error: unknown) => {
    if (error instanceof UsageError) return undefined;
    throw error;
  });

const routeOf = ({ requests }: Route): string => requests[0]?.request.route ?? '';

/** A study is slow if it is repeated for the data of each request, or if the app polls while it is watched. */
export function needsGlance({ groups, habits }: Surveyed): boolean {
  const writers = groups.flatMap(({ requests }) => requests).filter(({ isQuery }) => !isQuery);
  return writers.length > FEW_REQUESTS && (habits.background.length > 0 || groups.some(({ data }) => data !== undefined));
}

export class FirstTurn {
  /** Of its trials, and of the other trials until the first round of races has ended. */
  readonly tally = new Tally();
  readonly scopes: Confirming[] = [];
  readonly #lane: Lane;
  readonly #scopes: Scopes;
  readonly #afterRoute: () => Promise<void>;
  readonly #counted = new Set<string>();
  readonly #racedRoutes = new Set<string>();
  readonly #glancedRoutes = new Set<string>();
  /** By the name of the request. */
  readonly #known = new Map<string, Alone>();
  readonly #waiting: Route[] = [];
  /** All that it has come to know, by their names. */
  readonly #routes = new Map<string, Route>();
  /** Those with a suspicion that it could not confirm. */
  #suspected: Route[] = [];
  /** The requests that may write, and have not failed alone. */
  #expected: readonly RequestFacts[] = [];
  #hasGroups = false;
  #isGlancing = false;

  constructor(lane: Lane, scopes: Scopes, afterRoute: () => Promise<void>) {
    this.#lane = lane;
    this.#scopes = scopes;
    this.#afterRoute = afterRoute;
  }

  get suspects(): readonly string[] {
    return this.#suspected.flatMap(({ requests }) => requests[0]?.request.name ?? []);
  }

  get candidates(): readonly Candidate[] {
    return [...this.#routes.values()].map((route) => {
      const { request, result } = route.requests[0] as Alone;
      return { name: request.name, result, scope: () => this.#studiedAlone(route) };
    });
  }

  /** The requests whose route has not met itself. */
  get unraced(): readonly string[] {
    return this.#expected.filter(({ route }) => !this.#racedRoutes.has(route)).map(({ name }) => name);
  }

  get isUnderWay(): boolean {
    const isDoneByGlances = !this.#isGlancing && this.#glancedRoutes.size > 0 && this.unraced.length === 0;
    return this.scopes.length > 0 && !isDoneByGlances;
  }

  /** In routes. */
  get progress(): { readonly done: number; readonly total: number } {
    const routes = new Set([...this.#racedRoutes, ...this.#expected.map(({ route }) => route)]);
    return { done: this.#racedRoutes.size, total: routes.size };
  }

  expect(requests: readonly RequestFacts[]): void {
    this.#expected = requests.filter(({ isQuery }) => !isQuery);
  }

  /**
   * Races each route before anything is studied. That has a lane of its own, since late work of one request may fall into the runs of the next.
   * @param isLate whether the budget lets no suspicion wait
   */
  async glance(surveyed: Surveyed, basicsOfGroup: (group: Group) => Promise<Basics>, isLate: () => boolean): Promise<void> {
    this.#hasGroups = surveyed.groups.length > 1;
    this.#isGlancing = true;
    await this.#lane.rest();
    const lane = new Lane(this.#lane.runs).learnFrom(this.#lane);
    const wrong: Route[] = [];
    let hasPausedLate = false;
    const studyWrong = async (): Promise<void> => {
      await lane.rest();
      while (wrong.length > 0) await this.#confirmErrors(wrong.splice(0, isLate() ? 1 : FEW_REQUESTS));
      await this.#afterRoute();
    };
    for (const group of surveyed.groups.filter(({ requests }) => requests.some(({ isQuery }) => !isQuery))) {
      const basics = await unlessRefused(lane.checked(() => basicsOf(lane, { ...surveyed, isGlance: true }, group)));
      if (basics === undefined) continue;
      this.#learn(basics);
      for (const glanced of routesIn(basics)) {
        const names = [...glanced.requests.map(({ request }) => request.name), ...glanced.basics.habits.reads];
        const route = {
          ...glanced,
          inFull: () => basicsOfGroup({ ...group, requests: group.requests.filter(({ name }) => names.includes(name)) }),
        };
        const known = await unlessRefused(lane.checked(() => study(lane, route.basics, route.requests)));
        if (known === undefined) continue;
        this.#routes.set(routeOf(route), route);
        if (needsNoRecords(await this.#takeTurn(lane, route, this.#open(known)))) wrong.push(route);
        this.#glancedRoutes.add(routeOf(route));
        // The last few glances take less than a confirmation, which could use up the budget.
        const { done, total } = this.progress;
        const isDue = total - done > FEW_REQUESTS && (isLate() || done % GLANCES_MAX === 0);
        // The first late pause is also for the other kinds of trial.
        if (!isDue || (wrong.length === 0 && (hasPausedLate || !isLate()))) continue;
        hasPausedLate = isLate();
        await studyWrong();
        await this.#lane.rest();
      }
    }
    await studyWrong();
    this.#isGlancing = false;
  }

  /** Takes the routes of one group of requests, and races them once they fill a batch. */
  async add(basics: Basics, hasGroups: boolean): Promise<void> {
    this.#hasGroups = hasGroups;
    this.#learn(basics);
    if (hasGroups || othersThanReads(basics).length > FEW_REQUESTS)
      this.#waiting.push(...routesIn(basics).filter((route) => !this.#glancedRoutes.has(routeOf(route))));
    for (const route of this.#waiting) this.#routes.set(routeOf(route), route);
    while (this.#waiting.length >= this.#batchSize) await this.raceBatch();
    if (this.#glancedRoutes.size > 0) await this.#afterRoute();
  }

  async raceBatch(): Promise<void> {
    const routes = this.#waiting.splice(0, this.#batchSize);
    if (routes.length === 0) return;
    const studies = await this.#studiesOf(routes);
    for (const [at, route] of routes.entries()) {
      const scope = this.#open(studies[at] as Study);
      const error = await this.#takeTurn(this.#lane, route, scope);
      if (needsNoRecords(error)) {
        await scope.consider(error);
        this.#suspected.pop();
      }
      await this.#afterRoute();
    }
  }

  /** For a budget that may end before the rounds come to these routes. */
  async confirmSuspects(): Promise<void> {
    for (const suspect of [...this.#suspected]) {
      const scope = await this.#studiedAlone(suspect);
      if (scope !== undefined)
        for (const suspicion of (await this.#race(this.#lane, scope, scope.knowledge)).suspicions) await scope.consider(suspicion);
      await this.#scopes.confirmWarnings();
      this.#suspected.shift();
    }
  }

  /** Takes a trial of the rounds up to the first one of races. */
  note(planned: PlannedTrial, summary: TrialSummary): void {
    if (planned.trial.kind === 'concurrent') this.#count(keyOf(planned), summary, planned.profiles[0] as Profile);
    else this.tally.add(summary);
  }

  /** Call it when the rounds have repeated all its trials. */
  end(): void {
    this.#expected = [];
    this.#suspected.length = 0;
    this.scopes.length = 0;
  }

  get #batchSize(): number {
    return Math.min(BATCH_SIZE_MAX, this.scopes.length + 1);
  }

  #learn({ requests, failing, notTried }: Basics): void {
    for (const one of requests) this.#known.set(one.request.name, one);
    this.#expected = this.#expected.filter(({ name }) => !failing.includes(name));
    for (const what of notTried) this.tally.notTried.add(what);
  }

  #studiesOf(routes: readonly Route[]): Promise<readonly Study[]> {
    const lane = this.#lane;
    return lane.checked(() => Promise.all(routes.map(({ basics, requests }) => study(lane, basics, requests))));
  }

  /** With the study that `--only` would make. Undefined if its request then fails. */
  async #studiedAlone(route: Route): Promise<Confirming | undefined> {
    const lane = this.#lane;
    const [full] = await this.#inFull(route);
    if (full === undefined) return undefined;
    const basics = { ...full.basics, requests: full.requests, elsewhere: [...this.#known.values()], isPartial: true };
    return this.#open(await lane.checked(() => study(lane, basics)));
  }

  /** Empty if its request then fails. */
  async #inFull(route: Route): Promise<readonly Route[]> {
    if (route.inFull === undefined) return [route];
    return routesIn(await this.#lane.checked(route.inFull)).filter((one) => routeOf(one) === routeOf(route));
  }

  /** Studies the routes in which a glance has seen an error, and races them again. */
  async #confirmErrors(glanced: readonly Route[]): Promise<void> {
    const routes: Route[] = [];
    for (const suspect of glanced) routes.push(...(await this.#inFull(suspect)));
    const studies = await this.#studiesOf(routes);
    for (const [at, route] of routes.entries()) {
      const scope = this.#open(studies[at] as Study);
      const error = (await this.#race(this.#lane, scope, knowledgeForTurn(scope))).suspicions.find(isError);
      if (!needsNoRecords(error)) continue;
      await scope.consider(error);
      this.#suspected = this.#suspected.filter((suspect) => suspect.requests[0]?.request.name !== route.requests[0]?.request.name);
    }
  }

  /** Races the route and counts its trials. Returns its first error. */
  async #takeTurn(lane: Lane, route: Route, scope: Confirming): Promise<TrialResult | undefined> {
    const { summaries, suspicions } = await this.#race(lane, scope, knowledgeForTurn(scope));
    this.scopes.push(scope);
    this.tally.count('pairs', 1);
    this.#racedRoutes.add(routeOf(route));
    for (const [key, summary] of summaries) this.#count(key, summary, scope.study.profiles[0] as Profile);
    if (suspicions.length > 0) this.#suspected.push(route);
    return suspicions.find(isError);
  }

  #open(known: Study): Confirming {
    // A request of a later group may act on any data.
    return this.#scopes.open(this.#hasGroups ? { ...known, actedOn: [...known.actedOn, ...known.survey.collections] } : known);
  }

  #count(key: string, summary: TrialSummary, { route }: Profile): void {
    this.#racedRoutes.add(route);
    if (!this.#counted.has(key)) this.tally.add(summary);
    this.#counted.add(key);
  }

  /** Ends at the first error. */
  #race(lane: Lane, { study: { profiles } }: Confirming, knowledge: Knowledge): Promise<Raced> {
    const profile = profiles[0] as Profile;
    const runner = new TrialRunner(lane, { ...knowledge, keepsRuns: true });
    return lane.checked(async () => {
      const summaries = new Map<string, TrialSummary>();
      const suspicions: TrialResult[] = [];
      for (const planned of interleavings(profile, profile).slice(0, TRIALS_MAX)) {
        const summary = await runner.run(planned);
        summaries.set(keyOf(planned), summary);
        // Serial runs must meet a rule before a race does, or the race would be blamed.
        suspicions.push(...summary.suspicions.filter((one) => one.planned.trial.rule === undefined));
        if (suspicions.some(isError)) break;
      }
      return { summaries, suspicions };
    });
  }
}
