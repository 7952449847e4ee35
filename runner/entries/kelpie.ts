/**
 * `kelpie-dst/kelpie`: typed actors, and clients and nodes for them. Modules that need the real machine are loaded when they are used, so that a
 * simulated program can import this one.
 */
import { withOptionalPackages } from '../../src/core/optional-package.js';
import type { Client, ConnectOptions } from '../../src/kelpie/hosting/connect.js';
import type { NodeOptions, RunningNode } from '../../src/kelpie/hosting/start-node.js';

export type {
  Actor,
  ActorContext,
  ActorKv,
  ActorReminders,
  ActorType,
  CallOptions,
  KvEntry,
  ListOptions,
  Reminder,
  ReminderOptions,
} from '../../src/kelpie/actor/actor.js';
export type { ActorCalls, ActorProxy, CallableActor, ProxyCallOptions } from '../../src/kelpie/calls/actor-proxy.js';
export type {
  AgentCallOptions,
  AgentPage,
  AgentResult,
  AgentService,
  AgentStamp,
  AgentView,
  MessageOutcome,
} from '../../src/kelpie/agents/agent-service.js';
export type { AgentChanges, AgentSpec, AgentTool } from '../../src/kelpie/agents/agent-state.js';
export type { Calls } from '../../src/kelpie/calls/calls.js';
export type { ClientCallOptions } from '../../src/kelpie/calls/client.js';
export {
  type ActorDefinition,
  type ActorOptions,
  type Context,
  defineActor,
  type Operation,
  operation,
} from '../../src/kelpie/actor/define-actor.js';
export { type KelpieErrorCode, KelpieError } from '../../src/kelpie/values/errors.js';
export { type ActorRef, actorRef } from '../../src/kelpie/values/ids.js';
export type { Json } from '../../src/kelpie/values/json.js';
export type { Schema } from '../../src/kelpie/actor/schema.js';
export type { Client, ConnectOptions, NodeOptions, RunningNode };

/**
 * Opens a client of a cluster. It connects to a node with its first call. Close it when the program ends. Errors: `invalid-argument` for a
 * wrong address or setting.
 * @example
 * const own = await connect({ nodes: { n1: { host: '127.0.0.1', port: 7000 } } });
 * await own.actor(Counter, 'c1').add();
 * await own.close();
 */
export async function connect(options: ConnectOptions): Promise<Client> {
  const { connectFromHere } = await import('../../src/kelpie/hosting/connect.js');
  return connectFromHere(options);
}

/**
 * Runs a node in this process, with the settings of `kelpie-node`. Resolves when it serves. Errors: ConfigError for wrong settings;
 * PortError and DatabaseError for what cannot be opened.
 * @example
 * const settings = {
 *   node: 'n1',
 *   listen: { host: '127.0.0.1', port: 7000 },
 *   dataDirectory: './data',
 *   database: { kind: 'embedded', directory: './store' },
 * } as const;
 * const node = await startNode({ ...settings, actors: [Counter] });
 * await node.stop();
 */
export async function startNode(options: NodeOptions): Promise<RunningNode> {
  const { startHere } = await withOptionalPackages('a node', () => import('../../src/kelpie/hosting/start-node.js'));
  return startHere(options);
}
