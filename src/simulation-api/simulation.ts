/** `simulation()`: a scenario whose one client is the user's function, which starts the hosts itself. */
import { Attached } from '../core/attached.js';
import type { Environment } from '../core/environment.js';
import type { HostHandle, HostOptions } from '../core/hosts.js';
import type { Scenario, Stage } from '../core/scenario.js';
import type { Scenario as UserScenario } from '../core/user-scenario.js';
import type { Micros, NodeId, Platform, Random } from '../core/ports.js';
import type { Caveat, Operation, Workload } from '../core/run.js';
import type { Capability, Seam } from '../core/seams.js';
import type { Watching } from '../core/watching.js';
import { UsageError } from '../core/usage-error.js';
import { NO_BASELINE } from '../core/workload-audit.js';
import { Checks } from './running-checks.js';
import { statedChecks, statedGoal } from './checks.js';
import { discover, type Discovery, type Found, firstLatencyOf } from './discovery.js';
import { idOf } from './id.js';
import { type HandlerJudge, topicOfMessage } from './host-context.js';
import { hostStarter, type ProgramReports } from './host-starter.js';
import { addedMicros, NO_PACE } from './pace.js';
import { repeatingRandom } from './repeating-random.js';
import { micros, type Sim, type SimulationOptions, type SimulationProgram } from './sim.js';
import { Callers } from './callers.js';
import { Judge } from './calls/judge.js';
import { CallsOfRun } from './calls/sim-calls.js';
import { drawValue, FIRST_VALUE, type ValuePath } from './values.js';
import { checkOptions, checkTestOptions, type OptionNames, rejectInput } from '../core/options.js';
import { checkNoLateOptions, SIMULATION_OPTIONS, withSettings } from './settings.js';
import { ANY_POINT } from '../sim/injection/buggify-points.js';
import { FIRST_RUN_PASSES } from '../sim/run/asked.js';
import { leftoversBySim } from './leftovers.js';
import { linkControl } from './links.js';
import { randomOf } from '../sim/random.js';
import { drawRollout } from '../core/rollout.js';
import { nothingToRollOut, rolloutKindsIn } from './host-versions.js';

/** The machine on which the user's function runs. Faults never act on it. */
const TEST_HOST: NodeId = 'test';
const TIMEOUT_MS = 60_000;
/** Chaos phases to draw from, as multiples of how long the function takes without faults. */
const CHAOS_FACTORS: readonly number[] = [1, 1, 2, 4];
const CHAOS_MICROS_MIN: Micros = 100_000;
const SKEW_MICROS_MAX: Micros = 500_000;
const DRIFT_PPM_MAX = 500;

const UNSEEN_PREVIOUS: Caveat = {
  id: 'never-checked/previous',
  text: "No seed has a rollout, because no host with the option 'previous' ran in the first run without faults. Start one in every run.",
};

const failedAtFirst = (failure: string): string =>
  `No seed fails, but the run before them does, which has no faults: ${failure}. Unless the test needs its faults, run it with check or simTest and faults: 'none' for its report.`;

const NO_ROLLOUT = 'No seed has a rollout, since some test only the current version. Run more seeds.';

const EVENTUALLY_OPTIONS: OptionNames<Parameters<Sim['eventually']>[2]> = { withinMs: true, intervalMs: true };

export interface SimulationParts {
  readonly program: SimulationProgram;
}

export interface Simulation extends UserScenario {
  readonly parts: SimulationParts;
  readonly name: string;
}

interface SimulationWorkload extends Workload {
  /** Hosts that faults may act on, in the order in which they are started. */
  readonly hosts: readonly NodeId[];
  /** Which value each `sim.draw` returns, by the number of the draw. Shrinking replaces them with simpler ones. */
  readonly values: Readonly<Record<string, ValuePath>>;
}

export interface StartedHost {
  readonly handle: HostHandle<unknown>;
  readonly options: HostOptions;
}

