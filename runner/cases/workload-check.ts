/** Checks the workload and the targets of faults of a case that was read from a file, against what its scenario draws. */
import { type OperationKind, operationKindOf, type Scenario } from '../../src/core/scenario.js';
import type { NodeId, TraceValue } from '../../src/core/ports.js';
import { type Case, type FaultDraw, type Operation, OTHER_HOST, type Workload } from '../../src/core/run.js';
import type { Budget } from '../../src/core/seams.js';
import { allAddresses } from '../../faults/parameters.js';
import { DrawnShape, type WrongValue } from './drawn-shape.js';
import { workloadOf } from './draw.js';

/** Enough to draw every kind of operation, with every field. */
const SEEDS = 200;

interface Drawn {
  readonly workload: DrawnShape;
  readonly operations: ReadonlyMap<string, DrawnShape>;
  readonly nodesMin: number;
  /** Names of all servers that a case may have, and the addresses that faults may act on. */
  readonly servers: ReadonlySet<NodeId>;
  readonly addresses: ReadonlySet<NodeId>;
}

/** The field of the case with its problem; undefined when everything is right. */
export function wrongInWorkload(run: Case, scenario: Scenario): string | undefined {
  if (scenario.wrongInWorkload !== undefined) return scenario.wrongInWorkload(run.workload);
  const drawn = drawnBy(scenario);
  const { operations, ...rest } = run.workload;
  const wrong =
    run.workload.nodes < drawn.nodesMin
      ? { field: 'nodes', problem: `must be at least ${drawn.nodesMin}, not ${run.workload.nodes}` }
      : drawn.workload.wrongIn(rest);
  if (wrong !== undefined) return text('workload', wrong);
  const budget = scenario.budget(run.workload, run.chaosMicros);
  const own = new Set(budget.nodes);
  for (const [index, operation] of operations.entries()) {
    const kind = operationKindOf(scenario, operation);
    const wrongOperation = kind === undefined ? wrongIn(operation, run.workload, drawn, own) : wrongInKind(operation, run.workload, kind);
    if (wrongOperation !== undefined) return text(`workload.operations.${index}`, wrongOperation);
  }
  // Shrinking leaves the names of removed servers and clients in faults.
  const addresses = new Set([...allAddresses(budget), ...(budget.clientHosts ?? []), ...laterServers(scenario, run), ...drawn.addresses]);
  for (const [index, fault] of run.faults.entries()) {
    const unknown = unknownTarget(fault, fault.dormant?.host === undefined ? addresses : new Set([...addresses, OTHER_HOST]));
    if (unknown !== undefined) return text(`faults.${index}.params`, unknown);
  }
  return undefined;
}

/** Those that faults may aim at in each round. */
const laterServers = (
  scenario: Scenario,
  { workload, chaosMicros, rounds = 0 }: Pick<Case, 'workload' | 'chaosMicros' | 'rounds'>,
): readonly NodeId[] => Array.from({ length: rounds }, (_, before) => scenario.budget(workload, chaosMicros, before + 1).nodes).flat();

const text = (place: string, { field, problem }: WrongValue): string => `${place}${field === '' ? '' : `.${field}`} ${problem}`;

const known = new WeakMap<Scenario, Drawn>();

function drawnBy(scenario: Scenario): Drawn {
  const drawn = known.get(scenario) ?? learn(scenario);
  known.set(scenario, drawn);
  return drawn;
}

function learn(scenario: Scenario): Drawn {
  const small = scenario.small?.();
  const all = [...Array.from({ length: SEEDS }, (_, seed) => workloadOf(seed, scenario)), ...(small === undefined ? [] : [small])];
  const workloads = new DrawnShape();
  const kinds = new Map<string, DrawnShape>();
  const servers = new Set<NodeId>();
  const addresses = new Set<NodeId>();
  for (const one of all) {
    const { workload, chaosMicros } = one;
    const { operations, ...rest } = workload;
    workloads.learn(rest);
    for (const operation of operations) {
      const shape = kinds.get(operation.kind) ?? new DrawnShape();
      shape.learn(operation);
      kinds.set(operation.kind, shape);
    }
    const budget: Budget = scenario.budget(workload, chaosMicros);
    for (const node of budget.nodes) servers.add(node);
    for (const address of [...allAddresses(budget), ...laterServers(scenario, one)]) addresses.add(address);
  }
  const nodesMin = Math.min(1, ...all.map(({ workload }) => workload.nodes));
  return { workload: workloads, operations: kinds, nodesMin, servers, addresses };
}

const wrongClientOf = ({ client }: Operation, clients: number): WrongValue | undefined =>
  client < 1 || client > clients
    ? { field: 'client', problem: `must be one of the ${clients} clients of the case, not ${client}` }
    : undefined;

function wrongInKind(operation: Operation, { clients }: Workload, kind: OperationKind): WrongValue | undefined {
  const problem = kind.check(operation);
  return problem === undefined ? wrongClientOf(operation, clients) : { field: '', problem };
}

function wrongIn(operation: Operation, { clients }: Workload, drawn: Drawn, own: ReadonlySet<NodeId>): WrongValue | undefined {
  // Scenarios that draw no operations may take some from the caller.
  if (drawn.operations.size === 0) return undefined;
  const shape = drawn.operations.get(operation.kind);
  if (shape === undefined) {
    return {
      field: 'kind',
      problem: `must be one of ${[...drawn.operations.keys()].sort().join(', ')}, not ${JSON.stringify(operation.kind)}`,
    };
  }
  const wrongClient = wrongClientOf(operation, clients);
  if (wrongClient !== undefined) return wrongClient;
  for (const [name, value] of Object.entries(operation)) {
    const names = shape.namesOf(name);
    if (typeof value !== 'string' || names === undefined || own.has(value) || !names.every((one) => drawn.servers.has(one))) continue;
    return { field: name, problem: `must be a server of the case (${[...own].join(', ')}), not ${JSON.stringify(value)}` };
  }
  return shape.wrongIn(operation);
}

/** Faults name their targets in lists, which may be nested. */
function unknownTarget({ params }: FaultDraw, addresses: ReadonlySet<NodeId>): WrongValue | undefined {
  const search = (value: TraceValue, path: readonly string[], isListed: boolean): WrongValue | undefined => {
    if (typeof value === 'string') {
      if (!isListed || addresses.has(value)) return undefined;
      return { field: path.join('.'), problem: `must be one of ${[...addresses].join(', ')}, not ${JSON.stringify(value)}` };
    }
    if (typeof value !== 'object' || value === null) return undefined;
    for (const [name, one] of Object.entries(value)) {
      const wrong = search(one, [...path, name], Array.isArray(value));
      if (wrong !== undefined) return wrong;
    }
    return undefined;
  };
  return search(params, [], false);
}
