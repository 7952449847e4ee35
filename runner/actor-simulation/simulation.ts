/** `kelpieSimulation()`: a scenario in which a Kelpie cluster runs the actors of a user, under all faults that it must survive. */
import { Attached } from '../../src/core/attached.js';
import { ClusterConvergence } from '../../scenarios/shared/builders/cluster-convergence.js';
import {
  KELPIE_CHAOS_MICROS,
  KELPIE_CONVERGENCE_MICROS,
  KELPIE_KNOBS,
  KELPIE_OFFERS,
} from '../../scenarios/shared/builders/kelpie-scenario.js';
import {
  allInvariantsExcept,
  clientContext,
  expiringBy,
  KELPIE_VARIANTS,
  kelpieBudget,
  kelpieTopicOf,
  performOnSchedule,
  serveKelpie,
  VERIFY_SERIES,
} from '../../scenarios/shared/builders/kelpie-system.js';
import type { Environment } from '../../src/core/environment.js';
import { type Scenario, type Stage, serverIds } from '../../src/core/scenario.js';
import type { Scenario as UserScenario } from '../../src/core/user-scenario.js';
import { auditDatabase } from '../../scenarios/shared/audit/audit.js';
import { BUGGIFY_POINTS } from '../../src/kelpie/buggify.js';
import { type Calls, callsThrough } from '../../src/kelpie/calls/calls.js';
import { replaceOrdinaryInputs } from '../../src/kelpie/hosting/ordinary-inputs.js';
import { clusterServices } from '../../src/kelpie/cluster-services.js';
import type { CallResult, KelpieClient } from '../../src/kelpie/calls/client.js';
import { KelpieError } from '../../src/kelpie/values/errors.js';
import type { ActorRef } from '../../src/kelpie/values/ids.js';
import { OUTCOME_KEPT_MICROS } from '../../src/kelpie/settings/limits.js';
import type { Micros, Platform, Random, Tracer, TraceValue } from '../../src/core/ports.js';
import { statedChecks } from '../../src/simulation-api/checks.js';
import { hostStarter } from '../../src/simulation-api/host-starter.js';
import { idOf } from '../../src/simulation-api/id.js';
import { Checks } from '../../src/simulation-api/running-checks.js';
import { micros } from '../../src/simulation-api/sim.js';
import { UsageError } from '../../src/core/usage-error.js';
import { type CallArguments, callText, CODE_SENTENCES } from './call-events.js';
import type { ActorSimulationOptions, ClientOperation } from './options.js';
import { judgeMismatch } from './call-mismatches.js';
import { codeLinesOf } from './code-lines.js';
import { rehearsals, withForcedRuns } from './rehearsals.js';
import { checkOperationsEnd, judgeStall } from './stalled-operations.js';
import { stallOperator } from '../../scenarios/shared/operators/stall-operator.js';
import type { KelpieEvent } from '../../src/kelpie/events/kelpie-events.js';
import { recordedClient, type SharedRequest } from './recorded-client.js';
import { UnfiredReminders } from './unfired-reminders.js';
import { Days } from '../../scenarios/shared/days/days.js';
import { failingAt, failingOnMistakes, unseenErrors } from './unseen-errors.js';
import { type ActorWatch, checkServed, watchedActors } from './watched-actors.js';
import { type ActorOperation, drawActorWorkload, MIGRATE, type Sizes, smallActorWorkload } from './workload.js';
import { checkShape, checkTestOptions, type OptionNames, switchesIn } from '../../src/core/options.js';
import { checkFaults } from '../../src/simulation-api/settings.js';
import { mappings } from '../../specs/index.js';
import { kelpieEvents } from '../../src/kelpie/events/descriptions.js';
import { Probe, Tally, USER_PROBE } from '../../src/checkers/fitness/probe.js';
import type { Figures } from '../../src/core/measurement.js';
import { SECOND } from '../../src/core/time.js';
import { numbered } from '../../scenarios/shared/workloads/draw-operations.js';
import { nothingToRollOut, rolloutKindsIn } from '../../src/simulation-api/host-versions.js';
import { drawActorRollout, migrationsIn } from './upgrades.js';
import type { ActorType } from '../../src/kelpie/actor/actor.js';

