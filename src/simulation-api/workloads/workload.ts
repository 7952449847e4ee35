/** `workload()`: a simulation whose clients, history and final checks come from a guarantee. */
import { fitnessEvents, fitnessInvariant } from '../../checkers/fitness/comparison.js';
import { CONSISTENCY_MODELS } from '../../checkers/transactions/transaction.js';
import { nearest } from '../../core/nearest.js';
import { checkShape, checkTestOptions } from '../../core/options.js';
import { UsageError } from '../../core/usage-error.js';
import { checkNumber, SIMULATION_OPTIONS } from '../settings.js';
import { type Simulation, simulationOf } from '../simulation.js';
import { ABSENCE_BOUNDS } from './absences.js';
import { bank } from './bank.js';
import { convergence } from './convergence.js';
import { counter } from './counter.js';
import type { Guarantee } from './guarantee.js';
import { jobs } from './jobs.js';
import { listAppend } from './list-append.js';
import { lock } from './lock.js';
import { type CallExport, operationsOf } from './operations.js';
import { planOf } from './plan.js';
import { queue } from './queue.js';
import { rateLimit } from './rate-limit.js';
import { register } from './register.js';
import { rolesOf } from './roles.js';
import { broadcast, once, set } from './sets.js';
import { uniqueIds } from './unique-ids.js';
import { workloadEvents } from './workload-events.js';
import { clientNames, type Settings, WorkloadRun } from './workload-run.js';
import type { CallableSetUp, GuaranteeName, WorkloadOptions } from './workload-types.js';
import { checkOptionTypes } from './option-types.js';

const GUARANTEES: { readonly [Name in GuaranteeName]: Guarantee<Name> } = {
  register,
  'list-append': listAppend,
  bank,
  counter,
  set,
  queue,
  broadcast,
  convergence,
  once,
  lock,
  jobs,
  'rate-limit': rateLimit,
  'unique-ids': uniqueIds,
};

const COMMON_OPTIONS = {
  guarantee: true,
  clients: true,
  operations: true,
  durationMs: true,
  operationTimeoutMs: true,
  withinMs: true,
  settleMs: true,
  mayCrash: true,
  everyNode: true,
  asGoodAsBefore: true,
  readOnlyNodes: true,
  workers: true,
  lateJoins: true,
  restarts: true,
  idleMs: true,
  ...SIMULATION_OPTIONS,
} as const;

/** The sizes of a crowded seed, unless the options name them. */
const CROWD = { clients: 6, operations: 120 } as const;
const CLIENTS_MAX = 100;
const OPERATIONS_MAX = 10_000;
/** After healing come two rounds of final reads and the operations between them. */
const WAITS = 3;
/** Assumed for the default timeout with `workers: true`, since only a run shows the nodes. */
const USUAL_WORKERS_MAX = 10;
/** For `asGoodAsBefore`: the time to recover, and a last round whose operations time out. */
const PROBE_MS = 120_000;

function guaranteeOf<Name extends GuaranteeName>(owner: string, name: Name): Guarantee<Name> {
  if (Object.hasOwn(GUARANTEES, name)) return GUARANTEES[name];
  const names = Object.keys(GUARANTEES);
  const near = typeof name === 'string' ? nearest(name, names) : '';
  throw new UsageError(
    `${owner}: guarantee must be one of ${names.join(', ')}, not ${JSON.stringify(name)}${near === '' ? '' : `; did you mean ${near}?`}`,
  );
}

