/**
 * Assembles a Kelpie node on a real machine: the runtime with membership, migration, reminders and agents. The command `kelpie-node` and `startNode` both
 * run it.
 */
import { resolve } from 'node:path';
import type { ActorType } from '../actor/actor.js';
import { AgentNode } from '../agents/agent-node.js';
import { clusterServices } from '../cluster-services.js';
import { LocalCaller } from '../calls/local-caller.js';
import { KelpieNode } from '../node.js';
import type { NodeAccess } from '../node-service.js';
import type { InputScope } from '../repeats/input.js';
import { type StalledOperations, stalledOperations } from '../repeats/stalled-operations.js';
import { SandboxNode } from '../sandboxes/sandbox-node.js';
import type { Micros, NodeId } from '../../core/ports.js';
import type { StopOutcome } from '../../real/lifecycle.js';
import type { NodeConfig } from '../../real/node-config.js';
import type { RealPlatform } from '../../real/platform.js';
import { StoreCheck } from '../membership/store-check.js';
import { defaultActorBytes, defaultWaitingBytes } from './request-memory.js';
import { thrownLog } from './thrown-log.js';
import { homeIn } from './home.js';
import type { OpenHttpFront } from './http-front/open-front.js';
import type { RuntimeSettings } from './runtime-settings.js';

/** How a node ended: as it was asked to, or because no member let it into the cluster. */
export type NodeEnd = StopOutcome | { readonly kind: 'not-admitted'; readonly reason: string };

export interface ServedNode {
  /** Calls actors from the program of the node. Undefined when the node was asked to stop before it served. */
  readonly caller: LocalCaller | undefined;
  readonly stalled: StalledOperations | undefined;
  /** Resolves when the node has stopped. Its platform is still open then. */
  readonly ended: Promise<NodeEnd>;
}

export interface NodeProgram {
  readonly config: NodeConfig;
  readonly settings: RuntimeSettings;
  readonly actors: readonly ActorType[];
  readonly inputScope: InputScope;
  /** Undefined for a node without an HTTP front. */
  readonly openFront: OpenHttpFront | undefined;
}

const COUNTERS_EVERY_MICROS: Micros = 60_000_000;

const notAdmitted: NodeEnd = {
  kind: 'not-admitted',
  reason: 'no member admitted this node to the cluster; check the field peers of the configuration, and that one of them runs',
};

const replaced: NodeEnd = {
  kind: 'not-admitted',
  reason: 'another process has taken the name of this node while it was silent; if both are meant to run, give them different names',
};

function otherStore(peer: NodeId, { database }: NodeConfig): NodeEnd {
  const own = database.kind === 'embedded' ? resolve(database.directory) : (database.clusterFile ?? 'the default cluster file');
  return {
    kind: 'not-admitted',
    reason: `peer ${peer} uses another database than this node, which has ${own}; give all nodes the same one`,
  };
}

/** Starts a node. Resolves when it serves and its first attempt to join the cluster has ended, or when it has been asked to stop before. */
export async function serveNode(
  platform: RealPlatform,
  { config, settings, actors: own, openFront, inputScope }: NodeProgram,
): Promise<ServedNode> {
  const { log } = platform.tracer;
  const home = await homeIn(config.dataDirectory);
  const agents = new AgentNode(platform, settings.agents);
  const sandboxes = config.sandboxes === undefined ? undefined : new SandboxNode({ ...settings.sandboxPool });
  const actors = [...own, ...agents.actors, ...(sandboxes?.actors ?? [])];
  let access: NodeAccess | undefined;
  const { stopMicrosMax, waitingBytesMax = defaultWaitingBytes(), actorBytesMax = defaultActorBytes() } = config;
  const front = await openFront?.(platform, waitingBytesMax);
  const peers = Object.keys(config.peers);
  const storeCheck = new StoreCheck(peers);
  const firstJoin = Promise.withResolvers<boolean>();
  const onStanding = (isMember: boolean): void => {
    if (front !== undefined) front.isMember = isMember;
    firstJoin.resolve(isMember);
  };
  const services = [
    storeCheck,
    ...clusterServices(peers, onStanding),
    agents,
    ...(sandboxes === undefined ? [] : [sandboxes]),
    { name: 'calls', start: (started: NodeAccess) => void (access = started) },
    ...(front === undefined ? [] : [front]),
  ];
  const node = new KelpieNode(platform, {
    config: settings.kelpie,
    hooks: { logThrown: thrownLog(platform), withoutCredentials: platform.tracer.withoutCredentials },
    actors,
    services,
    home,
    stopMicrosMax,
    waitingBytesMax,
    actorBytesMax,
    inputScope,
  });
  const counters = logCounters(platform);
  try {
    await node.start();
  } catch (error) {
    counters.stop();
    sandboxes?.cancelSweeps();
    await front?.close();
    throw error;
  }
  // Further attempts can take minutes, in which the caller must be able to stop this node or start others.
  const joined = await Promise.race([firstJoin.promise, node.ended, platform.stopped]);
  if (node.phase === 'serving') {
    if (joined === false)
      log.warn('this node is not a member of the cluster yet and keeps trying to join; check the field peers, and that one of them runs');
    const about = { address: platform.transport.address, database: config.database.kind, actors: actors.map(({ namespace }) => namespace) };
    log.info({ ...about, actorBytesMax, waitingBytesMax }, 'serving');
  }
  const ended = async (): Promise<NodeEnd> => {
    // A node that no member admits stops by itself.
    const outcome = await Promise.race([
      platform.stopped,
      node.ended.then((): NodeEnd | Promise<NodeEnd> => {
        if (platform.lifecycle.stopping) return platform.stopped;
        if (storeCheck.yieldedTo !== undefined) return otherStore(storeCheck.yieldedTo, config);
        return node.wasReplaced ? replaced : notAdmitted;
      }),
    ]);
    counters.stop();
    sandboxes?.cancelSweeps();
    platform.tracer.logCounters();
    log[outcome.kind === 'clean' ? 'info' : 'error']({ outcome }, 'stopped');
    return outcome;
  };
  return { caller: access && new LocalCaller(access), stalled: access && stalledOperations(access), ended: ended() };
}

/** Logs the counters once a minute. */
function logCounters({ clock, tracer }: RealPlatform): { stop(): void } {
  const next = (): ReturnType<typeof clock.after> =>
    clock.after(COUNTERS_EVERY_MICROS, () => {
      tracer.logCounters();
      timer = next();
    });
  let timer = next();
  return { stop: () => timer.cancel() };
}
