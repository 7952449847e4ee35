/** A Kelpie node inside of a program that also does other things: it leaves the process, its signals and its exit code alone. */
import type { ActorType } from '../actor/actor.js';
import type { DestinationStream } from 'pino';
import { type Calls, callsThrough } from '../calls/calls.js';
import { KelpieError } from '../values/errors.js';
import type { NodeId } from '../../core/ports.js';
import { isObject } from '../../core/values.js';
import { checkNodeConfig, ConfigError, type NodeSettings } from '../../real/node-config.js';
import { realPlatform } from '../../real/platform.js';
import type { PeerAddress } from '../../real/tcp-transport.js';
import type { StalledOperations } from '../repeats/stalled-operations.js';
import { nodeProgram } from './node-program.js';
import { type NodeEnd, serveNode } from './serve-node.js';

/**
 * The settings of `kelpie-node`, with actors as values. Relative paths start from the current directory. For stack traces that name source
 * files, as those of `kelpie-node` do, run `node --enable-source-maps`.
 */
export interface NodeOptions extends Omit<NodeSettings, 'actors'> {
  /** Types of actors, or paths of modules that export `actors`. */
  readonly actors: readonly (ActorType | string)[];
  /** Receives the log as JSON lines. Standard output when absent. */
  readonly logs?: DestinationStream;
  /** Whether SIGTERM and SIGINT stop the node. Otherwise only `stop` does. */
  readonly stopsOnSignals?: boolean;
}

/** A node that serves. Its calls reach the actors of the whole cluster. */
export interface RunningNode extends Calls {
  readonly name: NodeId;
  /** Where the other nodes and clients reach it. */
  readonly address: PeerAddress;
  /** The operations that have had effects and that Kelpie cannot finish. */
  readonly stalled: StalledOperations;
  /** Resolves when the node has stopped and closed everything, even when no member let it into the cluster (`not-admitted`). */
  readonly ended: Promise<NodeEnd>;
  /** Shuts down gracefully: lets accepted calls run for up to `drainMicros`, and releases its actors. Resolves as `ended` does. */
  stop(): Promise<NodeEnd>;
}

const NO_SIGNALS = { on: () => undefined, off: () => undefined };

/** The function behind `startNode`. */
export async function startHere(options: NodeOptions): Promise<RunningNode> {
  if (!isObject(options)) {
    const problem = 'expected the settings as an object with node, listen, dataDirectory, database and actors';
    throw new ConfigError('startNode', [{ field: '', problem }]);
  }
  const { actors, logs, stopsOnSignals = false, ...given } = options;
  const config = checkNodeConfig('startNode', given);
  const program = await nodeProgram('startNode', config, actors);
  const sources = { modules: actors.filter((actor) => typeof actor === 'string') };
  const platform = await realPlatform(config, { logs, signals: stopsOnSignals ? undefined : NO_SIGNALS, sources });
  const served = await serveNode(platform, program).catch(async (error: unknown) => {
    await platform.close();
    throw error;
  });
  const closing = async (): Promise<NodeEnd> => {
    try {
      return await served.ended;
    } finally {
      await platform.close();
    }
  };
  const ended = closing();
  if (served.caller === undefined || served.stalled === undefined) {
    const end = await ended;
    if (end.kind === 'not-admitted')
      throw new KelpieError('shutting-down', `node ${config.node} was stopped before it served: ${end.reason}`);
    throw new KelpieError('shutting-down', `node ${config.node} was stopped before it served`);
  }
  return {
    ...callsThrough(served.caller, platform.clock),
    stalled: served.stalled,
    name: config.node,
    address: platform.transport.address ?? config.listen,
    ended,
    stop() {
      platform.lifecycle.stop();
      return ended;
    },
  };
}
