/** A definition as a scenario. The plan of a run is in the workload of its case, so every command that takes a case can replay a finding. */
import { dirname, resolve } from 'node:path';
import type { Environment } from '../core/environment.js';
import { describing } from '../core/event-descriptions.js';
import type { Platform } from '../core/ports.js';
import { isServerError } from '../core/real-servers.js';
import type { Case, Caveat, FaultDraw, Run, ServerAnswers, Workload } from '../core/run.js';
import type { Scenario, Stage } from '../core/scenario.js';
import type { Step } from '../core/steps.js';
import { canonical, type Sentences } from '../core/trace.js';
import { UsageError } from '../core/usage-error.js';
import { messageOf } from '../core/values.js';
import type { Watching } from '../core/watching.js';
import { nodeEnvironment } from '../node/environment.js';
import { buildAdviceFor } from '../node/loader/project-build.js';
import { checkNode } from '../node/probes.js';
import { currentProcess } from '../node/process/current-process.js';
import { keyOf as keyOfAnswer, savedAnswer, sealed } from '../servers/lockstep/saved-answers.js';
import { loading, unguarded } from '../sim/guard/gate.js';
import type { SimCalendar } from '../sim/run/calendar.js';
import type { Simulated, SimulateOptions } from '../sim/simulate-options.js';
import { simulate } from '../sim/simulate.js';
import { plainCase } from '../simulation-api/discovery.js';
import { hostStarter } from '../simulation-api/host-starter.js';
import { Checks } from '../simulation-api/running-checks.js';
import { simulation } from '../simulation-api/simulation.js';
import { objectionText } from './comparison.js';
import { checkDefinition, type RacesDefinition } from './definition.js';
import { type ExportedTrial, exportTrial } from './exported-trial.js';
import type { Habits } from './habits.js';
import { Comparer } from './judge/comparer.js';
import { epochMs, setEpoch, USUAL_EPOCH_MS } from './judge/epoch.js';
import { Judge } from './judge/judge.js';
import { withLearned } from './judge/learning.js';
import type { Rules } from './judge/rules.js';
import type { Baseline, Observation } from './observation.js';
import { type Plan, PLAN, sampleOf } from './plan.js';
import { NOT_PLAYED, type Played, Playing } from './service/playing.js';
import { Service, type Snapshot } from './service/service.js';
import { type RacesEvent, TrialStage } from './service/stage.js';
import { Tap } from './service/tap.js';
import { serialOf } from './trial.js';
import { assessTrial, samplesOfCase } from './trials/lookup.js';
import { answerKeyOf } from './answer-key.js';

const ID = 'races';
const TIMEOUT_MS = 7_200_000;
/** No trial has it. A run with the seed of its snapshot would generate the same ids again. */
const SETUP_SEED = Number.MAX_SAFE_INTEGER;

const MISSED: Caveat = {
  id: 'races/not-held',
  text: 'The app no longer sends the message at which this case holds or interrupts it, so this run has tried nothing.',
};

export const hasMissedItsHold = ({ caveats = [] }: Run): boolean => caveats.some(({ id }) => id === MISSED.id);

const SENTENCES: Sentences<RacesEvent> = {
  'races.send': ({ name, isRetry }) => `${isRetry ? 'retries' : 'sends'} the request ${name}`,
  'races.hold': ({ name, message }) => `holds ${name} back before: ${message}`,
  'races.watch': () => 'watches what the service does by itself',
  'races.release': () => 'releases what it has held back',
  'races.disturb': ({ text }) => `disturbs the service: ${text}`,
  'races.breach': ({ rule }) => `finds the rule '${rule}' broken`,
  'races.end': () => 'reads the state',
};

export interface Observed extends Played {
  readonly run: Run;
  /** Why the description is wrong or the service did not start. */
  readonly mistake: string | undefined;
  readonly exported?: ExportedTrial;
  /** For an app in TypeScript that has never listened. */
  readonly buildAdvice?: string;
  /** The description or its config has `failsOnCrash: false`. */
  readonly mayCrash?: true;
}

