/** The operations of a system: those that the user's function returns, and for the rest the exports of the nodes' modules. */
import { UsageError } from '../../core/usage-error.js';
import type { Running } from '../simulation.js';
import type { Caller, Guarantee } from './guarantee.js';
import type { GuaranteeName, WorkloadClient, WorkloadSystem } from './workload-types.js';

/** The empty name lists the exported functions. */
export type CallExport = (client: WorkloadClient, name: string, ...args: readonly unknown[]) => Promise<unknown>;

export interface Operations<Name extends GuaranteeName> {
  readonly system: WorkloadSystem<Name>;
  /** Adds the optional operations that this node exports. Resolves to false if it has not responded. */
  readonly complete?: (caller: Caller) => Promise<boolean>;
}

/** Throws UsageError if the nodes or an operation are missing. */
export function operationsOf<Name extends GuaranteeName>(
  owner: string,
  { functions, optional = [] }: Guarantee<Name>,
  given: unknown,
  { started }: Running,
  callExport: CallExport | undefined,
): Operations<Name> {
  const fields = Object(given) as Readonly<Record<string, unknown>>;
  const needed = Object.keys(functions).filter((name) => !optional.includes(name) || name in fields);
  const wrong = (name: string, remedy = ''): UsageError =>
    new UsageError(
      `${owner}: its function must return { nodes: ['n1', ...], ${needed.join(', ')} }, and '${name}' is missing or of another type${remedy}`,
    );
  const { nodes } = fields;
  if (!Array.isArray(nodes) || nodes.length === 0 || !nodes.every((node) => typeof node === 'string')) throw wrong('nodes');
  const areCallable = callExport !== undefined && nodes.every((node) => started.get(node)?.options.callable === true);
  const lacking = needed.find((name) => typeof fields[name] !== 'function' && (name in fields || !areCallable));
  if (lacking !== undefined)
    throw wrong(lacking, lacking in fields ? '' : "; or export it from the nodes' modules, and start them with { callable: true }");
  if (!areCallable) return { system: given as WorkloadSystem<Name> };

  const system: Record<string, unknown> & { nodes: readonly string[] } = { ...fields, nodes };
  const add = (name: string): void => {
    const own = fields[name];
    system[name] =
      typeof own === 'function'
        ? own.bind(given)
        : (...args: unknown[]) => callExport(args.at(-1) as WorkloadClient, name, ...args.slice(0, -1));
  };
  for (const name of needed) add(name);
  const open = optional.filter((name) => !needed.includes(name));
  async function complete(caller: Caller): Promise<boolean> {
    if (open.length === 0) return true;
    const names = await caller.call('exports', null, async (client) => (await callExport?.(client, '')) as readonly string[]);
    for (const name of open) if (names?.includes(name) === true) add(name);
    return names !== undefined;
  }
  return { system: system as unknown as WorkloadSystem<Name>, complete };
}