/** These need the probes of Kelpie's own scenarios, or assume what their actors do. Of the two tables, the rows with other ids stay. */
const OF_OWN_WORKLOADS = [
  'alarms-match-troubles',
  'settings-are-kept',
  'requests-follow-the-model',
  'provider-rules-are-kept',
  'doubt-has-a-cause',
  'errors-tell-the-truth',
  'losses-have-a-cause',
  'possible-moves-succeed',
  'routes-have-a-cause',
];

/** Actors are deactivated before so many skips of a phase, so that a reminder which needs their memory fails. */
const RESTS = 6;
const PROBE_DEADLINE_MICROS: Micros = 10 * SECOND;

/** The notes of a user have a type that only the functions of the user know. */
type Program = ActorSimulationOptions<unknown>;

export interface ActorSimulationParts {
  /** Called by each process, so that each may have module variables of its own. */
  readonly program: () => Program | Promise<Program>;
}

export interface ActorSimulation extends UserScenario {
  readonly parts: ActorSimulationParts;
  readonly name: string;
}

const OPTIONS: OptionNames<Program> = {
  actors: true,
  previousActors: true,
  rollouts: true,
  operations: true,
  nodes: true,
  clients: true,
  hosts: true,
  notes: true,
  needsPassingRun: true,
  setUp: true,
  check: true,
  asGoodAsBefore: true,
  models: true,
  invariants: true,
  sometimes: true,
  faults: true,
  timeInCallbacks: true,
  failsOnCallMismatch: true,
  expiresResults: true,
};

/** What the clients of one run share. */
interface SharedRun {
  readonly program: Program;
  readonly notes: unknown;
  readonly requests: Map<string, SharedRequest>;
  /** Actors that clients have called, for migrations. */
  readonly called: Map<string, ActorRef>;
  readonly unfired: UnfiredReminders;
  readonly probe: Probe;
}

