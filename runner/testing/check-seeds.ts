/** Runs many seeds of a simulation for a test runner, and explains the first that fails. With generated calls, it explains each distinct failure. */
import type { Fault } from '../../src/core/fault.js';
import { faults as allFaults } from '../../faults/index.js';
import type { Scenario } from '../../src/core/scenario.js';
import type { Case, Caveat, Run, Seed } from '../../src/core/run.js';
import type { TraceEvent } from '../../src/core/trace.js';
import { UsageError } from '../../src/core/usage-error.js';
import type { Explanation } from '../../reports/explanation.js';
import { isOfTraffic } from '../../reports/story/selection.js';
import type { Simulated } from '../../src/sim/simulate-options.js';
import { explainByReruns } from '../campaigns/explain/explain-by-reruns.js';
import { Budgeted, type Rerunner } from '../runs/reruns.js';
import { OutOfTime } from '../campaigns/shrink/deadline.js';
import { shrink } from '../campaigns/shrink/shrink.js';
import { type DrawOptions, draw } from '../cases/draw.js';
import { parseSeed, seedAfter } from '../cases/seed.js';
import { type CaseVerdict, failsAlike, verdictOf } from '../runs/case-verdict.js';
import { startBusyClock } from '../runs/run-limit.js';
import { cpuMs } from '../runs/stall.js';
import { prepareHere, rerunHere, runHere, traceUntilHangHere } from './run-here.js';
import { differedTwice, passedAtFirst, passedTwice, type SharedModules } from './unrepeated.js';
import { Unmet } from '../runs/unmet.js';
import { WaitingRuns } from './waiting-runs.js';
import { startMeasuring, WORK_PER_SECOND, WorkBudget } from '../runs/work.js';
import { differenceOf, type Printed } from '../../src/core/printed-output.js';
import { modeOf } from '../../src/core/scenario-mode.js';
import { hasFirstRunFailed } from '../../src/simulation-api/discovery.js';
import type { Shrunk } from '../campaigns/shrink/shrinking.js';
import { versionsAlone } from '../campaigns/explain/versions-alone.js';
import { counted } from '../../reports/text.js';
import { isUndecided } from '../../reports/cross-check.js';
import { explain } from '../../reports/explain.js';
import { currentOrigin } from '../files/current-origin.js';
import type { FaultName } from '../../src/core/fault-ids.js';

export interface SeedOptions {
  /** How many seeds, counted from 0 or from KELPIE_FROM. By default 100, and with generated calls up to 1,000, as far as a fixed amount of simulated work allows. */
  readonly seeds?: number;
  /**
   * What always runs first, because it found a bug once: seeds, and paths of saved cases, relative to the test. Prefer cases: another version
   * may generate other faults for a seed, and a case that passes is also tried on 8 to 230 other schedules.
   */
  readonly keep?: readonly Seed[];
  /** Replaces the faults that the simulation draws. */
  readonly faults?: 'none' | 'calm' | 'swarm' | readonly FaultName[];
}

export interface SeedFailure {
  readonly seed: Seed;
  /** The kept case that failed, as `keep` names it. Absent for a seed. */
  readonly file?: string;
  /** That case passes, and the run is that of a nearby schedule. */
  readonly isNearby?: boolean;
  /** All seeds pass, and the run is the one before them. */
  readonly isFirst?: boolean;
  /** With the verdict `nondeterminism`: the one of the two runs that has failed. */
  readonly unrepeated?: Run;
  /** Why kept state is a likely cause. */
  readonly keptState?: string;
  /** How many seeds were tried, this one included. */
  readonly tried: number;
  readonly run: Run;
  readonly trace: readonly TraceEvent[];
  /** For a run that was terminated, which has no trace: its events up to the hang. */
  readonly beforeHang?: readonly TraceEvent[];
  readonly shrunk: Shrunk | undefined;
  /** Made from the trace alone when absent. */
  readonly explanation?: Explanation;
  /** With generated calls: how many seeds and kept cases fail in this way, of how many. */
  readonly share?: { readonly failing: number; readonly tried: number };
  /** The other distinct failures of the test. */
  readonly others?: readonly SeedFailure[];
}

