/** A definition as a scenario. The plan of a run is in the workload of its case, so every command that takes a case can replay a finding. */
import { dirname } from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import type { Environment } from '../core/environment.js';
import { describing } from '../core/event-descriptions.js';
import type { HostHandle } from '../core/hosts.js';
import { keepIgnored } from '../core/ignored-input.js';
import type { Platform } from '../core/ports.js';
import type { Case, Caveat, FaultDraw, Workload } from '../core/run.js';
import type { Scenario, Stage } from '../core/scenario.js';
import type { Step } from '../core/steps.js';
import { canonical, type Sentences } from '../core/trace.js';
import { UsageError } from '../core/usage-error.js';
import { messageOf } from '../core/values.js';
import type { Watching } from '../core/watching.js';
import { nodeEnvironment } from '../node/environment.js';
import { currentProcess } from '../node/process/current-process.js';
import { simulation } from '../node/simulation.js';
import type { Simulated, SimulateOptions } from '../sim/simulate-options.js';
import { simulate } from '../sim/simulate.js';
import { plainCase } from '../simulation/discovery.js';
import { hostStarter } from '../simulation/host-starter.js';
import { Checks } from '../simulation/running-checks.js';
import { objectionText } from './comparison.js';
import { checkDefinition, type RacesDefinition } from './definition.js';
import { Comparer } from './judge/comparer.js';
import { type Baseline, Judge } from './judge/judge.js';
import { withLearned } from './judge/volatile.js';
import type { AppStep, Observation } from './observation.js';
import { type Plan, PLAN } from './plan.js';
import { Service, type Snapshot, type SnapshotUse } from './service/service.js';
import { type RacesEvent, TrialStage } from './service/stage.js';
import { Tap } from './service/tap.js';
import { serialOf } from './trial.js';
import { playerOf, samplesOfCase, trialKindOf } from './trials/lookup.js';

const ID = 'races';
const TIMEOUT_MS = 3_600_000;
/** No trial has it. A run with the seed of its snapshot would generate the same ids again. */
const SETUP_SEED = Number.MAX_SAFE_INTEGER;
const OUTPUT_LINES_MAX = 20;

const MISSED: Caveat = {
  id: 'races/not-held',
  text: "The app no longer sends the message at which this case holds or interrupts it, so the case has tried nothing. Run 'kelpie-dst races' again.",
};

const SENTENCES: Sentences<RacesEvent> = {
  'races.send': ({ name, isRetry }) => `${isRetry ? 'retries' : 'sends'} the request ${name}`,
  'races.hold': ({ name, message }) => `holds ${name} back before: ${message}`,
  'races.release': () => 'releases what it has held back',
  'races.end': () => 'reads the state',
};

export interface Observed extends Simulated {
  /** Undefined if the run has failed before its end. */
  readonly observation: Observation | undefined;
  /** Why the description is wrong or the service did not start. */
  readonly mistake: string | undefined;
  readonly steps: readonly AppStep[];
  /** The messages that workers have sent meanwhile. */
  readonly workerSteps: readonly AppStep[];
  /** The last lines that the app has printed. */
  readonly output: readonly string[];
}

/** Taken from the module again for each run, so that the fakes in it have no state from the run before. */
interface Parts {
  readonly program: () => RacesDefinition | Promise<RacesDefinition>;
}

export interface RacesScenario extends Scenario<Parts> {
  /** Runs a case without judging it. */
  observe(run: Case, options: Pick<SimulateOptions, 'faults' | 'keepAlive'> & Watching): Promise<Observed>;
  /** Saves `prepareCase` the serial runs of this case. */
  assume(run: Case, baselines: readonly Baseline[]): void;
}

export const isRacesScenario = (scenario: Scenario): scenario is RacesScenario => 'observe' in scenario;

