/** `storm`: runs many seeds on worker threads and groups their failures. */
import { DEFAULT_SCENARIO } from '../cases/built-in.js';
import { join } from 'node:path';
import { github } from '../../reports/github.js';
import { stormJson } from '../../reports/storm-json.js';
import { stormTerminal } from '../../reports/storm-terminal.js';
import { needsFaultEffects, type StormReport, withCrossCheck } from '../../reports/storm-report.js';
import { counted } from '../../reports/text.js';
import { EXIT, type Seed } from '../../src/core/run.js';
import { namedBy, openProject, type Project } from '../cases/project.js';
import { exploreFirst } from '../spec-checking/conformance/explore-first.js';
import type { CrossChecker } from '../spec-checking/cross-check/cross-checker.js';
import { parseDuration } from './duration.js';
import { pageText, wantsColour, workersOf } from './flags.js';
import { crossCheckerOf } from './tlc-flags.js';
import { interruptible } from './interrupt.js';
import { projectDigests } from '../campaigns/queue/code.js';
import type { SharedStorm } from '../campaigns/shared-storm/shared-storm.js';
import { handIn, Shrinkers, stoppedOf } from '../campaigns/shared-storm/sharing.js';
import { batchSize } from '../campaigns/storm/batches.js';
import { Gathered } from '../campaigns/storm/gathered.js';
import { GuidedBatches } from '../campaigns/guided/guided-batches.js';
import { guidedCommandOf, saveGuidedFailures } from '../campaigns/guided/guided-failures.js';
import { type Plan, runCommandOf, runsOf } from '../campaigns/storm/plan.js';
import { CasePool } from '../runs/case-pool.js';
import { type Acceptance, acceptsSomeOf, readAcceptance } from '../campaigns/storm/causes/acceptance.js';
import { type Examination, kindIdOf } from '../campaigns/storm/causes/causes.js';
import { closingReruns } from '../campaigns/storm/closing-reruns.js';
import type { EffectCheck } from '../campaigns/storm/fault-effects.js';
import type { Failure } from '../campaigns/storm/seed-result.js';
import { progressView } from '../campaigns/storm/progress-view.js';
import { saveFailures } from '../campaigns/storm/save-failures.js';
import { Store, type StoredBatch } from '../campaigns/storm/store.js';
import { runStorm } from '../campaigns/storm/storm.js';
import { exitCodeOf, type Tally } from '../campaigns/storm/tally.js';
import { writeReports } from '../campaigns/storm/write-reports.js';
import { withOptionalPackages } from '../../src/core/optional-package.js';
import { projectFolder } from '../../src/node/loader/project-folder.js';
import { expectRuns } from '../../src/servers/postgres/engine/compiler-flags.js';
import { UsageError } from '../../src/core/usage-error.js';
import { writeStormPage } from '../pages/storm-file.js';
import { WatchedPool } from '../runs/watched-pool.js';
import { printError, printJson, printText } from '../output/print.js';
import { printableStorm } from '../output/printable-reporters.js';
import { ownStream } from '../output/program-output.js';
import type { Command, Help } from './command.js';
import { openWithNotice, printBuiltInNotice } from './built-in-notice.js';
import { replayCommandOf } from '../cases/case-module.js';
import type { Stopped } from '../campaigns/storm/storm-options.js';
import { codeCoverageText } from '../../reports/code-coverage.js';
import { exact } from '../../src/core/secrets/exact-text.js';
import { currentOrigin } from '../files/current-origin.js';
import { isOutOfSpace } from '../files/write-whole.js';
import {
  CHECKED_ONE_IN,
  COVERAGE_DIRECTORY,
  planOf,
  QUEUE_NAME_DEFAULT,
  rerunsMaxOf,
  STORM_FLAGS,
  type StormArguments,
} from './storm-flags.js';

const SHOW_EVERY_MS = 1_000;
const EXAMINING_NOTICE_MS = 10_000;
const EXAMINING = 'Running failures again to find the faults that they need; --reruns 0 leaves that out.';

const STORM_HELP: Help<keyof typeof STORM_FLAGS> = {
  groups: {
    'What to run': ['scenario', 'all', 'seeds', 'runs', 'from', 'from-git', 'profile', 'bug', 'guided'],
    Time: ['budget', 'fail-fast', 'workers', 'reruns', 'shrink', 'resume'],
    Checks: ['tlc', 'tlc-jar', 'check-determinism', 'coverage'],
    'Several machines': ['shard', 'queue', 'queue-name'],
    Output: ['out', 'verbose', 'json', 'color'],
  },
  common: ['scenario', 'seeds', 'budget', 'fail-fast', 'tlc', 'out', 'json'],
  examples: [
    ['storm --seeds 1000 --tlc', 'all of Kelpie, and TLC on a sample of the runs'],
    ['storm --seeds 200 --out found', 'keep and shrink the failures'],
    ['storm --scenario ./bank.sim.ts', 'your simulation'],
    ['storm --from-git', 'other seeds for each commit, for CI'],
    ['storm --queue redis://redis.lan:6379', 'one storm on several machines'],
  ],
};

