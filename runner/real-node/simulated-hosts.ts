/** Starts `kelpie-node` processes on simulated machines with a simulated FoundationDB. */
import { fileURLToPath } from 'node:url';
import { configOf } from '../../scenarios/builders/kelpie-system.js';
import { agentSettingsOf } from '../../scenarios/workloads/agent-program.js';
import { Attached } from '../../src/core/attached.js';
import type { HostHandle } from '../../src/core/hosts.js';
import type { NodeId, Platform } from '../../src/core/ports.js';
import type { Stage } from '../../src/core/scenario.js';
import { nodeEnvironment } from '../../src/node/environment.js';
import { checkNode } from '../../src/node/probes.js';
import { hostStarter } from '../../src/simulation-api/host-starter.js';
import { Checks } from '../../src/simulation-api/running-checks.js';
import type { HttpFronts } from './http-attempt.js';
import { operatorComplaint } from './operator-complaint.js';
import { serveServices, servicesAt } from './simulated-services.js';

checkNode();

const PROGRAM = fileURLToPath(new URL('../kelpie-node.js', import.meta.url));
const NODES: readonly NodeId[] = ['n1', 'n2', 'n3'];
const PEER_PORT = 7_101;
const HTTP_PORT = 8_080;

export const environment = nodeEnvironment;
export const FRONTS: HttpFronts = { origins: NODES.map((node) => `http://${node}:${HTTP_PORT}`), token: 'a-token-for-simulated-nodes' };

const started = new Attached<Stage<unknown>, readonly HostHandle<number>[]>();

const configurationOf = (node: NodeId, { knobs }: Stage<unknown>, servicesHost: NodeId): object => ({
  node,
  listen: { host: '0.0.0.0', port: PEER_PORT },
  peers: Object.fromEntries(NODES.filter((other) => other !== node).map((other) => [other, { host: other, port: PEER_PORT }])),
  dataDirectory: 'data',
  database: { kind: 'foundationdb', clusterFile: 'fdb.cluster' },
  services: servicesAt(servicesHost),
  http: { host: '0.0.0.0', port: HTTP_PORT, tokenFromEnvironment: 'KELPIE_TOKEN' },
  secretFromEnvironment: 'KELPIE_SECRET',
  log: { level: 'warn' },
  kelpie: configOf(knobs),
  agents: agentSettingsOf(knobs),
});

/** Resolves when the nodes have formed a cluster. They start again whenever they end. */
export async function startHosts(platform: Platform, stage: Stage<unknown>, servicesHost: NodeId): Promise<void> {
  const host = hostStarter(stage.hosts, environment);
  host(servicesHost, serveServices, { outside: true });
  const start = (node: NodeId): HostHandle<number> =>
    host(node, PROGRAM, {
      args: ['--config', 'node.json'],
      files: {
        'node.json': JSON.stringify(configurationOf(node, stage, servicesHost)),
        'fdb.cluster': 'simulated:simulated@127.0.0.1:4500',
      },
      env: { KELPIE_TOKEN: FRONTS.token, KELPIE_SECRET: 'a-secret-that-simulated-nodes-share' },
      restart: 'always',
    });
  started.set(stage, NODES.map(start));
  await checkNodes(platform, stage);
}

/** Fails the run if an operator would find something wrong. */
export async function checkNodes(platform: Platform, stage: Stage<unknown>): Promise<void> {
  const complaint = await operatorComplaint(platform.clock, FRONTS, started.get(stage) ?? []);
  new Checks(platform, stage, environment).assert(complaint === undefined, complaint ?? 'the cluster is whole');
}