const SEEDS_DEFAULT = 100;
/** The bugs that generated calls find often fail few seeds, and their runs are mostly tiny. */
const SEEDS_WITH_CALLS_MAX = 1_000;
const SEEDS_WITH_CALLS_WORK = 8 * WORK_PER_SECOND;
const SEEDS_MAX = 10_000_000;
/** One passing run in so many is done twice, and every failing one. */
const CHECKED_ONE_IN = 20;
/** A test that has failed should say so soon. */
const SHRINK_RUNS = 150;
/** Generated calls have many more parts, and their runs are mostly tiny. The work bounds the others. */
const SHRINK_RUNS_WITH_CALLS = 1_500;
/** Each costs a shrinking, and a screen of the report. */
const FAILURES_MAX = 8;
const SHRINK_WORK = 10 * WORK_PER_SECOND;
/** For programs that compute much more than their work shows, and for very slow machines. */
const SHRINK_MS_MAX = 30_000;
/** Tries to record a failure that does not repeat. */
const RECORDINGS_MAX = 3;
const SLOW_RUN_MS = 100;
const SPOILING: readonly Run['verdict'][] = ['hang', 'nondeterminism'];

type Environment = Readonly<Record<string, string | undefined>>;

const asksForFaults = (faults: Scenario['faults']): boolean => faults !== undefined && faults !== 'none' && faults.length > 0;

const isCaseFile = (kept: Seed): kept is string => typeof kept === 'string' && /[./\\]/.test(kept);

function seedFrom(where: string, text: string): Seed {
  try {
    return parseSeed(text);
  } catch (error) {
    throw new UsageError(`${where}: ${(error as Error).message}`);
  }
}

function isSeed(text: string): boolean {
  try {
    parseSeed(text);
    return true;
  } catch {
    return false;
  }
}

/** The variable that selects a single seed. Other tools read DST_SEED too, so its value need not be one of our seeds. */
function seedVariableOf({ KELPIE_SEED: own = '', DST_SEED: common = '' }: Environment): string | undefined {
  if (own.trim() !== '') return 'KELPIE_SEED';
  return common !== '' && isSeed(common) ? 'DST_SEED' : undefined;
}

/** What a test says about DST_SEED. It may be set for another tool, and would then reduce every test to one run unnoticed. */
export function seedNotice(environment: Environment): string | undefined {
  const seed = environment['DST_SEED']?.trim() ?? '';
  const variable = seedVariableOf(environment);
  if (seed === '' || variable === 'KELPIE_SEED') return undefined;
  return variable === undefined
    ? `the environment variable DST_SEED is ignored, because ${JSON.stringify(seed)} is not a seed`
    : `only seed ${seed} runs, because the environment variable DST_SEED selects it. Unset it to run all seeds.`;
}

function firstSeedOf(environment: Environment): Seed {
  const from = environment['KELPIE_FROM']?.trim() ?? '';
  if (from !== 'git') return from === '' ? 0 : seedFrom("KELPIE_FROM takes 'git' or a seed", from);
  const { commit } = currentOrigin();
  if (commit === undefined) throw new UsageError('KELPIE_FROM=git needs a Git repository with a commit; set it to a number instead');
  return seedFrom('KELPIE_FROM', commit);
}

/** `1.000` is a thousand in many countries, and one in JavaScript. */
function countIn(text: string): number {
  if (!/^[1-9]\d{0,2}(?:\.\d{3})+$/.test(text)) return Number(text);
  throw new UsageError(`KELPIE_SEEDS is ambiguous as '${text}'; write it without a separator, as in ${text.replaceAll('.', '')}`);
}