export const stormCommand: Command<StormArguments> = {
  flags: STORM_FLAGS,
  help: STORM_HELP,
  builder: (yargs) => yargs.options(STORM_FLAGS),
  handler: async (args) => {
    process.exitCode = await interruptible((signal) => storm(args, signal));
  },
};

async function storm(args: StormArguments, signal: AbortSignal): Promise<number> {
  // Before the project is loaded, which may start PostgreSQL. `planOf` checks the numbers.
  expectRuns(Number(args.runs ?? args.seeds ?? Number.POSITIVE_INFINITY));
  const project = (await resumedBuiltIns(args)) ?? (await openWithNotice(args.all ? 'all' : namedBy(args), args.json));
  const plan = await planOf(args, project);
  const checker = await crossCheckerOf(args, project.catalogue, plan.scenarios, signal);
  const gathered = new Gathered(plan.scenarios);
  const acceptance = await readAcceptance(plan.scenarios, project);
  const prepared = { plan, project, gathered, checker, acceptance, rerunsMax: rerunsMaxOf(args) };
  if (args.queue === undefined) return stormOn(args, prepared, signal);
  // It takes long to load, so other storms do without it.
  const { joinStorm } = await withOptionalPackages('--queue', () => import('../campaigns/shared-storm/join-storm.js'));
  const shared = await joinStorm(args.queue, args['queue-name'] ?? QUEUE_NAME_DEFAULT, {
    plan,
    project: plan.scenarios.some((id) => project.moduleOf(id) !== undefined) ? projectFolder(process.cwd()) : undefined,
    batch: batchSize(args['fail-fast']),
    gathered,
    signal,
  });
  try {
    const code = await stormOn(args, prepared, signal, shared);
    // The results are printed and saved by now.
    shared.lost.throwIfAborted();
    return code;
  } finally {
    await shared.leave();
  }
}

/** The command that began a storm continues it, even if this version would give that command other scenarios or weights. */
async function resumedBuiltIns({ resume, out, scenario, all, json }: StormArguments): Promise<Project | undefined> {
  if (!resume || out === undefined || scenario !== undefined) return undefined;
  // `Store.resume` explains a missing or damaged storm.
  const stored = await Store.headerIn(out).catch(() => undefined);
  if (stored === undefined || stored.plan.modules !== undefined) return undefined;
  const { scenarios, mix } = stored.plan;
  const hasAll = mix === undefined && scenarios.length > 1;
  if (!scenarios.includes(DEFAULT_SCENARIO) || all !== hasAll) return undefined;
  printBuiltInNotice(`The storm in '${out}' runs built-in scenarios, not your code.`, json);
  return mix === undefined ? openProject(scenarios) : { ...(await openProject('built-in')), mix: { scenarios, weights: mix } };
}

interface Prepared {
  readonly plan: Plan;
  readonly project: Project;
  readonly gathered: Gathered;
  readonly acceptance: Acceptance;
  readonly rerunsMax: number | undefined;
  /** With --tlc only. */
  readonly checker: CrossChecker | undefined;
}