/** One run, as a driver sees it. */
export interface Running {
  readonly sim: Sim;
  readonly checks: Checks;
  readonly stage: Stage;
  readonly started: ReadonlyMap<NodeId, StartedHost>;
}

/** Continues where the user's function returns, with generated operations and its own phases. */
interface Driver {
  readonly clients: number;
  readonly clientHosts: readonly NodeId[];
  /** Lengths of the chaos phase to draw from. */
  readonly chaosMicros: readonly Micros[];
  draw(random: Random, chaosMicros: Micros): readonly Operation[];
  /** The operations of the run that finds the hosts, and of `explore`. */
  sample(random: Random, chaosMicros: Micros): readonly Operation[];
  run(running: Running, returned: unknown): Promise<void>;
}

interface Definition {
  /** Names it in messages. */
  readonly owner: string;
  readonly name: string;
  readonly options: SimulationOptions;
  readonly program: (sim: Sim) => unknown;
  readonly driver?: Driver;
}

/** Of a driver's operations, `explore` takes only the first few. */
const EXPLORED_OPERATIONS = 4;

const chaosLengths = (workloadMicros: Micros): readonly Micros[] =>
  CHAOS_FACTORS.map((factor) => Math.max(CHAOS_MICROS_MIN, factor * workloadMicros));

const workloadOf = ({ workload }: Pick<Stage, 'workload'>): SimulationWorkload => workload as SimulationWorkload;

export function simulation(name: string, program: SimulationProgram): Simulation;
export function simulation(name: string, options: SimulationOptions, program: SimulationProgram): Simulation;
export function simulation(name: string, first: SimulationOptions | SimulationProgram, second?: SimulationProgram): Simulation {
  const [options, program] = typeof first === 'function' ? [{}, first] : [first, second];
  if (typeof program !== 'function')
    throw new UsageError(`simulation '${name}' needs a function, as in simulation('${name}', async (sim) => { ... })`);
  const owner = `simulation '${name}'`;
  if (typeof first === 'function') checkNoLateOptions('simulation', name, second);
  else if (options !== undefined) checkTestOptions(owner, options, SIMULATION_OPTIONS);
  return simulationOf({ owner, name, options: options ?? {}, program });
}

