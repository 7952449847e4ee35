/** `workload()`: a simulation whose clients, history and final checks come from a guarantee. */
import { CONSISTENCY_MODELS } from '../../checkers/transactions/transaction.js';
import { nearest } from '../../core/nearest.js';
import { checkShape, unknownOptions } from '../../core/options.js';
import { UsageError } from '../../core/usage-error.js';
import { checkNumber, SIMULATION_OPTIONS } from '../settings.js';
import { micros } from '../sim.js';
import { type Simulation, simulationOf } from '../simulation.js';
import { bank } from './bank.js';
import { convergence } from './convergence.js';
import { counter } from './counter.js';
import { generate } from './generate.js';
import type { Guarantee } from './guarantee.js';
import { listAppend } from './list-append.js';
import { queue } from './queue.js';
import { register } from './register.js';
import { broadcast, once, set } from './sets.js';
import { workloadEvents } from './workload-events.js';
import { clientNames, type Settings, WorkloadRun } from './workload-run.js';
import type { GuaranteeName, WorkloadOptions, WorkloadSetUp, WorkloadSystem } from './workload-types.js';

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
  ...SIMULATION_OPTIONS,
} as const;

const DURATIONS_MS: readonly number[] = [2_000, 4_000, 8_000, 16_000];
const CLIENTS_MAX = 100;
const OPERATIONS_MAX = 10_000;
/** After healing come two rounds of final reads and the operations between them. */
const WAITS = 3;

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
  checkNumber(owner, 'settleMs', options.settleMs, 'a number from 0', (ms) => ms >= 0);
  for (const name of ['mayCrash', 'singleSteps', 'staleReads', 'bestEffort'] as const) {
    if (typeof (options[name] ?? false) !== 'boolean')
      throw new UsageError(`${owner}: ${name} must be true or false, not ${JSON.stringify(options[name])}`);
  }
  if (options.consistency !== undefined && !CONSISTENCY_MODELS.includes(options.consistency))
    throw new UsageError(`${owner} knows no consistency model '${options.consistency}'; choose one of ${CONSISTENCY_MODELS.join(', ')}`);
}

function systemOf<Name extends GuaranteeName>(
  owner: string,
  { functions, optional = [] }: Guarantee<Name>,
  given: unknown,
): WorkloadSystem<Name> {
  const fields = Object(given) as Readonly<Record<string, unknown>>;
  const needed = Object.keys(functions).filter((name) => !optional.includes(name) || name in fields);
  const { nodes } = fields;
  const hasNodes = Array.isArray(nodes) && nodes.length > 0 && nodes.every((node) => typeof node === 'string');
  const lacking = hasNodes ? needed.find((name) => typeof fields[name] !== 'function') : 'nodes';
  if (lacking === undefined) return given as WorkloadSystem<Name>;
  throw new UsageError(
    `${owner}: its function must return { nodes: ['n1', ...], ${needed.join(', ')} }, and '${lacking}' is missing or of another type`,
  );
}

export function workload<Name extends GuaranteeName>(name: string, options: WorkloadOptions<Name>, setUp: WorkloadSetUp<Name>): Simulation {
  const owner = `workload '${name}'`;
  checkShape(owner, options, COMMON_OPTIONS);
  const guarantee = guaranteeOf(owner, options.guarantee);
  if (typeof setUp !== 'function') throw new UsageError(`${owner} needs a function that starts the hosts and returns the operations`);
  const ownOptions = Object.fromEntries((guarantee.options ?? []).map((option) => [option, true] as const));
  const ignored = unknownOptions(owner, options, { ...COMMON_OPTIONS, ...ownOptions });
  checkValues(owner, options);
  const {
    clients = 3,
    operations = 40,
    durationMs,
    operationTimeoutMs = 5_000,
    withinMs = 60_000,
    settleMs = 2_000,
    faults = 'swarm',
  } = options;
  const settings: Settings = { ...options, operationTimeoutMs, withinMs, settleMs };
  // Enough for the workload's own checks to fail first, since they say more than a timeout.
  const { timeoutMs = (durationMs ?? 0) + (WAITS + 1) * withinMs + settleMs + operations * operationTimeoutMs } = options;
  const made = simulationOf({
    owner,
    name,
    ignored,
    options: { ...options, faults, timeoutMs },
    program: setUp,
    driver: {
      clients,
      clientHosts: clientNames(clients),
      chaosMicros: (durationMs === undefined ? DURATIONS_MS : [durationMs]).map(micros),
      draw: (random, durationMicros) => generate(random, guarantee.kinds, { clients, operations, durationMicros }),
      run: (running, given) => new WorkloadRun(running, guarantee, systemOf(owner, guarantee, given), settings).run(),
    },
  });
  return Object.assign(made, { events: workloadEvents, failsOnCrash: options.failsOnCrash ?? options.mayCrash !== true });
}