function checkValues(owner: string, options: WorkloadOptions): void {
  const upTo = (max: number) => (count: number) => Number.isInteger(count) && count >= 1 && count <= max;
  checkNumber(owner, 'clients', options.clients, `an integer from 1 to ${CLIENTS_MAX}`, upTo(CLIENTS_MAX));
  checkNumber(owner, 'operations', options.operations, `an integer from 1 to ${OPERATIONS_MAX}`, upTo(OPERATIONS_MAX));
  for (const name of ['durationMs', 'operationTimeoutMs', 'withinMs'] as const)
    checkNumber(owner, name, options[name], 'at least 1', (ms) => ms >= 1);
  for (const name of ['settleMs', 'idleMs'] as const) checkNumber(owner, name, options[name], 'a number from 0', (ms) => ms >= 0);
  for (const name of ['mayCrash', 'asGoodAsBefore', 'singleSteps', 'staleReads', 'bestEffort', 'exactlyOnce'] as const) {
    if (typeof (options[name] ?? false) !== 'boolean')
      throw new UsageError(`${owner}: ${name} must be true or false, not ${JSON.stringify(options[name])}`);
  }
  if (options.consistency !== undefined && !CONSISTENCY_MODELS.includes(options.consistency))
    throw new UsageError(`${owner} knows no consistency model '${options.consistency}'; choose one of ${CONSISTENCY_MODELS.join(', ')}`);
}

const isOn = (hosts: WorkloadOptions['restarts']): boolean => hosts === true || (Array.isArray(hosts) && hosts.length > 0);

/** Enough for the workload's own checks to fail first, since they say more than a timeout. */
function timeoutOf(settings: Settings, operations: number): number {
  const { durationMs = 0, withinMs, settleMs, operationTimeoutMs, everyNode, workers, lateJoins, restarts } = settings;
  const workerCount = workers === true ? USUAL_WORKERS_MAX : (workers || []).length;
  const waits = WAITS + 1 + Number(everyNode !== false) + 2 * workerCount + Number(isOn(lateJoins));
  const absencesMs = [lateJoins, restarts].filter(isOn).length * (ABSENCE_BOUNDS.ms + ABSENCE_BOUNDS.operations * operationTimeoutMs);
  const probeMs = settings.asGoodAsBefore === true ? PROBE_MS : 0;
  return durationMs + probeMs + waits * withinMs + settleMs + operations * operationTimeoutMs + absencesMs;
}

export function workload<Name extends GuaranteeName>(
  name: string,
  options: WorkloadOptions<Name>,
  setUp: CallableSetUp<Name>,
  callExport?: CallExport,
): Simulation {
  const owner = `workload '${name}'`;
  checkShape(owner, options, COMMON_OPTIONS);
  const guarantee = guaranteeOf(owner, options.guarantee);
  if (typeof setUp !== 'function') throw new UsageError(`${owner} needs a function that starts the hosts and returns the operations`);
  const ownOptions = Object.fromEntries((guarantee.options ?? []).map((option) => [option, true] as const));
  checkTestOptions(owner, options, { ...COMMON_OPTIONS, ...ownOptions });
  checkOptionTypes(owner, options);
  checkValues(owner, options);
  guarantee.checkOptions?.(owner, options);
  const withinMs = (options.withinMs ?? 60_000) + (guarantee.expiryMs?.(options) ?? 0);
  const { clients = 3, operations = 40, durationMs, operationTimeoutMs = 5_000, settleMs = 2_000, faults = 'swarm' } = options;
  const settings: Settings = { ...options, operationTimeoutMs, withinMs, settleMs };
  const crowd = { clients: options.clients ?? CROWD.clients, operations: options.operations ?? CROWD.operations };
  const timeoutMs = options.timeoutMs ?? timeoutOf(settings, crowd.operations);
  const absent = { lateJoins: isOn(options.lateJoins), restarts: isOn(options.restarts) };
  const hasProbe = options.asGoodAsBefore === true;
  const made = simulationOf({
    owner,
    name,
    options: { ...options, faults, timeoutMs, ...(hasProbe && { invariants: [fitnessInvariant, options.invariants ?? []].flat() }) },
    program: setUp,
    driver: {
      clients,
      clientHosts: clientNames(crowd.clients, hasProbe),
      ...planOf({ kinds: guarantee.kinds, clients, operations, crowd, durationMs, idleMs: options.idleMs ?? 0, ...absent }),
      run(running, given) {
        const offered = operationsOf(owner, guarantee, given, running, callExport);
        return new WorkloadRun(running, guarantee, offered, rolesOf(owner, settings, offered.system.nodes, running), settings).run();
      },
    },
  });
  return Object.assign(made, {
    events: { ...workloadEvents, ...fitnessEvents },
    failsOnCrash: options.failsOnCrash ?? options.mayCrash !== true,
  });
}
