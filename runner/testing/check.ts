/** Runs the seeds of a simulation as the body of a test, and throws if one fails. No test runner is known here. */
import { dirname } from 'node:path';
import { checkTestOptions, type OptionNames } from '../../src/core/options.js';
import type { Printed } from '../../src/core/printed-output.js';
import type { Case, Caveat, Run, Seed } from '../../src/core/run.js';
import type { Scenario } from '../../src/core/scenario.js';
import { withoutSecrets } from '../../src/core/secrets/known-secrets.js';
import type { TraceEvent } from '../../src/core/trace.js';
import { UsageError } from '../../src/core/usage-error.js';
import { noteIgnoredFiles } from '../../src/node/ignored-files.js';
import { isVariant } from '../../src/node/variants.js';
import { SIMULATION_OPTIONS, withSettings } from '../../src/simulation-api/settings.js';
import type { SimulationOptions } from '../../src/simulation-api/sim.js';
import { isForeign } from '../files/foreign-files.js';
import { noteEnvironment } from '../output/secret-sources.js';
import { CaveatCounts } from '../runs/caveat-counts.js';
import { tuneEngine } from '../runs/engine-flags.js';
import { checkSeeds, type SeedFailure, type SeedOptions, seedNotice, seedsOf } from './check-seeds.js';
import { withConfig } from './config-checks.js';
import { caveatMessage, earlyMessage, failureMessage, severalFailures } from './failure-message.js';
import { withFreshModules } from './fresh-modules.js';
import { joinedCaveats } from '../../reports/caveat-lines.js';
import { outputLines } from '../../reports/logs.js';
import { assertionIn } from '../../reports/headline.js';
import { forRunner } from '../../src/node/assertions/failed-assertions.js';
import { SimulationFailure } from './simulation-failure.js';
import type { SharedModules } from './unrepeated.js';
import { type Variables, withVariables } from '../../reports/shell-command.js';
import { isPowerShell } from '../output/shell.js';

export interface CheckOptions extends SeedOptions, Omit<SimulationOptions, 'faults' | 'needsPassingRun'> {}

const { needsPassingRun: _ofStorms, ...OF_RUNS } = SIMULATION_OPTIONS;

export const CHECK_OPTIONS: OptionNames<CheckOptions> = { seeds: true, keep: true, ...OF_RUNS };

/** The test that runs a check. */
export interface CheckingTest {
  readonly file: string;
  /** Aborts when the test runner has given up on the test. */
  readonly signal?: AbortSignal;
  /** Whether the test runner prints a diff of an error's `actual` and `expected`. */
  readonly printsDiffs?: boolean;
  /** For a test runner whose hooks and assertions take part in each run. */
  readonly runs?: {
    adapt(scenario: Scenario): Scenario;
    /** Gets the run that the test fails with, and returns further lines for its message. */
    reported(run: Run, isFirst: boolean, trace: readonly TraceEvent[]): readonly string[];
    readonly sharedModules: SharedModules | undefined;
    /** Called once, when the test has passed. */
    caveats(): readonly Caveat[];
  };
  /** The command that runs it again: with one seed, or with all seeds and kept cases. */
  again(seed: Seed | undefined): string;
}

/** A usage error may quote options, or the output of a program. */
function throwMasked(error: unknown): never {
  if (error instanceof UsageError) {
    error.stack = withoutSecrets(error.stack ?? '');
    error.message = withoutSecrets(error.message);
  }
  throw error;
}

/** The test file whose checks have run last. Its top level may have made or read private files. */
let latestFile: string | undefined;

/** Loaded only for a failure, or for a command of its page. */
const testPage = () => import('./test-page.js');

/** The case that KELPIE_CASE names, if it belongs to this simulation. The other tests run as usual. */
async function givenCaseOf(name: string, scenario: Scenario): Promise<{ address: string; run: Case; variables: Variables } | undefined> {
  const { KELPIE_CASE: address = '', KELPIE_WITHOUT_FAULTS: without = '' } = process.env;
  if (address === '' && without !== '') throw new UsageError('KELPIE_WITHOUT_FAULTS needs KELPIE_CASE; set that to a page or a case file');
  const run = address === '' ? undefined : await (await testPage()).givenCase(address, scenario);
  if (run === undefined) return undefined;
  console.warn(`${name}: only the case in ${address} runs, because KELPIE_CASE names it`);
  return { address, run, variables: { KELPIE_CASE: address, ...(without !== '' && { KELPIE_WITHOUT_FAULTS: without }) } };
}

/**
 * Throws UsageError for a wrong option, and for a wrong value of KELPIE_SEED or KELPIE_SEEDS. Returns the function that runs the seeds.
 * @param caller names the user's call in errors.
 * @param isExported whether `replay` may find the simulation in the module that declares it.
 */