/** The seeds and case files that the environment asks for, or those of the options. Never empty. Throws UsageError. */
export function seedsOf({ seeds = SEEDS_DEFAULT, keep = [] }: SeedOptions, environment: Environment): readonly Seed[] {
  const many = environment['KELPIE_SEEDS']?.trim() ?? '';
  if (!Array.isArray(keep)) throw new UsageError(`keep must be an array of seeds and case files, not ${JSON.stringify(keep)}`);
  const kept = (keep as readonly Seed[]).map((entry) => (isCaseFile(entry) ? entry : seedFrom('keep', String(entry))));
  const variable = seedVariableOf(environment);
  if (variable !== undefined) return [seedFrom(variable, environment[variable] ?? '')];
  const count = many === '' ? seeds : countIn(many);
  if (!Number.isSafeInteger(count) || count < 1 || count > SEEDS_MAX) {
    const [where, value] = many === '' ? ['seeds', String(seeds)] : ['KELPIE_SEEDS', many];
    throw new UsageError(`${where} must be a whole number from 1 to ${SEEDS_MAX}, not '${value}'`);
  }
  const first = firstSeedOf(environment);
  return [...new Set([...kept, ...Array.from({ length: count }, (_, steps) => seedAfter(first, steps))])];
}

export interface TestContext {
  /** Where the paths of kept cases start; the working directory when left out. */
  readonly directory?: string;
  /** No seed begins after it aborts, so that a test that has timed out does not slow down the next ones. */
  readonly signal?: AbortSignal | undefined;
  /** Called with the first run of each seed and kept case. */
  readonly onRun?: (run: Run) => void;
  /** Gets what hosts print, if only one seed or case runs. */
  readonly onOutput?: (printed: Printed) => void;
  /** Called with a failing run that is slow enough for shrinking and explaining to take seconds, before they begin. */
  readonly onSlowFailure?: (run: Run, isKeptCase: boolean) => void;
  /** Called with what concerns the runs together, and so many of them. */
  readonly onCaveat?: (caveat: Caveat, runs: number) => void;
  readonly sharedModules?: SharedModules | undefined;
  /** Runs in place of all seeds and kept cases. */
  readonly given?: { readonly address: string; readonly run: Case } | undefined;
  /** Ids of the invariants that come from the config, and may well concern only other tests. */
  readonly configInvariants?: readonly string[];
}

/** Loaded only where a test has case files. */
const keptCases = () => import('./kept-cases.js');

/** Throws UsageError for a kept case that no longer fits, and for a test that is undecided. */
export async function checkSeeds(
  scenario: Scenario,
  options: SeedOptions,
  environment: Environment = process.env,
  context: TestContext = {},
): Promise<SeedFailure | undefined> {
  const seeds = seedsOf(options, environment);
  const { sharedModules } = context;
  const label = sharedModules?.label;
  const ran: Run[] = [];
  await prepareHere(scenario, {
    firstRun: { ...(label !== undefined && { randomLabel: `${label} first` }), ran: (run) => void ran.push(run) },
  });
  if (context.given !== undefined) return failureOfGiven(context.given, scenario, context);
  // A second run counts only if it fails.
  const first = ran.at(-1);
  const most = seedsOf({ ...options, seeds: options.seeds ?? SEEDS_WITH_CALLS_MAX }, environment);
  const search = { ...options, isSingle: seedVariableOf(environment) !== undefined, seedsMin: seeds.length };
  const failure = await failingSeeds(scenario, most, label, search, context);
  if (failure !== undefined) {
    if (first?.verdict !== 'pass' || sharedModules === undefined || SPOILING.includes(failure.run.verdict)) return failure;
    const { run: again } = await runHere(first.case, { scenario, faults: allFaults });
    // No spec has judged the first run, so what one finds now may have been there all along.
    const isOfSpec = again.verdict === 'spec-divergence' || isUndecided(again);
    const isPoisoned = !isOfSpec && failsAlike(verdictOf(again), verdictOf(failure.run));
    return isPoisoned ? { ...failure, keptState: passedAtFirst(sharedModules) } : failure;
  }
  // A test may assert or await its faults, unless it is a workload. Each seed has a caveat about that run.
  const mayNeedFaults = asksForFaults(options.faults ?? scenario.faults) && modeOf(scenario).phasesLedBy !== 'client';
  if (first === undefined || mayNeedFaults || (first.verdict !== 'pass' && !hasFirstRunFailed(first))) return undefined;
  const ofFirst = await failureOf(await withSpecs(first, scenario), scenario, false, true, context);
  return ofFirst && { seed: seeds.find((entry) => !isCaseFile(entry)) ?? 0, tried: seeds.length, isFirst: true, ...ofFirst };
}

