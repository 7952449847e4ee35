/**
 * Adds up the results of a storm for its report. The order of the results does not matter, because it depends on the workers. Memory does
 * not grow with the number of runs that pass.
 */
import { EXIT } from '../../../src/core/run.js';
import { failsCoverage, type FaultFigures, newFailuresOf, type StormReport, whyUndecided } from '../../../reports/storm-report.js';
import { VisitCounts, type Visits } from '../../tla/conformance/visits.js';
import { FollowedTally } from '../cross-check/followed-tally.js';
import { CheckTally } from './check-tally.js';
import { coverageRule } from './coverage-rule.js';
import type { Origin } from '../../../reports/origin.js';
import { flagWords } from '../../../reports/shell-command.js';
import { packageVersion } from '../../files/current-origin.js';
import { untriedOf } from './means.js';
import { newBehaviour, Sightings } from './new-behaviour.js';
import { type Plan, runsOf } from './plan.js';
import { type FiredRun, RUNS_WITHOUT_FAULT_MAX, type EffectCheck } from './fault-effects.js';
import { StepTally } from './step-coverage.js';
import type { Failure, SeedResult } from './seed-result.js';
import { type Acceptance, replacementCaveats } from './causes/acceptance.js';
import { Failures, type Grouping, type FailureCommands } from './causes/failures.js';
import { CaveatCounts } from '../../runs/caveat-counts.js';
import { Unmet } from '../../runs/unmet.js';
import type { Catalogue } from '../../../src/core/catalogue.js';
import type { Stopped } from './storm-options.js';
import { hashFlag } from '../../runs/logged-run.js';

/** A fault that fewer seeds drew may have had nothing to affect. */
const DRAWN_MIN = 5;

export interface Session {
  /** Of the command that began the storm. Absent if it was not recorded. */
  readonly origin?: Origin | undefined;
  readonly stopped: Stopped | undefined;
  /** Wall time of this session, and how many runs it did. */
  readonly wallMs: number;
  readonly runs: number;
  /** The command that runs a seed again. */
  readonly commandOf: (scenario: string, seed: SeedResult['seed'], isGuided: boolean) => string;
  /** Absent when the storm was not shared. */
  readonly machines?: StormReport['machines'];
  /** Absent when that was not tried. */
  readonly faultEffects?: readonly EffectCheck[];
  readonly acceptance?: Acceptance;
}

export class Tally {
  readonly #scenarios = new Map<string, { seeds: number; failed: number }>();
  readonly #drawn = new Map<string, number>();
  readonly #fired = new Map<string, number>();
  readonly #reached = new Map<string, number>();
  /** The first runs in which each fault fired, by position. */
  readonly #firedAt = new Map<string, readonly FiredRun[]>();
  readonly #missed = new Set<string>();
  readonly #caveats = new CaveatCounts();
  readonly #unmet = new Unmet();
  readonly #checked = new CheckTally();
  readonly #tried = new Set<string>();
  readonly #steps = new StepTally();
  #guidedRuns = 0;
  #undecided = 0;
  readonly #determinismChecks = { checked: 0, differed: 0 };
  readonly #visits = new VisitCounts();
  readonly #goals = new Sightings();
  readonly #faultsWithGoals = new Sightings();
  readonly #failures = new Sightings();
  readonly failures = new Failures();
  readonly followed = new FollowedTally();
  runs = 0;
  failed = 0;

  constructor(scenarios: readonly string[]) {
    for (const id of scenarios) this.#scenarios.set(id, { seeds: 0, failed: 0 });
  }