/** Throws UsageError for options that would make a run pass without doing anything. */
export function kelpieSimulation<Notes = undefined>(name: string, options: ActorSimulationOptions<Notes>): ActorSimulation {
  const id = idOf(name);
  checkShape(`simulation '${name}'`, options, OPTIONS);
  checkFaults(`simulation '${name}'`, options.faults);
  checkValues(name, options);
  const sizes: Sizes = { nodes: options.nodes, clients: options.clients, operations: Object.keys(options.operations) };
  const runs = new Attached<object, Promise<SharedRun>>();
  const sharedBy = (stage: Stage<ActorSimulationParts>): Promise<SharedRun> => {
    const known = runs.get(stage);
    if (known !== undefined) return known;
    const begun = beginRun(stage);
    runs.set(stage, begun);
    return begun;
  };
  checkTestOptions(`simulation '${name}'`, options, OPTIONS);
  if (options.previousActors === undefined && options.rollouts !== undefined)
    throw new UsageError(nothingToRollOut(`simulation '${name}'`, 'rollouts', "'previousActors'"));
  const hasProbe = options.asGoodAsBefore === true;
  const scenario: Scenario<ActorSimulationParts> & { readonly name: string } = {
    id,
    name,
    ...switchesIn(options),
    summary: name,
    offers: [...KELPIE_OFFERS, 'membership'],
    invariants: [
      // Only the bank of Kelpie's own scenarios has money to conserve.
      // A user's actors may block their node or keep all deliveries busy, which no event shows.
      ...allInvariantsExcept('conservation', 'no-blame-for-outages', 'reminders-are-not-late', ...OF_OWN_WORKLOADS),
      statedChecks,
      ...(options.models ?? []).map(({ invariant }) => invariant),
      ...(options.invariants ?? []),
    ],
    sometimes: options.sometimes ?? {},
    sentences: SENTENCES,
    ...(options.faults === undefined ? {} : { faults: options.faults }),
    chaosMicros: KELPIE_CHAOS_MICROS,
    knobs: KELPIE_KNOBS,
    buggify: BUGGIFY_POINTS,
    variants: KELPIE_VARIANTS,
    parts: { program: () => options as unknown as Program },
    convergenceMicros: (hasProbe ? 3 : 1) * KELPIE_CONVERGENCE_MICROS,
    topicOf: kelpieTopicOf,
    ambient: 'adopt',
    keepsLogs: true,
    mappings,
    events: { ...kelpieEvents, 'code.answer': { traits: ['part-of-write'] } },
    draw: (random, chaosMicros) => drawActorWorkload(random, chaosMicros, sizes),
    ...(options.rollouts && { rollouts: options.rollouts }),
    drawRollout(...given) {
      return drawActorRollout(`simulation '${name}'`, { ...options, ...(this.rollouts && { rollouts: this.rollouts }) }, ...given);
    },
    small: () => smallActorWorkload(sizes),
    budget: kelpieBudget,
    async serve(platform, stage) {
      const { actors, previousActors = actors } = await stage.parts.program();
      const served = stage.isPrevious === true ? previousActors : actors.map((type) => migrationsIn(stage.hosts).watched(type));
      const report = unseenErrors((caveat) => stage.caveat(caveat));
      const fail = failingAt(platform.tracer, this.environment);
      const lines = codeLinesOf(stage.hosts);
      const watch: ActorWatch = { tracer: platform.tracer, report, judge: failingOnMistakes(fail, this.environment), lines };
      const tracer = observed(withForcedRuns(platform.tracer), (event, error = '') => {
        if (event.type === 'call.mismatch') judgeMismatch(event, stage, lines, fail);
        if (event.type === 'operation.stall') judgeStall(event, error, lines, fail, this.environment);
      });
      const compares = stage.option('failsOnCallMismatch') !== false;
      const rehearsal = rehearsals({ platform, lines, fail, compares, isOn: () => !measuring.get(stage.hosts) });
      const operators = compares ? [] : [stallOperator(({ error }) => (error.code === 'idempotency-mismatch' ? 'drop' : undefined))];
      await serveKelpie({ ...platform, tracer }, stage, {
        hooks: { rehearsal, reminderAnswered: (actor, answer) => void (answer.ok || report(actor, 'onReminder', answer.error)) },
        actors: watchedActors(served, [...actors, ...previousActors], watch),
        services: [...clusterServices(serverIds(stage.workload)), ...operators],
        inputScope: replaceOrdinaryInputs(),
      });
    },
    async setUp(platform, stage) {
      const run = await sharedBy(stage);
      const { setUp, hosts = {} } = run.program;
      const start = hostStarter(stage.hosts, this.environment);
      for (const [host, program] of Object.entries(hosts)) start(host, (context) => program(context, run.notes));
      const client = new Client(platform, stage, run, this.environment);
      if (setUp !== undefined) await client.certainly('set-up', setUp);
      const round = (): Promise<Figures> => client.round();
      if (hasProbe) await run.probe.measureBefore(round, round);
    },
    async client(platform, stage, operations) {
      const client = new Client(platform, stage, await sharedBy(stage), this.environment);
      await performOnSchedule(platform, operations as readonly ActorOperation[], (operation) => client.perform(operation));
    },
    async verify(platform, stage) {
      const run = await sharedBy(stage);
      const { check } = run.program;
      const client = new Client(platform, stage, run, this.environment, VERIFY_SERIES);
      if (hasProbe) await run.probe.measureAgain(platform, () => client.round());
      if (check !== undefined) await client.certainly('check', check);
      await checkOperationsEnd(platform, codeLinesOf(stage.hosts), failingAt(platform.tracer, this.environment));
      await auditDatabase(platform);
      for (const caveat of run.unfired.caveats()) stage.caveat(caveat);
      for (const caveat of migrationsIn(stage.hosts).caveats(run.program, stage.rollout !== undefined)) stage.caveat(caveat);
    },
    convergence: () => new ClusterConvergence(),
  };
  return scenario;
}

/** Whether the speed of the cluster is being measured, by the hosts of a run. */
const measuring = new Attached<object, boolean>();

