/** Checks what the schema of a configuration cannot, and loads what it names, before the node creates or opens anything. */
import { stat } from 'node:fs/promises';
import type { ActorType } from '../actor/actor.js';
import { nodeId } from '../values/ids.js';
import { messageOf } from '../../core/values.js';
import { ConfigError, type NodeConfig } from '../../real/node-config.js';
import { serviceAddresses } from '../../real/platform.js';
import { actorTypes } from './actor-modules.js';
import { prepareHttpFront } from './http-front/open-front.js';
import { replaceOrdinaryInputs } from './ordinary-inputs.js';
import { inField, runtimeSettings } from './runtime-settings.js';
import type { NodeProgram } from './serve-node.js';

const AGENT_SERVICES: readonly string[] = ['model', 'tools', 'http'];

/** `source` is the name of the configuration in errors. Errors: ConfigError, UsageError when a package is missing. */
export async function nodeProgram(source: string, config: NodeConfig, actors: readonly (ActorType | string)[]): Promise<NodeProgram> {
  const refuse = (field: string, problem: string): never => {
    throw new ConfigError(source, [{ field, problem }]);
  };
  const { node, peers, listen, http, dataDirectory, database, sandboxes } = config;
  inField(source, 'node', () => nodeId(node));
  for (const peer of Object.keys(peers)) inField(source, 'peers', () => nodeId(peer));
  if (http?.port === listen.port && http.host === listen.host)
    refuse('http.port', `expected another port than listen.port, got ${http.port}`);
  const directories = { dataDirectory, ...(database.kind === 'embedded' ? { 'database.directory': database.directory } : {}) };
  for (const [field, path] of Object.entries(directories)) {
    if (await isBlockedByFile(path)) refuse(field, `expected a directory, but ${path} is a file or lies below one; choose another path`);
  }
  for (const name of Object.keys(config.services).filter((one) => !AGENT_SERVICES.includes(one))) {
    refuse(`services.${name}`, `agents call only ${AGENT_SERVICES.join(', ')}; rename or remove it`);
  }
  try {
    serviceAddresses(config);
  } catch (error) {
    refuse('', messageOf(error));
  }
  return {
    config,
    settings: runtimeSettings(source, config),
    inputScope: replaceOrdinaryInputs(),
    actors: await actorTypes(source, actors, sandboxes !== undefined),
    openFront: await prepareHttpFront(source, config),
  };
}

const isBlockedByFile = (path: string): Promise<boolean> =>
  stat(path).then(
    (found) => !found.isDirectory(),
    ({ code }: NodeJS.ErrnoException) => code === 'ENOTDIR',
  );
