/** How many instances of each worker a description declares. A worker is an entry module in `hosts` that is not `outside`. */
import { isObject } from '../core/values.js';
import { UsageError } from '../core/usage-error.js';

type Hosts = Readonly<Record<string, unknown>>;

interface Declaration {
  readonly program?: unknown;
  readonly outside?: unknown;
  readonly instances?: unknown;
}

function declarationsIn(hosts: Hosts): readonly (readonly [name: string, host: Declaration])[] {
  return Object.entries(hosts).flatMap(([name, host]) => {
    const declaration: Declaration = isObject(host) ? host : {};
    return declaration.instances === undefined ? [] : [[name, declaration] as const];
  });
}

function whyUnused({ program, outside, instances }: Declaration): string | undefined {
  if (typeof program !== 'string' || outside === true) return 'only a worker has it, which is an entry module without `outside`';
  return Number.isInteger(instances) && Number(instances) >= 1
    ? undefined
    : `it must be a whole number from 1, not ${JSON.stringify(instances)}`;
}

/** By the name of the worker. Two instances stand for any higher number. */
export function declaredInstances(hosts: Hosts): Readonly<Record<string, 1 | 2>> {
  return Object.fromEntries(declarationsIn(hosts).map(([name, { instances }]) => [name, instances === 1 ? 1 : 2]));
}

/** Throws UsageError. */
export function checkInstances(hosts: Hosts): void {
  for (const [name, host] of declarationsIn(hosts)) {
    const why = whyUnused(host);
    if (why !== undefined) throw new UsageError(`host '${name}' cannot take the option 'instances': ${why}`);
  }
}

/** What a search leaves out because of these declarations. @param workers the hosts that have turned out to be workers */
export function copiesNotTried(declared: Readonly<Record<string, 1 | 2>>, workers: readonly string[]): readonly string[] {
  return Object.entries(declared).flatMap(([name, instances]) => {
    if (instances === 1) return [`two instances of ${name}, because of its 'instances: 1'`];
    return workers.includes(name) ? [] : [`two instances of ${name}, because other hosts connect to it, so it is no worker`];
  });
}

/** For a finding that needs two instances of a worker whose number is not declared. */
export const undeclaredInstances = (worker: string): string =>
  `This needs two instances of the worker '${worker}', and is at most a warning until 'hosts' says how many run. Declare ${worker}: { program, instances: 2 }, or 'instances: 1' if it never runs twice.`;