export function checkOf(
  caller: string,
  given: Scenario,
  options: CheckOptions,
  isExported: boolean,
): (test: CheckingTest) => Promise<void> {
  const name = given.summary;
  checkTestOptions(`${caller} '${name}'`, options, CHECK_OPTIONS);
  const { seeds: _seeds, keep: _keep, ...settings } = options;
  const scenario = withSettings(`${caller} '${name}'`, given, settings);
  seedsOf(options, process.env);
  // A case has its faults and its network, but `replay` would take these settings from the module.
  const isReplayable =
    isExported &&
    !isVariant(given) &&
    [settings.timeoutMs, settings.crashesMax, settings.failsOnCrash, settings.mayThrow, settings.invariants, settings.specs].every(
      (one) => one === undefined,
    );
  const source = isReplayable ? (given.definedIn ?? given.declaredIn) : undefined;

  // The paths of the test's own specs start at its file, which is known only when it runs.
  const besideTest = async (file: string): Promise<Scenario> => {
    if (settings.specs === undefined) return scenario;
    const { located } = await import('../tla/spec-mapping.js');
    return withSettings(`${caller} '${name}'`, given, { ...settings, specs: settings.specs.map((spec) => located(spec, [file])) });
  };

  return async (test) => {
    const { file, signal } = test;
    const caveats = new CaveatCounts();
    const output: Printed[] = [];
    const printOutput = (): void => {
      if (output.length > 0) console.log(outputLines(output).join('\n'));
    };
    const context = {
      onOutput: (printed: Printed) => void output.push(printed),
      directory: dirname(file),
      signal,
      onRun: (run: Run) => caveats.add(run.caveats),
      onCaveat: (caveat: Caveat, runs: number) => caveats.add([caveat], runs),
      sharedModules: test.runs?.sharedModules,
      onSlowFailure: (run: Run, isKeptCase: boolean) =>
        console.warn(withoutSecrets(earlyMessage(name, run, test.again(isKeptCase ? undefined : run.case.seed)))),
    };
    const notice = seedNotice(process.env);
    if (notice !== undefined) console.warn(`${name}: ${notice}`);
    noteEnvironment();
    if (file !== latestFile) noteIgnoredFiles(isForeign);
    latestFile = file;
    tuneEngine(1);
    const { scenario: own, configInvariants } = await withConfig(await besideTest(file), file).catch(throwMasked);
    const loaded = isVariant(given) ? own : await withFreshModules(own, file);
    const givenCase = await givenCaseOf(name, scenario).catch(throwMasked);
    const failure = await checkSeeds(test.runs?.adapt(loaded) ?? loaded, options, process.env, {
      ...context,
      configInvariants,
      given: givenCase,
    }).catch((error: unknown) => {
      printOutput();
      throwMasked(error);
    });
    if (failure === undefined) {
      printOutput();
      caveats.add(test.runs?.caveats());
      for (const caveat of joinedCaveats(caveats.all())) console.warn(withoutSecrets(caveatMessage(name, caveat)));
      return;
    }
    const failed = failure.unrepeated ?? failure.run;
    // A test runner prints one diff, after the whole message.
    const assertion = test.printsDiffs === true && failure.others === undefined ? assertionIn(failed) : undefined;
    const compared = assertion && forRunner(assertion);
    const reportOf = async (one: SeedFailure): Promise<string> => {
      const ofSeed = one.file === undefined ? test.again(one.seed) : undefined;
      const ofTest = test.again(undefined);
      const again = ofSeed ?? withVariables(givenCase?.variables ?? {}, ofTest, isPowerShell());
      const module = source === file ? undefined : source;
      const page = await (await testPage()).offerPage(one, { file, scenario, module, ofTest, ofSeed });
      const report = [failureMessage(name, one, again, compared?.details), page];
      if (one.file === undefined && one.run.verdict !== 'nondeterminism') {
        const { offerCase } = await import('./kept-cases.js');
        report.push(...(await offerCase(one, { file, module, again })));
      }
      return report.join('\n');
    };
    const failures = [failure, ...(failure.others ?? [])];
    const reports = await Promise.all(failures.map(reportOf));
    const lines = failures.length === 1 ? reports : [severalFailures(name, failures, reports)];
    lines.push(...(test.runs?.reported(failed, failure.isFirst === true, failure.trace) ?? []));
    // A test runner would print it before the failure.
    if (output.length > 0) lines.push('', ...(await (await import('./kept-output.js')).offerOutput(output, failure.run, file)));
    throw Object.assign(new SimulationFailure(lines.join('\n'), { ...failure, run: failed }), compared?.comparison);
  };
}
