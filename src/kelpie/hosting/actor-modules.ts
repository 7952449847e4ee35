/** The types of actors that a node serves: values, or modules that export `actors`. */
import { pathToFileURL } from 'node:url';
import type { ActorType } from '../actor/actor.js';
import { AGENTS } from '../agents/agent-state.js';
import { AGENT_DIRECTORY } from '../agents/directory.js';
import { typesByNamespace } from '../node.js';
import { SANDBOXES } from '../sandboxes/commands.js';
import { ConfigError } from '../../real/node-config.js';
import { messageOf } from '../../core/values.js';
import { inField } from './runtime-settings.js';

/** Namespaces of the runtime's own actors. */
export const RESERVED: readonly string[] = [AGENTS, AGENT_DIRECTORY];

/** Throws ConfigError; `source` is the name of the configuration in its message. */
export async function actorTypes(
  source: string,
  actors: readonly (ActorType | string)[],
  hasSandboxes: boolean,
): Promise<readonly ActorType[]> {
  const given: unknown = actors;
  if (!Array.isArray(given)) throw new ConfigError(source, [{ field: 'actors', problem: 'expected an array, which may be empty' }]);
  const found: ActorType[] = [];
  for (const [index, one] of actors.entries()) {
    const refuse = (problem: string): never => {
      throw new ConfigError(source, [{ field: `actors.${index}`, problem }]);
    };
    if (typeof one === 'string') found.push(...(await exportedBy(one, refuse)));
    else if (isActorType(one)) found.push(one);
    else refuse('expected a type of actors, { namespace, create }, or the path of a module that exports some');
    inField(source, `actors.${index}`, () => typesByNamespace(found));
  }
  for (const { namespace } of found) {
    const owner = RESERVED.includes(namespace) ? 'agents' : hasSandboxes && namespace === SANDBOXES ? 'sandboxes' : undefined;
    if (owner === undefined) continue;
    throw new ConfigError(source, [{ field: 'actors', problem: `namespace ${namespace} is reserved for ${owner}; use another one` }]);
  }
  return found;
}

async function exportedBy(path: string, refuse: (problem: string) => never): Promise<readonly ActorType[]> {
  const module = (await import(pathToFileURL(path).href).catch((error: unknown) =>
    refuse(`${path} cannot be loaded: ${messageOf(error)}`),
  )) as { readonly actors?: unknown; readonly default?: { readonly actors?: unknown } | null };
  // Node does not detect every export of a CommonJS module, but `default` has them all.
  const list = module.actors ?? module.default?.actors;
  if (Array.isArray(list) && list.every(isActorType)) return list;
  return refuse(`expected ${path} to export \`actors\`, a list of { namespace, create }`);
}

function isActorType(value: unknown): value is ActorType {
  const type = value as Partial<ActorType> | null | undefined;
  return typeof type?.namespace === 'string' && typeof type.create === 'function';
}