export function simulationOf({ owner, name, options, program, driver }: Definition): Simulation {
  const id = idOf(name);
  let discovery: Discovery = {
    hosts: [],
    clients: [],
    outside: [],
    upgraded: [],
    callsRollOut: false,
    requestMicros: [],
    goals: [],
    offers: [],
    sendsDatagrams: true,
    micros: 0,
    pace: NO_PACE,
    baseline: NO_BASELINE,
  };
  const checks = new Attached<object, Checks>();
  /** Hosts with `restart: 'always'`. The trace does not show that. */
  const repeating = new Set<NodeId>();

  const workloadNow = (operations: readonly Operation[] = []): SimulationWorkload => ({
    nodes: discovery.hosts.length,
    clients: operations.reduce((most, { client }) => Math.max(most, client), driver?.clients ?? 1),
    operations,
    hosts: discovery.hosts,
    values: {},
  });

  const sample = (): readonly Operation[] => driver?.sample(randomOf(0), Math.min(...driver.chaosMicros)) ?? [];

  async function runTestFunction(this: Simulation | undefined, platform: Platform, stage: Stage<SimulationParts>): Promise<void> {
    const running = new Checks(platform, stage, scenario.environment);
    checks.set(stage, running);
    const callers = new Callers(platform, runTestFunction.name);
    const started = new Map<NodeId, StartedHost>();
    const onStart = (node: NodeId, given: HostOptions, handle: HostHandle<unknown>): void => {
      if (given.restart === 'always') repeating.add(node);
      started.set(node, { handle, options: given });
    };
    const atEnd: (() => void)[] = [];
    const reports: ProgramReports = {
      asked: (asked) => stage.asked(asked),
      caveat: (caveat) => stage.caveat(caveat),
      atEnd: (callback) => void atEnd.push(callback),
    };
    const handlers: HandlerJudge = {
      rule: running.errors,
      isDisturbed: () => stage.isDisturbed(),
      fail: (error: Error) => running.thrown(error),
    };
    const host = hostStarter(stage.hosts, scenario.environment, callers, onStart, handlers, reports);
    const sim = simOf(platform, stage, running, callers, host, scenario.environment);
    leftoversBySim.set(sim, callers.leftovers);
    const returned: unknown = await stage.parts.program(sim);
    if (driver !== undefined) await driver.run({ sim, checks: running, stage, started }, returned);
    const hasPrevious = [...started.values()].some(({ options: given }) => 'previous' in given);
    if (discovery.upgraded.length === 0 && hasPrevious) stage.judged('previous', UNSEEN_PREVIOUS);
    if (discovery.upgraded.length === 0 && !hasPrevious && (discovery.callsRollOut || this?.rollouts !== undefined))
      rejectInput(nothingToRollOut(owner, discovery.callsRollOut ? 'sim.rollOut()' : 'rollouts', "the option 'previous' of a host"));
    if (discovery.upgraded.length > 0 && this?.rollouts?.length !== 0)
      stage.asked({ id: 'rollout', ...(stage.rollout === undefined && { missing: NO_ROLLOUT }) });
    // A simulation may assert or await its faults. A workload never does.
    if (discovery.failure !== undefined)
      stage.asked({ id: FIRST_RUN_PASSES, missing: failedAtFirst(discovery.failure), ...(driver && { isRequired: true }) });
    for (const callback of atEnd) callback();
    running.ended();
  }

  const usual: Scenario<SimulationParts> & Pick<Simulation, 'name'> = {
    id,
    name,
    summary: name,
    get offers(): readonly Capability[] {
      return discovery.offers;
    },
    // A test has few messages, and a copy of any of them shows the bug.
    get aimsAt(): readonly Seam[] {
      return discovery.offers.includes('aws') ? ['aws'] : [];
    },
    get sendsDatagrams(): boolean {
      return discovery.sendsDatagrams;
    },
    get clientHosts(): readonly NodeId[] {
      return discovery.clients;
    },
    invariants: [statedChecks],
    get sometimes() {
      return Object.fromEntries(discovery.goals.map((goal) => [goal, statedGoal(goal)]));
    },
    get chaosMicros() {
      return driver?.chaosMicros ?? chaosLengths(discovery.micros);
    },
    chaosMicrosOn(network, quantumMicros) {
      return (
        driver?.chaosMicros ?? chaosLengths(discovery.micros + addedMicros(discovery.pace, network, quantumMicros, firstLatencyOf(this)))
      );
    },
    parts: { program: program as SimulationProgram },
    ...(driver && { leadsPhases: true }),
    faults: 'none',
    buggify: { [ANY_POINT]: 'every point that the program names' },
    ambient: 'adopt',
    startsHosts: true,
    isOpenEnded: true,
    auditBaseline: () => discovery.baseline,
    preparedAnswers: () => discovery.serverAnswers,
    endsWithClients: true,
    convergenceMicros: micros(TIMEOUT_MS),
    async prepare(watching, discovered = {}, later) {
      repeating.clear();
      if (discovered.value !== undefined) return void (discovery = discovered.value as Discovery);
      const take = (found: Found | undefined): void => {
        if (found === undefined) return;
        discovered.value = discovery = found.discovery;
        if (found.run !== undefined) discovered.firstRun?.ran(found.run);
      };
      const driven = driver && { workload: workloadNow(sample()), clientHosts: driver.clientHosts };
      const first = await discover(this, watching, repeating, driven, discovered.firstRun?.randomLabel);
      take(first);
      if (first.withUnawaited === undefined) return;
      const second = async (own: Watching | undefined): Promise<void> => take(await first.withUnawaited?.(own));
      await (later === undefined ? second(watching) : later(second));
    },
    topicOf: topicOfMessage,
    clientName: () => TEST_HOST,
    draw: (random, chaosMicros) => workloadNow(driver?.draw(random, chaosMicros)),
    drawRollout(random, { operations }) {
      const { upgraded: hosts, callsRollOut } = discovery;
      if (hosts.length === 0) return undefined;
      const workMicros = operations.length === 0 ? discovery.micros : Math.max(...operations.map(({ atMicros }) => atMicros));
      // A function may wait for most of its time, before or after its requests.
      const followsRequests = operations.length === 0 && !callsRollOut && random.fork('after a request').chance(1, 2);
      const requests = followsRequests ? discovery.requestMicros.map((atMicros) => ({ atMicros })) : [];
      const kinds = rolloutKindsIn(owner, this.rollouts);
      const rollout = drawRollout(random.fork('upgrade'), { kinds, hosts, workMicros, operations: requests });
      if (rollout === undefined || !callsRollOut) return rollout;
      return { ...rollout, awaitsCall: true, atMicros: random.fork('delay').between(0, Math.floor(rollout.gapMicros / 2)) };
    },
    // Only the chaos phase is searched. It ends when the function does.
    small: () => ({
      workload: workloadNow(sample().slice(0, EXPLORED_OPERATIONS)),
      chaosMicros: scenario.convergenceMicros,
      readyMicros: 0,
      seed: 0,
    }),
    budget: (workload, chaosMicros) => ({
      nodes: workloadOf({ workload }).hosts,
      // Like the test, outside services may be cut off but are never killed.
      clients: [TEST_HOST, ...discovery.outside],
      clientHosts: discovery.clients,
      outside: discovery.outside,
      usesDatabase: discovery.offers.includes('database'),
      downMax: 1,
      lyingDisksMax: 0,
      clockSkewMicrosMax: SKEW_MICROS_MAX,
      clockDriftPpmMax: DRIFT_PPM_MAX,
      steps: discovery.pace.steps,
      chaosMicros,
    }),
    serve: () => Promise.reject(new Error('a simulation starts its hosts itself')),
    client: runTestFunction,
    settled: (stage) => checks.get(stage)?.settled(),
  };
  const scenario = withSettings(owner, usual, options);
  return scenario;
}