async function stormOn(args: StormArguments, prepared: Prepared, signal: AbortSignal, shared?: SharedStorm): Promise<number> {
  const { plan, project, gathered, acceptance, rerunsMax } = prepared;
  const { catalogue, workers: threads } = project;
  const grouping = { plan, catalogue, acceptance };
  const workers = workersOf(args.workers);
  const budgetMs = args.budget === undefined ? undefined : parseDuration('--budget', args.budget) / 1_000;
  const { tally, done } = gathered;
  const kept: StoredBatch[] = [];
  const store = await storeOf(args, plan, (batch) => {
    gathered.add(batch.results, batch.visits);
    if (batch.examination !== undefined) tally.failures.addExamination(batch.examination);
    else if (shared !== undefined) kept.push(batch);
  });
  gathered.keepIn(store);
  const caveat = store?.caveat;
  if (caveat !== undefined) printError(`--resume: ${caveat.text}`);
  await exploreFirst(signal, catalogue);
  if (shared !== undefined) await handIn(kept, gathered, shared);
  const before = tally.runs;
  const failFast = args['fail-fast'];
  // Whether a failure of an accepted kind is accepted shows only when it is examined, after the last seed.
  const isNew = ({ scenario, kind = '' }: Failure): boolean => !acceptsSomeOf(acceptance.reasons, kindIdOf(scenario, kind));
  const mustStop = (): boolean => failFast && tally.failures.some(isNew);
  const view = progressView(runsOf(plan), before, process.stderr, args.json);
  const showing = setInterval(() => view.update(tally.runs, tally.failed), SHOW_EVERY_MS);
  const reproduce = (scenario: string, seed: Seed, isGuided: boolean): string =>
    isGuided ? guidedCommandOf(args.out ?? '', scenario, seed) : runCommandOf(plan, project.flagsOf(scenario, seed), seed);
  const begunMs = performance.now();
  const ends = shared === undefined ? signal : AbortSignal.any([signal, shared.lost]);
  const pool = new WatchedPool({ workers, signal: ends });
  const coverage = args.coverage ? new (await import('../coverage/storm-coverage.js')).StormCoverage() : undefined;
  const running = (): Promise<Stopped | undefined> =>
    runStorm(plan, {
      ...threads,
      catalogue,
      workers,
      pool,
      signal: ends,
      failFast,
      isNew,
      checkedOneIn: args['check-determinism'] ? 1 : CHECKED_ONE_IN,
      done,
      // With --fail-fast, a failure on another machine ends the storm here too.
      ...(shared === undefined ? {} : { source: { take: (mayBegin) => shared.take(() => mayBegin() && !mustStop()) } }),
      ...(plan.guided === undefined ? {} : { source: new GuidedBatches(plan, catalogue, done, batchSize(failFast)) }),
      ...(budgetMs === undefined ? {} : { budgetMs }),
      ...(coverage === undefined ? {} : { onCodeCounts: (counts) => coverage.add(counts) }),
      async onResults(batch, visits) {
        const results = caveat === undefined ? batch : batch.map((one) => ({ ...one, caveats: [...(one.caveats ?? []), caveat] }));
        try {
          if (plan.guided !== undefined) await saveGuidedFailures(args.out ?? '', results, project);
        } catch (error) {
          // The report shows them, but a resumed storm must run them again to get their cases.
          gathered.keepIn(undefined);
          throw error;
        } finally {
          // Before they go to the Redis, so that losing it loses no results.
          gathered.add(results, visits);
        }
        view.update(tally.runs, tally.failed);
        if (shared === undefined) return;
        try {
          await shared.put(results, visits);
        } finally {
          // The shared log has the results of another machine if that one was first.
          gathered.add(results, [], shared.machine);
        }
        if (mustStop()) await shared.stop();
      },
    });
  let stopped: Stopped | undefined;
  let unwritten: UsageError | undefined;
  let faultEffects: readonly EffectCheck[] | undefined;
  try {
    try {
      // A resumed storm may already have its first failure.
      stopped = mustStop() ? 'fail-fast' : await running();
      if (shared !== undefined) stopped = await stoppedOf(shared, stopped, plan, gathered, signal);
    } catch (error) {
      // A full disk ends the storm, but does not hide its failures.
      if (!(error instanceof UsageError && isOutOfSpace(error)) || tally.failed === 0) throw error;
      unwritten = error;
      stopped = 'interrupted';
    } finally {
      clearInterval(showing);
      view.end();
      gathered.seal();
    }
    const checksEffects = stopped === undefined && needsFaultEffects(tally.coverage(plan, catalogue));
    if (unwritten === undefined && (checksEffects || tally.failed > 0)) {
      const cases = new CasePool({ ...threads, pool, workers, signal: ends });
      // Machines that stop early have different results, so each examines those that it knows.
      const sharing = stopped === undefined ? shared : undefined;
      const notice =
        args.json || !process.stderr.isTTY || tally.failed === 0
          ? undefined
          : setTimeout(() => printError(EXAMINING), EXAMINING_NOTICE_MS).unref();
      const found = await closingReruns(tally, { ...grouping, pool: cases, rerunsMax, checksEffects, signal: ends, shared: sharing });
      clearTimeout(notice);
      faultEffects = found.faultEffects;
      if (checksEffects && faultEffects === undefined && ends.aborted) stopped = signal.aborted ? 'interrupted' : 'queue-lost';
      unwritten = keepExamination(found.examination, tally, store);
    }
  } finally {
    store?.close();
    await pool.end();
  }
  const tallied = tally.report(plan, catalogue, {
    origin: store === undefined ? currentOrigin() : store.origin,
    acceptance,
    stopped,
    wallMs: performance.now() - begunMs,
    runs: tally.runs - before,
    commandOf: reproduce,
    ...(shared === undefined ? {} : { machines: gathered.machines() }),
    ...(faultEffects === undefined ? {} : { faultEffects }),
  });
  const report = withCrossCheck(tallied, unwritten === undefined ? await crossChecked(prepared, workers, signal) : undefined);
  const codeCoverage = await coverage?.write(join(args.out ?? COVERAGE_DIRECTORY, 'lcov.info')).catch((error: unknown) => {
    if (!(error instanceof UsageError)) throw error;
    unwritten ??= error;
    return undefined;
  });
  if (args.json) printJson(stormJson.report(codeCoverage === undefined ? report : { ...report, codeCoverage }));
  else
    printText(
      printableStorm(stormTerminal({ colour: wantsColour(args.color, process.stdout, process.env), verbose: args.verbose })).report(report),
    );
  if (!args.json && codeCoverage !== undefined) printText(codeCoverageText(codeCoverage));
  if (!args.json && process.env['GITHUB_ACTIONS'] === 'true') ownStream(process.stdout).write(printableStorm(github).report(report));
  if (unwritten !== undefined) throw unwritten;
  if (store !== undefined) {
    await writeReports(store.folder, report);
    const shrinkers = shared === undefined ? undefined : new Shrinkers(shared);
    const examples = tally.examples(grouping);
    const saved = await saveFailures(store.path('failures'), plan, examples, {
      ...threads,
      catalogue,
      moduleOf: project.moduleOf,
      commandOf: reproduce,
      signal,
      ...(args.shrink ? { shrinkWorkers: workers } : {}),
      ...(shrinkers === undefined ? {} : { claims: (example) => shrinkers.claims(example) }),
    });
    const commands = saved.map((path, at) => replayCommandOf(path, project.moduleOf(examples[at]?.scenario ?? '')));
    const index = await writeStormPage(store.folder, report);
    if (!args.json) printText(`${savedText(store.folder, commands, [...(shrinkers?.others ?? [])], signal.aborted)}${pageText(index)}`);
  }
  if (!args.json) printText(continuation(report, store?.folder));
  return signal.aborted ? EXIT.interrupted : exitCodeOf(report);
}