/** The run before the seeds is not checked against specs. Its repetition takes its place if that has a forbidden step. */
async function withSpecs(first: Run, scenario: Scenario): Promise<Run> {
  if (first.verdict !== 'pass' || (scenario.specs ?? []).length === 0) return first;
  const { run } = await runHere(first.case, { scenario, faults: allFaults });
  return run.verdict === 'spec-divergence' && run.violations.some(({ spec }) => spec !== undefined) ? run : first;
}

async function failureOfGiven(
  { address, run }: NonNullable<TestContext['given']>,
  scenario: Scenario,
  context: TestContext,
): Promise<SeedFailure | undefined> {
  const first = (await runHere(run, { scenario, faults: allFaults, onOutput: context.onOutput })).run;
  const failure = await failureOf(first, scenario, false, false, context);
  return failure && { seed: run.seed, tried: 1, file: address, ...failure };
}

/** The distinct failures of one test. */
class Failures {
  readonly #found: { readonly failure: SeedFailure; readonly verdict: CaseVerdict; failing: number }[] = [];

  get isEmpty(): boolean {
    return this.#found.length === 0;
  }

  /** Counts the run if it fails like an earlier one. */
  repeats(run: Run): boolean {
    if (run.verdict === 'pass' || this.isEmpty) return false;
    const verdict = verdictOf(run);
    const known = this.#found.find((one) => failsAlike(one.verdict, verdict));
    if (known !== undefined) known.failing++;
    return known !== undefined;
  }

  /** Returns whether the test goes on. Generated calls often meet several bugs, but a run that hangs or does not repeat spoils later ones. */
  add(failure: SeedFailure, first: Run): boolean {
    this.#found.push({ failure, verdict: verdictOf(first), failing: 1 });
    return first.case.calls !== undefined && !SPOILING.includes(failure.run.verdict) && this.#found.length < FAILURES_MAX;
  }

  /** The first one, with the others. */
  result(tried: number): SeedFailure | undefined {
    const [first, ...others] = this.#found.map(({ failure, failing }) =>
      failure.run.case.calls === undefined ? failure : { ...failure, share: { failing, tried } },
    );
    return first && others.length > 0 ? { ...first, others } : first;
  }
}

