/** Turns the arguments of `simTest` into tests of Vitest. */
import { beforeAll, type RunnerTestCase, type TestContext } from 'vitest';
import type { Callable } from '../../../src/core/ambient.js';
import { checkTestOptions, knownOptions, type OptionNames } from '../../../src/core/options.js';
import type { Scenario } from '../../../src/core/scenario.js';
import { UsageError } from '../../../src/core/usage-error.js';
import { simulation } from '../../../src/node/simulation.js';
import { checkNoLateOptions } from '../../../src/simulation-api/settings.js';
import type { Sim, SimulationProgram } from '../../../src/simulation-api/sim.js';
import { CHECK_OPTIONS, type CheckOptions, checkOf } from '../check.js';
import { seedsOf } from '../check-seeds.js';
import { vitestCommand } from '../runner-command.js';
import { withProgramsKnown } from '../vitest-programs.js';
import { checkVitest, collecting, runtimeConfig } from './internals.js';
import { withSourceOf } from './run-fixtures.js';
import type { TestTimeout } from './run-timeout.js';
import type { SimTestOptions } from './sim-test-types.js';
import { takeHooks } from './suite-hooks.js';
import { TestRuns } from './test-runs.js';
import { withNodeBytes } from './node-bytes.js';

/** `test` with its modifiers, or a table of it. */
export interface Declarer {
  /** Takes a name, options and a function, whose last argument is the context. */
  readonly declare: Callable;
  /** Whether the function of the test names fixtures in the place where Vitest looks for them. */
  readonly readsFixtures: boolean;
  argumentsOf(row: unknown, sim: Sim, body: Callable): readonly unknown[];
}

const TIMEOUT_MS = 120_000;
/** The longest delay of a timer. */
const TIMEOUT_MS_MAX = 2 ** 31 - 1;

const OF_VITEST = {
  timeout: true,
  retry: true,
  repeats: true,
  concurrent: true,
  sequential: true,
  skip: true,
  only: true,
  todo: true,
  fails: true,
  tags: true,
  meta: true,
} as const;
const OPTIONS: OptionNames<SimTestOptions> = { ...CHECK_OPTIONS, ...OF_VITEST };

interface Task {
  readonly name: string;
  readonly suite?: Task | undefined;
}

const namesOf = ({ name, suite }: Task): readonly string[] => [...(suite === undefined ? [] : namesOf(suite)), name];

/** Undefined for a name. */
function givenScenario(first: unknown, body: unknown): Scenario | undefined {
  if (typeof first === 'string' || (typeof first === 'function' && body !== undefined)) return undefined;
  const scenario = first as Scenario | undefined;
  if (typeof scenario?.client !== 'function') {
    throw new UsageError('simTest takes a simulation, or a name and a function; check that the simulation is exported and imported');
  }
  if (body !== undefined)
    throw new UsageError(`simTest '${scenario.summary}' got a simulation and a function, which would never run; remove one`);
  return scenario;
}

/** A test without Latin letters or digits in its name has the id `test`, which its kept cases contain. */
const simulationNamed = (name: string, body: unknown): Scenario =>
  Object.assign(simulation(/[a-z\d]/i.test(name) ? name : `test ${name}`, body as SimulationProgram), { summary: name });

/** A number after the function is what one test may take, and so one seed. */
function timeoutOf(options: SimTestOptions, last: unknown): number {
  if (typeof last !== 'number') return options.timeout ?? TIMEOUT_MS;
  return last === 0 ? 0 : Math.min(TIMEOUT_MS_MAX, Math.max(TIMEOUT_MS, last * seedsOf(options, process.env).length));
}

/** What one run may take in simulated time, as `test` would in real time. */
function runTimeoutOf({ timeout, timeoutMs }: SimTestOptions, last: unknown): TestTimeout {
  const usual = timeoutMs === undefined ? (timeout ?? collecting.getCurrentSuite().options?.timeout ?? runtimeConfig().testTimeout) : 0;
  return typeof last === 'number' ? { ms: last, isOwn: true } : { ms: usual, isOwn: false };
}

export function declareTest(declarer: Declarer, first: unknown, second: unknown = {}, third?: unknown): void {
  const isBodyFirst = typeof second === 'function';
  const options = (isBodyFirst ? {} : second) as SimTestOptions;
  const body = (isBodyFirst ? second : third) as Callable | undefined;
  const scenario = givenScenario(first, body);
  const name = scenario?.summary ?? (typeof first === 'function' ? first.name : String(first));
  if (isBodyFirst) checkNoLateOptions('simTest', name, typeof third === 'number' ? undefined : third);
  checkTestOptions(`simTest '${name}'`, options, OPTIONS);
  const ofRuns = knownOptions<CheckOptions>(options, CHECK_OPTIONS);
  const runTimeout = runTimeoutOf(options, third);
  const checks = new Map<RunnerTestCase, ReturnType<typeof checkOf>>();

  async function test(...args: readonly unknown[]): Promise<void> {
    const { task, signal } = args.at(-1) as TestContext;
    checkVitest(task);
    const file = task.file.filepath;
    const runs = new TestRuns(task, body && ((sim) => body(...declarer.argumentsOf(args[0], sim, body))), runTimeout);
    const check = checks.get(task);
    if (check === undefined)
      throw new UsageError(`this Vitest has not listed the test '${name}' in its suite; use check(), or update kelpie-dst`);
    const runSeeds = (): Promise<void> =>
      check({ file, signal, runs, printsDiffs: true, again: (seed) => vitestCommand(file, namesOf(task), seed) });
    await withNodeBytes(() => withProgramsKnown(file, () => runs.test(runSeeds)));
  }

  const checkNamed = (own: string): ReturnType<typeof checkOf> =>
    checkOf('simTest', scenario ?? simulationNamed(own, body), ofRuns, scenario !== undefined);
  // First, so that a wrong option or seed declares no test, and is an error even if a filter would skip it.
  const early = (scenario ?? body) === undefined ? undefined : checkNamed(name);
  const { tasks } = collecting.getCurrentSuite();
  const declaredBefore = tasks.length;
  const source = declarer.readsFixtures && body !== undefined ? body : () => undefined;
  declarer.declare(name, { ...knownOptions(options, OF_VITEST), timeout: timeoutOf(options, third) }, withSourceOf(source, test));
  for (const task of tasks.slice(declaredBefore)) {
    if ((scenario ?? body) === undefined && (task.mode === 'todo' || task.mode === 'skip')) continue;
    checks.set(task, task.name === name && early !== undefined ? early : checkNamed(task.name));
    // Hooks may still be declared after the test.
    beforeAll(() => takeHooks(task));
  }
}
