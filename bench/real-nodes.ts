/** Real nodes of one cluster on this machine: the embedded store in a common folder, and TCP on loopback with free ports. */
import { join } from 'node:path';
import { actors } from '../src/kelpie/hosting/demo-actors.js';
import type { KelpieConfig } from '../src/kelpie/settings/config.js';
import { actorRef } from '../src/kelpie/values/ids.js';
import { Membership } from '../src/kelpie/membership/membership.js';
import { KelpieNode } from '../src/kelpie/node.js';
import type { NodeId, ProgramEvent } from '../src/core/ports.js';
import { checkNodeConfig } from '../src/real/node-config.js';
import { realPlatform } from '../src/real/platform.js';
import { openTcpTransport, type PeerAddress } from '../src/real/tcp-transport.js';

export interface RealNodeOptions {
  readonly node: NodeId;
  readonly folder: string;
  readonly config: Partial<KelpieConfig>;
  /** Addresses of all nodes by name. The node adds its own when it listens. */
  readonly addresses: Map<NodeId, PeerAddress>;
  readonly heard?: (event: ProgramEvent) => void;
}

export interface RealNode {
  readonly node: KelpieNode;
  readonly address: PeerAddress;
  close(): Promise<void>;
}

/** Starts a node. It is a member of the cluster soon after. */
export async function startRealNode({ node: name, folder, config, addresses, heard }: RealNodeOptions): Promise<RealNode> {
  const settings = checkNodeConfig('the configuration of the bench', {
    node: name,
    listen: { host: '127.0.0.1', port: 1 },
    dataDirectory: join(folder, name),
    database: { kind: 'embedded', directory: join(folder, 'store') },
    log: { level: 'silent' },
  });
  // Free ports are not known before the nodes listen, so the platform's own transport is not used.
  const platform = await realPlatform({ ...settings, listen: { ...settings.listen, port: 0 } });
  const { clock, random } = platform;
  const tracer = { emit: heard ?? (() => undefined), count: () => undefined };
  const transport = await openTcpTransport({
    self: name,
    listen: { host: '127.0.0.1', port: 0 },
    addressOf: (peer) => addresses.get(peer),
    clock,
    random,
    tracer,
  });
  const { address } = transport;
  if (address === undefined) throw new Error(`${name} does not listen`);
  addresses.set(name, address);
  const services = [new Membership({ seeds: [...addresses.keys()].filter((peer) => peer !== name) })];
  const node = new KelpieNode({ ...platform, tracer, transport }, { config, actors, services });
  await node.start();
  return {
    node,
    address,
    async close() {
      await node.stop();
      await platform.close();
    },
  };
}

/** Fewer than the calls that a node accepts at once. */
const CALLS_AT_ONCE = 2_000;

export interface Calls {
  /** Number of all actors. */
  readonly count: number;
  /** Number of the first actor, and the distance to the next one. */
  readonly first: number;
  readonly step: number;
}

/** Calls actors once each through the node, until they answer. */
export async function callAll(node: KelpieNode, { count, first, step }: Calls): Promise<void> {
  let next = first;
  const caller = async (): Promise<void> => {
    while (next < count) {
      const actor = actorRef('counter', `many${next}`);
      next += step;
      for (;;) {
        try {
          await node.invoke(actor, 'add', 1);
          break;
        } catch {
          await new Promise((resolve) => setTimeout(resolve, 100));
        }
      }
    }
  };
  await Promise.all(Array.from({ length: Math.min(count, CALLS_AT_ONCE) }, caller));
}