async function failingSeeds(
  scenario: Scenario,
  seeds: readonly Seed[],
  randomLabel: string | undefined,
  options: SeedOptions & { readonly isSingle: boolean; readonly seedsMin: number },
  context: TestContext,
): Promise<SeedFailure | undefined> {
  const { directory = process.cwd(), signal, onRun, onSlowFailure, onCaveat } = context;
  const unmet = new Unmet();
  const drawing = drawOptions(options.faults);
  // Reading it for each seed would slow small ones down.
  const begunMs = cpuMs();
  const waiting = new WaitingRuns();
  const failures = new Failures();
  let tried = seeds.length;
  let work = 0;
  let hasCalls = false;
  for (const [index, entry] of seeds.entries()) {
    if (index === tried) break;
    if (signal?.aborted === true && !failures.isEmpty) return failures.result(index);
    signal?.throwIfAborted();
    const file = isCaseFile(entry) ? entry : undefined;
    const kept = file === undefined ? undefined : await (await keptCases()).readKeptCase(file, directory, scenario);
    const run = kept?.case ?? { ...draw(entry, scenario, drawing), ...(randomLabel !== undefined && { randomLabel }) };
    const workOf = startMeasuring();
    const own = (
      await runHere(run, {
        scenario,
        faults: allFaults,
        onOutput: seeds.length === 1 ? context.onOutput : undefined,
        forTlc: kept ? undefined : waiting.add,
      })
    ).run;
    if (kept === undefined) work += workOf(own);
    hasCalls ||= own.case.calls !== undefined;
    if (index + 1 >= options.seedsMin && (!hasCalls || work >= SEEDS_WITH_CALLS_WORK)) tried = index + 1;
    const first = kept === undefined ? own : await (await import('./around-kept-case.js')).searchAround(kept, own, scenario, signal);
    onRun?.(first);
    unmet.add(first);
    if (failures.repeats(first)) continue;
    if (failures.isEmpty && first.verdict !== 'pass' && first.verdict !== 'hang' && (cpuMs() - begunMs) / (index + 1) >= SLOW_RUN_MS)
      onSlowFailure?.(first, file !== undefined);
    const failure = await failureOf(first, scenario, index % CHECKED_ONE_IN === CHECKED_ONE_IN - 1, file === undefined, context);
    if (failure !== undefined) {
      const ofFile = file === undefined ? {} : { file, isNearby: first.case !== own.case };
      if (failures.add({ seed: run.seed, tried: index + 1, ...ofFile, ...failure }, first)) continue;
      return failures.result(index + 1);
    }
    if (file !== undefined) (await keptCases()).checkKeptPass(file, run, first);
    for (const { run: open, isRejected } of waiting.isFull || index === tried - 1 ? await waiting.unaccepted(signal) : []) {
      const rejection = await rejectionOf(open, isRejected, scenario, context);
      if (rejection === undefined || failures.repeats(rejection.run)) continue;
      if (!failures.add({ seed: open.seed, tried: seeds.indexOf(open.seed) + 1, ...rejection }, rejection.run))
        return failures.result(index + 1);
    }
  }
  if (!failures.isEmpty) return failures.result(tried);
  // A single seed is run to look at it, and may well lack what others have.
  if (options.isSingle) return undefined;
  // The caller reports a failure of the run before the seeds, with its story.
  const { undecided, caveats } = unmet.shortfall({ scenarios: [scenario], shared: context.configInvariants ?? [], isTest: true });
  if (undecided.length > 0)
    throw new UsageError(`simulation '${scenario.summary}' is undecided after ${counted(tried, 'run')}. ${undecided.join(' ')}`);
  for (const caveat of caveats) onCaveat?.(caveat, caveat.runs);
  return undefined;
}

/** Explains a run whose steps TLC has not accepted. Undefined if it gave no verdict at first, and accepts them now. */
async function rejectionOf(
  run: Case,
  isRejected: boolean,
  scenario: Scenario,
  context: TestContext,
): Promise<Omit<SeedFailure, 'seed' | 'tried'> | undefined> {
  const again = (await runHere(run, { scenario, faults: allFaults })).run;
  if (again.verdict === 'pass' && !isRejected) return undefined;
  const reason = 'TLC has not accepted the steps of this seed, and accepts those of a second run of it';
  const failure = await failureOf(again, scenario, false, true, context);
  return failure ?? { run: { ...again, verdict: 'nondeterminism', reason }, trace: [], shrunk: undefined };
}

/** Repeats a run that failed or `isChecked`, and explains what is wrong with it. Undefined if nothing is. */
async function failureOf(
  first: Run,
  scenario: Scenario,
  isChecked: boolean,
  shrinks: boolean,
  { sharedModules: shared, onCaveat }: TestContext,
): Promise<Pick<SeedFailure, 'run' | 'trace' | 'beforeHang' | 'shrunk' | 'explanation' | 'unrepeated'> | undefined> {
  // Each further run would hang again, so it is neither shrunk nor explained.
  if (first.verdict === 'hang')
    return { run: first, trace: [], beforeHang: await traceUntilHangHere(first, { scenario, faults: allFaults }), shrunk: undefined };
  const passed = first.verdict === 'pass';
  // A module that has kept the random ids of the run would reject them the second time.
  if (passed && (!isChecked || shared?.hasUsedRandomness() === true)) return undefined;
  const second = await runHere(first.case, { scenario, faults: allFaults, record: !passed, forTlc: passed ? () => {} : undefined });
  if (differenceOf(first, second.run) !== undefined) {
    const isHarmless = passed && second.run.verdict === 'pass' && shared !== undefined;
    if (!isHarmless)
      return { ...nondeterministic(first, second.run, shared), ...(await failingOne(first, second, scenario)), shrunk: undefined };
    onCaveat?.(passedTwice(shared), 1);
  }
  if (passed) return undefined;
  if (!shrinks) return { ...(await explained(second, scenario)), shrunk: undefined };
  const shrunk = await smaller(first.case, verdictOf(first), scenario, allFaults);
  const smallest = await runHere(shrunk.case, { scenario, faults: allFaults, record: true });
  if (smallest.run.verdict === 'pass') return { ...nondeterministic(first, smallest.run, shared), trace: second.trace, shrunk: undefined };
  return { ...(await explained(smallest, scenario)), shrunk };
}