const observed = (tracer: Tracer, observe: (event: KelpieEvent, error?: string) => void): Tracer => ({
  count: (...given) => tracer.count(...given),
  emit(event, error) {
    tracer.emit(event, error);
    observe(event as KelpieEvent, error);
  },
});

async function beginRun(stage: Stage<ActorSimulationParts>): Promise<SharedRun> {
  const { parts, calendar } = stage;
  const unfired = new UnfiredReminders();
  calendar.observe((event) => unfired.observe(event));
  const program = await parts.program();
  return { program, notes: program.notes?.(), requests: new Map(), called: new Map(), unfired, probe: new Probe(USER_PROBE, stage) };
}

/** How one operation is performed. */
interface Calling {
  /** Of the client; that of its machine by default. */
  readonly name?: string;
  readonly random: Random;
  readonly deadlineMicros: Micros;
  readonly tally?: Tally;
}

const isCausedByFaults = (error: unknown): boolean => error instanceof KelpieError && (error.retriable || error.unsure);

/** A deliberate rejection, such as of an overdraft, may become more frequent as the data changes. */
const isServed = (result: CallResult): boolean =>
  result.kind === 'ok' || !(isCausedByFaults(result.error) || result.error.code === 'actor-error' || result.error.code === 'corrupted');

/** One machine of a client. */
class Client {
  readonly #platform: Platform;
  readonly #stage: Stage<ActorSimulationParts>;
  readonly #run: SharedRun;
  readonly #client: KelpieClient;
  readonly #checks: Checks;
  readonly #series: string;
  #calls = 0;
  #rounds = 0;

  constructor(platform: Platform, stage: Stage<ActorSimulationParts>, run: SharedRun, environment: Environment | undefined, series = '') {
    this.#platform = platform;
    this.#stage = stage;
    this.#run = run;
    this.#series = series;
    this.#client = clientContext(platform, stage.workload).client;
    this.#checks = new Checks(platform, stage, environment);
  }