export function caseOf(plan: Plan, seed: number, faults: readonly FaultDraw[] = []): Case {
  const plain = plainCase({ id: ID, convergenceMicros: TIMEOUT_MS * 1_000 });
  const hosts = faults.flatMap(({ before }) => before?.host ?? []);
  return {
    ...plain,
    seed,
    faults,
    workload: { ...plain.workload, nodes: hosts.length, hosts, plan: JSON.parse(JSON.stringify(plan)) as never },
  };
}

const planOf = (workload: Workload): Plan => workload['plan'] as unknown as Plan;

/** What the run in this thread has so far. */
interface Current {
  tap?: Tap;
  stage?: TrialStage;
  observation?: Observation;
  mistake?: string;
}

/** Without colors, and with only the top of each stack. */
function outputOf(apps: readonly HostHandle<number>[]): readonly string[] {
  const lines = apps.flatMap(({ logs }) => logs).map((line) => stripVTControlCharacters(line));
  return lines.filter((_, at) => ![at, at - 1, at - 2].every((one) => /^\s+at /.test(lines[one] ?? ''))).slice(-OUTPUT_LINES_MAX);
}

/** @param sinceMicros when the app got the request */
function stepOf(
  { operation: { kind, peer, object }, host, step, occurrence, atMicros }: Step,
  tap: Tap,
  sinceMicros: number,
): AppStep | undefined {
  const common = { address: { host, step, occurrence }, atMs: (atMicros - sinceMicros) / 1_000 };
  if (kind === 'disk' || kind === 'timer') return { ...common, kind, object };
  if (kind !== 'send') return undefined;
  if (tap.sending !== undefined) return { ...common, kind: 'message', object: tap.sending.signature };
  return peer === 'test' ? { ...common, kind: 'response', object } : undefined;
}