/** Of two runs that differ, a story belongs to one that fails. If no further run fails and is recorded, there is none. */
async function failingOne(first: Run, second: Simulated, scenario: Scenario): Promise<Pick<SeedFailure, 'trace' | 'unrepeated'>> {
  const failed = [first, second.run].find(({ verdict }) => verdict !== 'pass');
  if (failed === undefined) return { trace: second.trace };
  for (let tries = 0, shown = second; ; tries++) {
    if (shown.trace.length > 0 && failsAlike(verdictOf(failed), verdictOf(shown.run))) return { trace: shown.trace, unrepeated: shown.run };
    if (tries === RECORDINGS_MAX || shown.run.verdict === 'hang') return { trace: [] };
    shown = await runHere(first.case, { scenario, faults: allFaults, record: true });
  }
}

async function explained({ run, trace }: Simulated, scenario: Scenario): Promise<Pick<SeedFailure, 'run' | 'trace' | 'explanation'>> {
  const rerun: Rerunner = (variation, record, limit) =>
    rerunHere(run.case, { scenario, faults: allFaults, record: record === true, ...variation }, limit);
  const isTraffic = isOfTraffic(run, trace);
  if (!isTraffic && run.versions === undefined) return { run, trace };
  const explanation = isTraffic ? await explainByReruns({ run, trace }, new Budgeted(rerun)) : explain(run, trace);
  return { run, trace, explanation: { ...explanation, ...(await versionsAlone(run, rerun)) } };
}

function drawOptions(faults: SeedOptions['faults']): DrawOptions {
  if (faults === undefined) return { faults: allFaults };
  return typeof faults === 'string' ? { faults: allFaults, profile: faults } : { faults: allFaults, only: faults };
}

function nondeterministic(first: Run, second: Run, shared: SharedModules | undefined): Pick<SeedFailure, 'run' | 'unrepeated'> {
  const reason = differedTwice(String(differenceOf(first, second)), shared);
  const unrepeated = [first, second].find(({ verdict }) => verdict !== 'pass');
  return { run: { ...first, verdict: 'nondeterminism', violations: [], reason }, ...(unrepeated && { unrepeated }) };
}

/** The smallest case that fails alike, found in this thread within a bound. */
function smaller(run: Case, verdict: CaseVerdict, scenario: Scenario, faults: readonly Fault[]): Promise<Shrunk> {
  const msLeft = startBusyClock(SHRINK_MS_MAX);
  return shrink(run, verdict, {
    pool: {
      workers: 1,
      async judgeCandidate(one, soonAfter) {
        const rerun = await rerunHere(one, { scenario, faults, soonAfter }, { work: SHRINK_WORK, busyMs: msLeft() });
        if (rerun.limited !== undefined) throw new OutOfTime();
        return rerun.verdict;
      },
      record: (one) => runHere(one, { scenario, faults, record: true }),
    },
    scenario,
    faults,
    bounds: { runs: run.calls === undefined ? SHRINK_RUNS : SHRINK_RUNS_WITH_CALLS, work: new WorkBudget(SHRINK_WORK) },
  });
}