function simOf(
  platform: Platform,
  stage: Stage<SimulationParts>,
  checks: Checks,
  callers: Callers,
  host: Sim['host'],
  environment: Environment | undefined,
): Sim {
  const { clock, random, tracer } = platform;
  const { hosts } = stage;
  const begun = clock.monotonicMicros();
  const values = random.fork('values');
  let drawn = 0;
  let calls: CallsOfRun | undefined;
  return {
    host,
    async rollOut() {
      tracer.emit({ type: 'rollout.call' });
      await stage.rollout?.complete();
    },
    ...linkControl(hosts),
    buggify: (name) => hosts.buggify(name),
    sleep: (ms) => callers.sleep(ms),
    now: () => (clock.monotonicMicros() - begun) / 1_000,
    random: repeatingRandom(random),
    calls: () =>
      (calls ??= new CallsOfRun(new Judge(stage, checks, environment, callers.leftovers), random.fork('calls'))).begin(callers.process()),
    draw(arbitrary) {
      const number = String(drawn++);
      const { value, text } = drawValue(arbitrary, values.fork(number), workloadOf(stage).values[number] ?? FIRST_VALUE);
      tracer.emit({ type: 'drawn', number, value: text });
      return value;
    },
    assert: (condition, message) => checks.assert(condition, message),
    always: (name, check) => checks.always(name, check),
    eventually(name, check, options) {
      checkOptions('sim.eventually', options, EVENTUALLY_OPTIONS);
      const intervalMicros = options?.intervalMs === undefined ? undefined : micros(options.intervalMs);
      return checks.eventually(name, check, { withinMicros: micros(options?.withinMs), intervalMicros }, callers.waiter());
    },
    history: (model, options) => checks.history(model, options),
    // `a?.b` may be undefined, which is no omitted condition.
    sometimes: (name, ...condition) => checks.sometimes(name, condition.length === 0 || condition[0]),
  };
}