  add(result: SeedResult): void {
    this.runs++;
    const scenario = this.#scenarios.get(result.scenario);
    if (scenario === undefined) throw new RangeError(`a result has scenario '${result.scenario}', which is not in the plan of this storm`);
    scenario.seeds++;
    for (const id of result.drawn) count(this.#drawn, id);
    for (const id of result.fired) {
      count(this.#fired, id);
      // The check of its effect draws the case again.
      if (result.case !== undefined) continue;
      const runs = [...(this.#firedAt.get(id) ?? []), { position: result.position, events: result.events }];
      this.#firedAt.set(id, runs.sort((a, b) => a.position - b.position).slice(0, RUNS_WITHOUT_FAULT_MAX));
    }
    for (const name of result.reached) count(this.#reached, name);
    for (const name of result.missed ?? []) this.#missed.add(name);
    this.#caveats.add(result.caveats);
    this.#unmet.add(result);
    this.#checked.add(result);
    this.followed.add(result);
    for (const name of result.tried ?? []) this.#tried.add(name);
    this.#steps.add(result.steps, this.#scenarios.size > 1 ? `${result.scenario}, ` : '');
    if (result.case !== undefined) this.#guidedRuns++;
    this.#see(result);
    if (result.twin !== null) this.#determinismChecks.checked++;
    if (result.verdict === 'nondeterminism') this.#determinismChecks.differed++;
    if (result.signature === null) return;
    this.failed++;
    if (result.isUndecided && result.verdict === 'unknown') this.#undecided++;
    scenario.failed++;
    this.failures.add(result);
  }

  get firedAt(): ReadonlyMap<string, readonly FiredRun[]> {
    return this.#firedAt;
  }

  /** Adds the states of the specs that a batch visited, and returns those that are new. */
  visit(visits: readonly Visits[]): Visits[] {
    return this.#visits.add(visits);
  }

  /** One failure of each group that is not accepted, in the order of the summary. */
  examples(grouping: Grouping): readonly Failure[] {
    return this.failures.groups(grouping, () => ({ reproduce: '' })).examples;
  }

  report(plan: Plan, catalogue: Catalogue, session: Session): StormReport {
    const { origin, stopped, wallMs, runs, machines, faultEffects, acceptance } = session;
    const { kinds } = this.failures.groups({ plan, catalogue, acceptance }, (failure) => failureCommands(failure, session));
    const ids = [...this.#drawn.keys()].sort();
    const faults: FaultFigures[] = ids.map((id) => ({
      id,
      seedsDrawn: this.#drawn.get(id) ?? 0,
      seedsFired: this.#fired.get(id) ?? 0,
    }));
    const all = [...this.#scenarios].map(([id, { seeds, failed }]) => ({ id, seeds, failed }));
    const ran = plan.mix === undefined ? all : all.filter(({ seeds }) => seeds > 0).sort((a, b) => b.seeds - a.seeds);
    const scenarios = catalogue.scenarios.filter(({ id }) => ran.some((one) => one.id === id));
    // Another version may have had other goals and faults.
    const usualCoverage = origin?.version === packageVersion() ? catalogue.usualCoverage : undefined;
    const untried = this.#tried.size === 0 ? undefined : untriedOf(scenarios, this.#tried);
    const goals = [...scenarios.flatMap((one) => Object.keys(one.sometimes ?? {})), ...this.#reached.keys(), ...this.#missed];
    const sometimes = Object.fromEntries([...new Set(goals)].sort().map((name) => [name, this.#reached.get(name) ?? 0]));
    const isWhole = catalogue.isPartial !== true && catalogue.scenarios.every(({ id }) => this.#scenarios.has(id));
    const shared = isWhole ? [] : catalogue.invariants.map(({ id }) => id);
    const shortfall = this.#unmet.shortfall({ scenarios, shared, isTest: false });
    const caveats = [...this.#caveats.all(), ...shortfall.caveats, ...replacementCaveats(kinds, acceptance)];
    const steps = this.#steps.figures();
    const needsPass = (id: string): boolean => scenarios.some((one) => one.id === id && one.needsPassingRun !== false);
    const withoutPass = ran.filter(({ id, seeds, failed }) => seeds > 0 && failed === seeds && needsPass(id)).map(({ id }) => id);
    return {
      ...(origin === undefined ? {} : { origin }),
      scenarios: ran,
      ...(plan.mix === undefined ? {} : { chosenBySeed: true }),
      profile: plan.profile,
      ...(plan.ownFaults === true ? { ownFaults: true } : {}),
      bug: plan.bug,
      from: plan.from,
      shard: plan.shard,
      seeds: this.runs,
      notRun: runsOf(plan) - this.runs,
      stopped: stopped ?? null,
      passed: this.runs - this.failed,
      failed: this.failed,
      ...(this.#undecided > 0 && { undecided: this.#undecided }),
      ...(withoutPass.length > 0 && { withoutPass }),
      ...(shortfall.failed.length > 0 && { failedBeforeSeeds: shortfall.failed }),
      ...(shortfall.undecided.length > 0 && { unjudged: shortfall.undecided }),
      failures: kinds,
      ...this.#causeFigures(kinds, acceptance),
      faults,
      inert: faults.filter(({ seedsDrawn, seedsFired }) => seedsDrawn >= DRAWN_MIN && seedsFired === 0).map(({ id }) => id),
      withoutEffect: faultEffects?.filter(({ hadEffect }) => !hadEffect).map(({ id }) => id) ?? null,
      sometimes,
      neverReached: Object.keys(sometimes).filter((name) => sometimes[name] === 0),
      ...(caveats.length === 0 ? {} : { caveats }),
      ...(steps === undefined ? {} : { steps }),
      ...(untried === undefined ? {} : { untried }),
      ...(plan.guided === undefined ? {} : { guidedRuns: this.#guidedRuns }),
      coverage: this.coverage(plan, { scenarios, usualCoverage }),
      determinismChecks: { ...this.#determinismChecks },
      spec: this.#visits.figures(),
      ...this.#checked.figures(scenarios, catalogue),
      newBehaviourEstimate: newBehaviour(
        {
          goals: this.#goals.species(),
          faultsWithGoals: this.#faultsWithGoals.species(),
          failures: this.#failures.species(),
          specStates: this.#visits.states(),
        },
        this.runs,
      ),
      discoveries: {
        goals: this.#goals.discoveries(),
        faultsWithGoals: this.#faultsWithGoals.discoveries(),
        failures: this.#failures.discoveries(),
      },
      ...(machines === undefined ? {} : { machines }),
      wallMs: Math.round(wallMs),
      seedsPerSecond: wallMs === 0 ? 0 : Math.round((runs / wallMs) * 10_000) / 10,
    };
  }

  #causeFigures(kinds: StormReport['failures'], acceptance: Acceptance | undefined): Pick<StormReport, 'examination' | 'accepted'> {
    const causes = kinds.flatMap((kind) => kind.causes ?? []);
    const runsIn = (some: typeof causes): number => some.reduce((sum, cause) => sum + cause.count, 0);
    const { reruns, rerunsMax } = this.failures;
    const ids = [...(acceptance?.reasons.keys() ?? []), ...(acceptance?.strays ?? [])];
    const accepted = {
      // A run may have several accepted failures, and at most one other.
      runs: this.failed - runsIn(causes.filter((cause) => cause.accepted === undefined)),
      unseen: ids.filter((id) => causes.every((cause) => cause.acceptedAs !== id)),
    };
    return {
      ...(this.failed === 0
        ? {}
        : { examination: { notExamined: runsIn(causes.filter(({ needs }) => needs === null)), reruns, rerunsMax } }),
      ...(ids.length === 0 ? {} : { accepted }),
    };
  }

  /** Whether missing coverage fails a storm of this plan, and why. */
  coverage(plan: Plan, catalogue: Pick<Catalogue, 'scenarios' | 'usualCoverage'>): StormReport['coverage'] {
    return coverageRule(plan, catalogue, {
      runs: [...new Set(plan.scenarios)].map((id) => this.#scenarios.get(id)?.seeds ?? 0),
      reached: new Set(this.#reached.keys()),
      fired: new Set(this.#fired.keys()),
    });
  }

  /** A fault counts as new behaviour in each run that reaches another coverage goal, because goals mark phases of protocols. */
  #see({ position, scenario, reached, fired, signature, kind }: SeedResult): void {
    for (const name of reached) this.#goals.see(name, position);
    for (const id of fired) for (const name of ['', ...reached]) this.#faultsWithGoals.see(`${id} ${name}`, position);
    if (signature !== null) this.#failures.see(`${scenario} ${kind ?? signature}`, position);
  }
}

/** Whether a storm with this report fails. */
export const isBad = (report: StormReport): boolean =>
  newFailuresOf(report) > (report.undecided ?? 0) || report.failedBeforeSeeds !== undefined || failsCoverage(report);

/** Of a storm with this report that was not interrupted. */
export function exitCodeOf(report: StormReport): number {
  if (isBad(report)) return EXIT.bug;
  return whyUndecided(report) === undefined ? EXIT.clean : EXIT.undecided;
}

/** A single run cannot show nondeterminism. `replay`, which repeats a guided run, checks for it by itself. */
export function reproduceOf({ scenario, seed, verdict, case: guided, past, tlc }: Failure, commandOf: Session['commandOf']): string {
  const command = [
    commandOf(scenario, seed, guided !== undefined),
    ...flagWords('past', past?.join()),
    ...(tlc && guided === undefined ? ['--tlc'] : []),
  ].join(' ');
  return verdict === 'nondeterminism' && guided === undefined ? `${command} --check-determinism` : command;
}

function failureCommands(failure: Failure, { commandOf, origin }: Session): FailureCommands {
  const reproduce = reproduceOf(failure, commandOf);
  const isRepeatable = failure.traceHash !== '' && failure.verdict !== 'nondeterminism' && failure.case === undefined;
  // The flag needs the version of Node that made the hash.
  if (!isRepeatable || origin?.node === undefined) return { reproduce };
  return { reproduce, reproduceWithHash: `${reproduce} ${hashFlag({ hash: failure.traceHash, node: origin.node })}` };
}

function count(counts: Map<string, number>, name: string): void {
  counts.set(name, (counts.get(name) ?? 0) + 1);
}