  async perform({ kind, op, deadlineMicros, to }: ActorOperation): Promise<void> {
    const random = this.#platform.random.fork(`operation ${op}`);
    if (kind === MIGRATE) {
      const called = [...this.#run.called.values()];
      // A refusal is legal: the actor may be inactive, or on this node already.
      if (called.length > 0) await this.#client.migrate(random.pick(called), to ?? 'n1');
      return;
    }
    const operation = this.#run.program.operations[kind];
    if (operation === undefined) throw new UsageError(`there is no operation '${kind}'; the case is of another version of the simulation`);
    await this.#attempt(operation, { random, deadlineMicros });
  }

  /** Performs every operation once in the name of each client, and measures their calls. */
  async round(): Promise<Figures> {
    const tally = new Tally(this.#platform.clock);
    const round = ++this.#rounds;
    const performAll = async (name: string): Promise<void> => {
      for (const [kind, operation] of Object.entries(this.#run.program.operations)) {
        const random = this.#platform.random.fork(`round ${round} of ${name}: ${kind}`);
        await this.#attempt(operation, { name, random, deadlineMicros: PROBE_DEADLINE_MICROS, tally });
      }
    };
    const { hosts, workload } = this.#stage;
    const nodes = serverIds(workload);
    // Actors that shared a node before the faults may be apart after them, which is no flaw.
    hosts.changeLinks(nodes, nodes, { latencyMicros: 0 });
    measuring.set(hosts, true);
    await Promise.all(numbered('c', workload.clients).map(performAll));
    measuring.set(hosts, false);
    hosts.changeLinks(nodes, nodes, { latencyMicros: undefined });
    return tally.figures();
  }

  async #attempt(operation: ClientOperation<unknown>, calling: Calling): Promise<void> {
    try {
      await this.#call(operation, calling, this.#platform.clock);
    } catch (error) {
      if (!isCausedByFaults(error)) throw error;
    }
  }

  /** Runs a function whose calls are repeated until they are answered, and whose sleeps may last for days. */
  certainly(what: string, operation: ClientOperation<unknown>): Promise<unknown> {
    const stage = this.#stage;
    const expiring = stage.option('expiresResults') !== false ? expiringBy(stage.knobs) : undefined;
    const days = new Days(this.#platform, stage, { rests: RESTS, expiring });
    const close = (): void => days.close();
    const done = this.#call(operation, { random: this.#platform.random.fork(what), deadlineMicros: OUTCOME_KEPT_MICROS }, days);
    Promise.resolve(done).then(close, close);
    return done;
  }

  #call(operation: ClientOperation<unknown>, calling: Calling, clock: Pick<Days, 'sleep'>): Promise<unknown> {
    const { name = this.#platform.node, random } = calling;
    return operation({
      name,
      random,
      notes: this.#run.notes,
      isUpgraded: this.#stage.rollout?.isUpgraded() ?? true,
      sleep: (ms) => clock.sleep(micros(ms)),
      assert: (condition, message) => this.#checks.assert(condition, message),
      ...this.#recordedCalls(calling),
    });
  }

  #recordedCalls({ deadlineMicros, tally }: Calling): Pick<Calls, 'actor' | 'call'> {
    const names = (): string => `${this.#platform.node}-${this.#series}${++this.#calls}`;
    const { requests, called, program } = this.#run;
    const recorded = recordedClient(this.#platform, this.#client, { names, requests, deadlineMicros });
    const { actor, call } = callsThrough(
      {
        invoke(target, ...others) {
          checkServed([...program.actors, ...(program.previousActors ?? [])], 'a client', target);
          called.set(target.key, target);
          const invoke = (): Promise<CallResult> => recorded.invoke(target, ...others);
          return tally?.count(invoke, isServed) ?? invoke();
        },
      },
      this.#platform.clock,
    );
    return { actor, call };
  }
}

/** What the calls of clients say in reports, in place of the words for operations of Kelpie's own scenarios. */
const SENTENCES: NonNullable<Scenario['sentences']> = {
  ...(CODE_SENTENCES as unknown as NonNullable<Scenario['sentences']>),
  'op.invoke': ({ args }) => `calls ${callText(args as unknown as CallArguments)}`,
  'op.ok': ({ result }) => `gets the response${result === null ? '' : `: ${JSON.stringify(result satisfies TraceValue | undefined)}`}`,
};

const COUNT_MAX = 20;

type Checked = Pick<
  ActorSimulationOptions<never>,
  'actors' | 'operations' | 'nodes' | 'clients' | 'models' | 'previousActors' | 'rollouts' | 'asGoodAsBefore'
>;

function checkValues(name: string, options: Checked): void {
  const { actors, previousActors, operations, nodes, clients, models = [], asGoodAsBefore } = options;
  const refuse = (why: string): never => {
    throw new UsageError(`simulation '${name}' ${why}`);
  };
  if (!Array.isArray(actors) || actors.length === 0) refuse('needs actors, as in { actors: [Cart] }');
  if (previousActors !== undefined) {
    if (!Array.isArray(previousActors) || !previousActors.every((type?: Partial<ActorType>) => typeof type?.create === 'function'))
      refuse('needs types of actors as previousActors, as in { previousActors: [OldCart] }');
    rolloutKindsIn(`simulation '${name}'`, options.rollouts);
  }
  if (typeof (asGoodAsBefore ?? false) !== 'boolean')
    refuse(`needs true or false as asGoodAsBefore, not ${JSON.stringify(asGoodAsBefore)}`);
  if (typeof operations !== 'object' || operations === null || Object.keys(operations).length === 0) {
    refuse('needs operations, as in { operations: { add: ({ actor }) => actor(Cart, "c1").add(item) } }');
  }
  for (const [field, count] of Object.entries({ nodes, clients })) {
    if (count !== undefined && !(Number.isInteger(count) && count >= 1 && count <= COUNT_MAX)) {
      refuse(`needs 1 to ${COUNT_MAX} ${field}, not ${String(count)}`);
    }
  }
  const known = actors.map(({ namespace }) => namespace);
  const foreign = models.find(({ namespace }) => !known.includes(namespace));
  if (foreign !== undefined) refuse(`has a model of ${foreign.namespace} and no such actors; it has ${known.join(', ')}`);
}