/** @param file with the definition */
export function racesScenario(definition: RacesDefinition, file: string): RacesScenario {
  const ignored = checkDefinition(definition);
  const base = simulation(ID, { timeoutMs: TIMEOUT_MS }, () => undefined);
  let current: Current = {};
  let known: { readonly key: string; readonly baselines: readonly Baseline[] } | undefined;
  const remembered = new Map<string, unknown>();
  let hasLayouts = false;
  /** `value` is undefined if the setup allows none, and a function while it is being taken. */
  let snapshot: { readonly key: string; value: SnapshotUse } | undefined;
  const keyOf = ({ seed, workload }: Case): string => canonical([seed, workload['plan']]);
  const environment: Environment = {
    ...nodeEnvironment,
    attach(process) {
      if (process.node !== 'test') current.tap?.attach(process);
      return nodeEnvironment.attach(process);
    },
  };

  async function client(platform: Platform, stage: Stage<Parts>): Promise<void> {
    const { trial, habits, rules } = planOf(stage.workload);
    const tap = new Tap(habits, () => platform.clock.monotonicMicros() / 1_000);
    const own: Current = { tap };
    current = own;
    try {
      const fresh = await stage.parts.program();
      const service = new Service(fresh, { host: hostStarter(stage.hosts, environment), tap, directory: dirname(file), remembered });
      own.stage = new TrialStage(service, platform, habits.usesSnapshot ? snapshot?.value : undefined);
      own.observation = await playerOf(trial).play(trial, own.stage);
    } catch (error) {
      // The error of a host that has ended goes on with its output.
      const message = messageOf(error).replace(/^(host .* has ended.*)\n[\s\S]*/, '$1');
      // A misspelled option is a likely cause, and no report will list it.
      own.mistake = [message, ...ignored.map(({ text }) => text)].join('\n');
      throw error;
    }
    if (rules === undefined) return;
    if (own.stage.hasMissed) currentProcess('races').caveat(MISSED);
    if (known === undefined) throw new Error('the serial runs of this case are missing; it must be run by a command');
    const comparer = new Comparer(
      withLearned(
        rules,
        known.baselines.map(({ outcomes }) => outcomes),
      ),
    );
    const objection = trialKindOf(trial).assess(trial, own.observation, new Judge(comparer, known.baselines));
    if (objection !== undefined) new Checks(platform, stage).assert(false, objectionText(trial, objection, comparer));
  }

  /** Learns the layouts and takes the snapshot in runs of their own, so that no other trace depends on which run came first in the thread. */
  async function prepare(run: Case, watching: Watching): Promise<void> {
    const { habits } = planOf(run.workload);
    const setUp = (usesSnapshot: boolean): Promise<unknown> =>
      simulate(caseOf({ trial: serialOf([]), habits: { ...habits, reads: [], counters: [], usesSnapshot } }, SETUP_SEED), {
        ...watching,
        scenario,
        faults: [],
      });
    if (!hasLayouts) await setUp(false);
    hasLayouts = true;
    const key = canonical([habits.background, habits.settleMs, habits.warmUpMs ?? 0]);
    if (!habits.usesSnapshot || snapshot?.key === key) return;
    let taken: Snapshot | undefined;
    snapshot = { key, value: (one) => void (taken = one) };
    await setUp(true);
    snapshot.value = taken;
  }

  const scenario: RacesScenario = {
    ...keepIgnored(base as Scenario, ignored),
    ...(definition.strict === undefined ? {} : { strict: definition.strict }),
    parts: { program: () => definition },
    declaredIn: file,
    environment,
    events: describing(SENTENCES, (type) => (type === 'races.end' ? 20 : 60)),
    client,
    serve: base.serve as never,
    // Trials leave requests unanswered on purpose, and judge the responses themselves.
    auditBaseline: undefined,
    prepare: () => Promise.resolve(),
    draw() {
      throw new UsageError("the file describes races and has no seeds; run it with 'kelpie-dst races FILE'");
    },
    wrongInWorkload(workload) {
      const [issue] = PLAN.safeParse(workload['plan']).error?.issues ?? [];
      return issue === undefined ? undefined : `workload.plan.${issue.path.join('.')}: ${issue.message}`;
    },
    async observe(run, options) {
      await prepare(run, options);
      const [steps, workerSteps]: [AppStep[], AppStep[]] = [[], []];
      let receivedMicros: number | undefined;
      const isIdle = planOf(run.workload).trial.sent.length === 0;
      current = {};
      const onStep = (step: Step): void => {
        const { tap, stage } = current;
        const isApp = tap?.apps[0] === step.host;
        if (stage?.isRacing !== true || tap === undefined || !(isApp || tap.workers.has(step.host))) return;
        if (step.operation.kind === 'receive' && step.operation.peer === 'test') receivedMicros ??= step.atMicros;
        const own = stepOf(step, tap, isIdle ? 0 : (receivedMicros ?? step.atMicros));
        if (own !== undefined && isApp) steps.push(own);
        else if (own?.kind === 'message') workerSteps.push(own);
      };
      const simulated = await simulate(run, { ...options, scenario, onStep });
      const { observation, mistake, stage } = current;
      return {
        ...simulated,
        observation,
        mistake: simulated.badInput ?? mistake,
        steps,
        workerSteps,
        output: outputOf(stage?.service.hosts.apps ?? []),
      };
    },
    assume(run, baselines) {
      known = { key: keyOf(run), baselines };
    },
    async prepareCase(run, watching) {
      const { trial, habits, rules } = planOf(run.workload);
      await prepare(run, watching);
      if (rules === undefined || known?.key === keyOf(run)) return;
      const baselines: Baseline[] = [];
      for (const [serial, samples] of samplesOfCase(trial, habits)) {
        const runs: Observed[] = [];
        for (let nth = 0; nth < samples; nth++)
          runs.push(await scenario.observe(caseOf({ trial: serial, habits }, Number(run.seed) + nth), { ...watching, faults: [] }));
        baselines.push({ serial, outcomes: runs.flatMap(({ observation }) => observation ?? []) });
      }
      scenario.assume(run, baselines);
    },
  };
  return scenario;
}
