/** Starts `kelpie-node` processes on simulated machines with a simulated FoundationDB. */
import { fileURLToPath } from 'node:url';
import { configOf } from '../../scenarios/shared/builders/kelpie-system.js';
import type { CounterCall } from '../../scenarios/shared/fitness/inspection.js';
import { Fleet, type FleetHost } from '../../scenarios/shared/operators/fleet.js';
import { agentSettingsOf } from '../../scenarios/shared/workloads/agent-program.js';
import { Attached } from '../../src/core/attached.js';
import type { Environment } from '../../src/core/environment.js';
import type { HostHandle } from '../../src/core/hosts.js';
import type { NodeId, Platform } from '../../src/core/ports.js';
import type { Stage } from '../../src/core/scenario.js';
import { checkInstalled } from '../../src/node/broken-installation.js';
import { uninstallFile } from '../../src/node/installation.js';
import { checkNode } from '../../src/node/probes.js';
import { hostStarter } from '../../src/simulation-api/host-starter.js';
import { Checks } from '../../src/simulation-api/running-checks.js';
import type { HttpFronts } from './http-attempt.js';
import { operatorComplaint } from './operator-complaint.js';
import { serveServices, servicesAt } from './simulated-services.js';
import { tracedEnvironment } from './traced-environment.js';

checkNode();
checkInstalled("the scenario 'kelpie-node'", ['fastify', 'pino', 'prom-client']);

const PROGRAM = fileURLToPath(new URL('../../runner/kelpie-node.js', import.meta.url));
const NODES: readonly NodeId[] = ['n1', 'n2', 'n3'];
const PEER_PORT = 7_101;
const HTTP_PORT = 8_080;
const REQUEST_MS = 10_000;

export const environment = tracedEnvironment;
/**
 * Gives a node its configuration again at each start, as a container gets it. On a swapped disk it would give the host the name of another node,
 * which invariants and specs cannot follow.
 */
const redeploying: Environment = {
  ...environment,
  program(path, options, ...rest) {
    const run = environment.program(path, options, ...rest);
    return (process) => {
      for (const file of Object.keys(options.files ?? {})) uninstallFile(process, file);
      return run(process);
    };
  },
};
const TOKEN = 'a-token-for-simulated-nodes';
/** Peers and clients find a node by a DNS name, which its replacement gets when it has ended. */
const dnsName = (node: NodeId): string => `${node}.cluster`;
const originAt = (host: string): string => `http://${host}:${HTTP_PORT}`;
export const FRONTS: HttpFronts = { origins: NODES.map(dnsName).map(originAt), token: TOKEN };

/** With those that were replaced. */
const started = new Attached<Stage, readonly HostHandle<number>[]>();

const configurationOf = (node: NodeId, { knobs }: Stage, servicesHost: NodeId): object => ({
  node,
  listen: { host: '0.0.0.0', port: PEER_PORT },
  peers: Object.fromEntries(NODES.filter((other) => other !== node).map((other) => [other, { host: dnsName(other), port: PEER_PORT }])),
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
export async function startHosts(platform: Platform, stage: Stage, servicesHost: NodeId): Promise<void> {
  const host = hostStarter(stage.hosts, stage.withinBudget ? environment : redeploying);
  host(servicesHost, serveServices, { outside: true });
  const all: HostHandle<number>[] = [];
  const launch = (name: NodeId, place: number): HostHandle<number> => {
    const node = NODES[place] ?? '';
    const handle = host(name, PROGRAM, {
      args: ['--config', 'node.json'],
      files: {
        'node.json': JSON.stringify(configurationOf(node, stage, servicesHost)),
        'fdb.cluster': 'simulated:simulated@127.0.0.1:4500',
      },
      env: { KELPIE_TOKEN: FRONTS.token, KELPIE_SECRET: 'a-secret-that-simulated-nodes-share' },
      restart: 'always',
    });
    all.push(handle);
    return handle;
  };
  const takeOver = (place: number, { name }: FleetHost): void => stage.pointName(dnsName(NODES[place] ?? ''), name);
  const { places, inService } = new Fleet(stage, NODES.length, { launch, takeOver, isReady });
  for (const [place, first] of places.entries()) takeOver(place, first);
  started.set(stage, all);
  for (const node of NODES) inService.add(node);
  await checkNodes(platform, stage);
}

/** Undefined unless the node responds with a success. */
async function request(host: string, path: string, body?: string): Promise<string | undefined> {
  const headers = { authorization: `Bearer ${TOKEN}`, 'content-type': 'application/json' };
  const sent = { headers, signal: AbortSignal.timeout(REQUEST_MS), ...(body !== undefined && { method: 'POST', body }) };
  try {
    const response = await fetch(`${originAt(host)}${path}`, sent);
    const text = await response.text();
    return response.ok ? text : undefined;
  } catch {
    return undefined;
  }
}

const isReady = async ({ name }: FleetHost): Promise<boolean> => (await request(name, '/health/ready')) !== undefined;

export const callCounter: CounterCall = async (host, id, operation) => {
  const text = await request(host, `/v1/actors/counter/${id}/${operation}`, '1');
  return text === undefined ? undefined : (JSON.parse(text) as { readonly result: number }).result;
};

/** Fails the run if an operator would find something wrong. */
export async function checkNodes(platform: Platform, stage: Stage, withinBudget = true): Promise<void> {
  const complaint = await operatorComplaint(platform.clock, FRONTS, started.get(stage) ?? [], withinBudget);
  new Checks(platform, stage, environment).assert(complaint === undefined, complaint ?? 'the cluster is whole');
}