async function crossChecked(
  { plan, project, gathered, checker }: Prepared,
  workers: number,
  signal: AbortSignal,
): Promise<StormReport['tlc']> {
  if (checker === undefined) return undefined;
  const { crossCheckStorm } = await import('../spec-checking/cross-check/of-storm.js');
  return crossCheckStorm(checker, { plan, project, sample: gathered.tally.sample, workers, signal });
}

/** How to run what a storm left out. After its first failure, a storm with --fail-fast is done. */
function continuation({ stopped, notRun }: StormReport, folder: string | undefined): string {
  if (stopped === null || stopped === 'fail-fast' || notRun === 0) return '';
  const how =
    folder === undefined ? 'with --out DIR, a storm can be continued by --resume' : 'add --resume to the same command to run them';
  return `\n${counted(notRun, 'run')} not done: ${how}\n`;
}

/** Returns the error of a full disk, which must not hide the failures. */
function keepExamination(examination: Examination | undefined, tally: Tally, store: Store | undefined): UsageError | undefined {
  if (examination === undefined) return undefined;
  tally.failures.addExamination(examination);
  try {
    store?.append([], [], examination);
    return undefined;
  } catch (error) {
    if (error instanceof UsageError) return error;
    throw error;
  }
}

async function storeOf(args: StormArguments, plan: Plan, onBatch: (batch: StoredBatch) => void): Promise<Store | undefined> {
  if (args.out !== undefined) {
    const digests = plan.modules === undefined ? {} : projectDigests(projectFolder(process.cwd()));
    return args.resume ? Store.resume(args.out, plan, digests, onBatch) : Store.begin(args.out, plan, digests);
  }
  if (args.resume) throw new UsageError('--resume continues the storm in a directory; name it with --out');
  return undefined;
}

function savedText(folder: string, saved: readonly string[], shrinkers: readonly string[], isInterrupted: boolean): string {
  const place = exact(`Reports are in ${folder}`);
  if (saved.length === 0) return `\n${place}\n`;
  return [
    '',
    `${place}. The smallest failure of each group; ${isInterrupted ? 'its replay' : 'the .txt beside it'} explains it:`,
    ...saved.map((command) => `  ${command}`),
    ...(shrinkers.length === 0
      ? []
      : [`Made smaller on ${shrinkers.join(', ')}, if --out names a directory there; or by kelpie-dst shrink FILE.`]),
    '',
  ].join('\n');
}