export interface WarmPlayed extends Played {
  /** Whether a transaction has stayed open, so that the data cannot be restored, or the trial has broken the service. */
  readonly isStuck: boolean;
  /** Why no trial can follow. */
  readonly obstacle: string | undefined;
  /** Signatures of the writes between its requests, which a job may have sent. None for a trial that is meant to outlast jobs. */
  readonly strayWrites: readonly string[];
  /** Simulated time since the setup. */
  readonly ageMs: number;
}

/** Takes the result of a warm trial, and returns the next plan, or undefined to end the run. */
export type NextPlan = (played: WarmPlayed) => Plan | undefined;

/** A longer trial would meet a job in each play. */
const LONG_TRIAL_MS = 60_000;

const NO_PLANS: NextPlan = () => undefined;

/** Taken from the module again for each run, so that the fakes in it have no state from the run before. */
interface Parts {
  readonly program: () => RacesDefinition | Promise<RacesDefinition>;
}

/** What the last run with `SETUP_SEED` has left for the others. */
interface Prepared {
  readonly key: string;
  snapshot?: Snapshot | undefined;
  /** Undefined without a real server. `warm` after a run that went on with trials, which a replay does not make. */
  answers?: ServerAnswers | 'warm' | undefined;
}

export interface RacesScenario extends Scenario<Parts> {
  /** Runs a case without judging it. With `next`, the run is warm: it starts the service, and plays the plans that it gets. */
  observe(run: Case, options: Pick<SimulateOptions, 'faults'> & Watching, next?: NextPlan): Promise<Observed>;
  /** Runs a case until its trial would begin. The result has `exported`. */
  export(run: Case, options: Pick<SimulateOptions, 'faults'> & Watching): Promise<Observed>;
  /** What the last run of this thread has shown. */
  observedIn(simulated: Simulated): Observed;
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

export const planOf = (workload: Workload): Plan => workload['plan'] as unknown as Plan;

const keyOf = ({ seed, workload }: Case): string => canonical([seed, workload['plan']]);
/** The habits on which the data after the setup depends. */
export const setupKeyOf = ({ background, settleMs, warmUpMs = 0 }: Habits): string => canonical([background, settleMs, warmUpMs]);

interface Failed {
  readonly text: string;
  /** Of the problem. A saved answer may have none. */
  readonly id?: string;
}

/** Undefined if the outcome is acceptable. */
function objectionTo({ trial }: Plan, rules: Rules, observation: Observation, baselines: readonly Baseline[]): Failed | undefined {
  const groups = baselines.map(({ outcomes }) => outcomes);
  const { objection } = assessTrial(trial, observation, new Judge(new Comparer(withLearned(rules, groups)), baselines));
  return objection && { text: objectionText(trial, objection, new Comparer(rules)), id: objection.problem.id };
}

async function playWarm(playing: Playing, next: NextPlan): Promise<void> {
  const { stage } = playing;
  const begunMs = performance.now();
  for (;;) {
    const played = {
      ...playing.played,
      isStuck: stage.tap.hasOpenTransaction || stage.isSpent,
      obstacle: stage.service.obstacle ?? stage.rules?.obstacle,
      strayWrites: performance.now() - stage.openedMs < LONG_TRIAL_MS ? [...stage.tap.strayWrites] : [],
      ageMs: performance.now() - begunMs,
    };
    const plan = loading(() => next(played));
    if (plan === undefined) return;
    await playing.play(plan);
  }
}

/** @param file with the definition */
export function racesScenario(definition: RacesDefinition, file: string): RacesScenario {
  checkDefinition(definition);
  checkNode();
  // The `simulation` for Node would look for its caller, and so parse a large source map of ours in every thread.
  const base = simulation(ID, { timeoutMs: TIMEOUT_MS }, () => undefined);
  /** Of the run in this thread. */
  let current: { playing?: Playing; mistake?: string; exported?: ExportedTrial } = {};
  let isExporting = false;
  let nextPlan: NextPlan | undefined;
  let known: { readonly key: string; readonly baselines: readonly Baseline[] } | undefined;
  let prepared: Prepared | undefined;
  /** Why the serial runs of this case could not be made. */
  let withoutServer: Error | undefined;
  const remembered = new Map<string, unknown>();
  const environment: Environment = {
    ...nodeEnvironment,
    attach(process) {
      if (process.node !== 'test') current.playing?.stage.tap.attach(process);
      current.playing?.stage.service.hosts.limitDiskOf(process);
      return nodeEnvironment.attach(process);
    },
  };

  async function play(plan: Plan, platform: Platform, stage: Stage<Parts>): Promise<Observation | undefined> {
    const { habits } = plan;
    const tap = new Tap(habits, () => platform.clock.monotonicMicros() / 1_000);
    const surroundings = {
      host: hostStarter(stage.hosts, environment),
      tap,
      calendar: stage.calendar,
      directory: dirname(file),
      remembered,
    };
    const described = await stage.parts.program();
    setEpoch(described.date);
    if (epochMs() > USUAL_EPOCH_MS) stage.calendar.skip((epochMs() - USUAL_EPOCH_MS) * 1_000);
    else if (epochMs() < USUAL_EPOCH_MS) (stage.calendar as SimCalendar).setBack((USUAL_EPOCH_MS - epochMs()) * 1_000);
    const service = new Service(described, surroundings, habits.usesSnapshot ? prepared?.snapshot : undefined);
    const playing = new Playing(new TrialStage(service, platform));
    current.playing = playing;
    if (nextPlan === undefined && isExporting) {
      await playing.stage.open(plan.trial);
      current.exported = await exportTrial(service, plan.trial);
      return undefined;
    }
    if (nextPlan === undefined) return playing.play(plan);

    await playing.stage.begin(1);
    // A run that knows the background work would have waited longer.
    const isEarly = habits.isBeforeSurvey === true && service.wasCutShort;
    if (!habits.usesSnapshot) prepared = { key: isEarly ? '' : setupKeyOf(habits), snapshot: service.save() };
    await playWarm(playing, nextPlan);
    return undefined;
  }

  async function client(platform: Platform, stage: Stage<Parts>): Promise<void> {
    const plan = planOf(stage.workload);
    current = {};
    const observation = await play(plan, platform, stage).catch((error: unknown) => {
      // The error of a host that has ended goes on with its output.
      current.mistake = messageOf(error).replace(/^(host .* has ended.*)\n[\s\S]*/, '$1');
      throw error;
    });
    if (plan.rules === undefined || observation === undefined) return;
    if (current.playing?.stage.hasMissed === true) currentProcess('races').caveat(MISSED);
    const objection = objectionNow(stage.workload, plan.rules, observation);
    if (objection !== undefined) new Checks(platform, stage).assert(false, objection.text, objection.id);
  }

  /** A case file has no answers of a real server for its serial runs. It has their verdict on the one outcome that it was saved with. */
  function objectionNow(workload: Workload, rules: Rules, observation: Observation): Failed | undefined {
    const { realServers } = currentProcess('races');
    const key = (): string => keyOfAnswer(answerKeyOf(workload, observation));
    if (withoutServer !== undefined) {
      const saved = unguarded(() => savedAnswer(key()));
      if (saved === undefined) realServers.abort(withoutServer);
      const failed = saved === undefined ? undefined : (JSON.parse(saved) as Failed | string);
      return typeof failed === 'string' ? { text: failed } : failed;
    }
    if (known === undefined) throw new Error('the serial runs of this case are missing; it must be run by a command');
    const objection = objectionTo(planOf(workload), rules, observation, known.baselines);
    if (objection !== undefined && prepared?.answers !== undefined)
      realServers.keep(() => Object.fromEntries([sealed(key(), JSON.stringify(objection))]));
    return objection;
  }

  /** Learns the layouts and takes the snapshot in a run of its own, so that no other trace depends on which run came first in the thread. */
  async function prepare(habits: Habits, watching: Watching): Promise<void> {
    if (prepared !== undefined && (!habits.usesSnapshot || prepared.key === setupKeyOf(habits))) return;
    const run = caseOf({ trial: serialOf([]), habits: { ...habits, usesSnapshot: false } }, SETUP_SEED);
    await scenario.observe(run, { ...watching, faults: [] }, NO_PLANS);
  }

  async function baselinesOf(run: Case, watching: Watching): Promise<readonly Baseline[]> {
    const { trial, habits } = planOf(run.workload);
    const baselines: Baseline[] = [];
    for (const [serial, samples] of samplesOfCase(trial, habits)) {
      const runs: Observed[] = [];
      for (let nth = 0; nth < samples; nth++)
        runs.push(
          await scenario.observe(caseOf(sampleOf({ trial: serial, habits }, nth), Number(run.seed) + nth), { ...watching, faults: [] }),
        );
      baselines.push({ serial, outcomes: runs.flatMap(({ observation }) => observation ?? []) });
    }
    return baselines;
  }

  const scenario: RacesScenario = {
    ...(base as Scenario),
    parts: { program: () => definition },
    declaredIn: file,
    environment,
    events: describing(SENTENCES, (type) => (type === 'races.end' ? 20 : 60)),
    client,
    settled: () => current.playing?.stage.rules?.onPause(),
    serve: base.serve,
    // Trials leave requests unanswered on purpose, and judge the responses themselves.
    auditBaseline: undefined,
    judgesRestarts: true,
    ...(definition.failsOnCrash !== undefined && { failsOnCrash: definition.failsOnCrash }),
    prepare: () => Promise.resolve(),
    preparedAnswers: () => (prepared?.answers === 'warm' ? undefined : prepared?.answers),
    draw() {
      throw new UsageError("the file describes races and has no seeds; run it with 'kelpie-dst races FILE'");
    },
    wrongInWorkload(workload) {
      const [issue] = PLAN.safeParse(workload['plan']).error?.issues ?? [];
      return issue === undefined ? undefined : `workload.plan.${issue.path.join('.')}: ${issue.message}`;
    },
    async observe(run, options, next) {
      const { habits } = planOf(run.workload);
      // A warm run that makes the whole setup prepares the thread on its way.
      const prepares = next !== undefined && !habits.usesSnapshot;
      if (prepares) {
        prepared = { key: setupKeyOf(habits) };
        remembered.clear();
      } else await prepare(habits, options);

      current = {};
      nextPlan = next;
      const onStep = (step: Step): void => current.playing?.onStep(step);
      const simulating = simulate(prepares ? { ...run, seed: SETUP_SEED } : run, { ...options, scenario, onStep });
      const simulated = await simulating.finally(() => (nextPlan = undefined));
      const { serverAnswers } = simulated;
      if (prepares && prepared !== undefined && serverAnswers !== undefined)
        prepared.answers = next === NO_PLANS ? serverAnswers() : 'warm';
      return scenario.observedIn(simulated);
    },
    export(run, options) {
      isExporting = true;
      return scenario.observe(run, options).finally(() => (isExporting = false));
    },
    observedIn({ run, badInput }) {
      const { playing, mistake, exported } = current;
      // It would keep the whole service in memory.
      current = {};
      const isUnstarted = playing !== undefined && playing.stage.tap.apps.length > 0 && playing.stage.tap.port === undefined;
      const buildAdvice = isUnstarted ? buildAdviceFor(resolve(dirname(file), definition.app), dirname(file)) : undefined;
      return {
        ...(playing?.played ?? NOT_PLAYED),
        run,
        ...(buildAdvice !== undefined && { buildAdvice }),
        ...(scenario.failsOnCrash === false && { mayCrash: true }),
        mistake: badInput ?? mistake,
        ...(exported && { exported }),
      };
    },
    assume(run, baselines) {
      known = { key: keyOf(run), baselines };
    },
    async prepareCase(run, watching) {
      const { habits, rules } = planOf(run.workload);
      if (prepared?.answers === 'warm') prepared = undefined;
      await prepare(habits, watching);
      withoutServer = undefined;
      if (rules === undefined || known?.key === keyOf(run)) return;
      try {
        scenario.assume(run, await baselinesOf(run, watching));
      } catch (error) {
        if (!isServerError(error)) throw error;
        withoutServer = error;
      }
    },
  };
  return scenario;
}
