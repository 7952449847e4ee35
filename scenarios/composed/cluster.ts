/** The nodes of a run as their operator sees them. Clients know those that are in service, as through a load balancer. */
import { Attached } from '../../src/core/attached.js';
import type { HostHandle, Hosts } from '../../src/core/hosts.js';
import type { Clock, Micros, NodeId, Tracer } from '../../src/core/ports.js';
import type { Workload } from '../../src/core/run.js';
import { serverIds, type Servers, type Stage } from '../../src/core/scenario.js';
import { SECOND } from '../../src/core/time.js';
import type { KelpieEvent } from '../../src/kelpie/events/kelpie-events.js';
import type { NodeAccess } from '../../src/kelpie/node-service.js';
import { outsideWorldOf } from '../shared/programs/outside-world.js';
import { TroubledStore } from './troubled-store.js';

export interface Roster {
  /** Those that are meant to run. */
  readonly nodes: readonly NodeId[];
  /** How many names have been used. */
  readonly named: number;
}

export const firstRoster = (workload: Workload): Roster => ({ nodes: serverIds(workload), named: workload.nodes });

/** Acts name a node by its place, since the names change. */
export const nodeAt = (nodes: readonly NodeId[], place: number): NodeId => nodes[place % nodes.length] as NodeId; // no act removes the last node

const LOOK_MICROS: Micros = SECOND / 5;

export class Cluster {
  roster: Roster;
  readonly store = new TroubledStore();
  /** They run inside the process that has emitted or sent something. */
  readonly eventWatchers = new Set<(event: KelpieEvent, node: NodeId) => void>();
  readonly messageWatchers = new Set<(to: NodeId, bytes: Uint8Array) => void>();
  /** How many troubles delay the sweep of a node that restarts. */
  sweepDelays = 0;
  /** Of the newest process of each node that has served. */
  readonly accesses: ReadonlyMap<NodeId, NodeAccess>;
  readonly #servers: Servers;
  /** The event with which a node is ready to serve. */
  readonly #readyType: KelpieEvent['type'];
  /** The nodes with older code. Undefined before an upgrade. */
  #outdated: ReadonlySet<NodeId> | undefined;
  readonly #hosts = new Map<NodeId, HostHandle<void>>();
  /** A node that has died stays here until the operator notices that. */
  #inService: Set<NodeId>;
  readonly #members = new Set<NodeId>();
  /** Those that the view of the cluster lists, as far as events have shown it. */
  readonly #listed = new Set<NodeId>();

  constructor(workload: Workload, servers: Servers, accesses: ReadonlyMap<NodeId, NodeAccess>) {
    this.accesses = accesses;
    this.#readyType = workload['membership'] === 'none' ? 'node.register' : 'member.join';
    this.roster = firstRoster(workload);
    this.#servers = servers;
    this.#inService = new Set(this.roster.nodes);
    for (const node of this.roster.nodes) this.#hosts.set(node, servers.get(node));
  }

  /** While none is in service, clients try them all. */
  get entries(): readonly NodeId[] {
    return this.#inService.size > 0 ? [...this.#inService] : this.roster.nodes;
  }

  /** The tracer for a new process of this node. */
  watching(node: NodeId, tracer: Tracer): Tracer {
    this.#members.delete(node);
    return {
      count: (name, amount) => tracer.count(name, amount),
      emit: (event, error) => {
        tracer.emit(event, error);
        if (event.type === this.#readyType) this.#members.add(node);
        const own = event as KelpieEvent; // only the runtime gets this tracer
        if (own.type === 'member.state' && (own.to === 'failed' || own.to === 'left')) this.#listed.delete(own.member);
        else if (own.type === 'member.state') this.#listed.add(own.member);
        for (const watcher of this.eventWatchers) watcher(own, node);
      },
    };
  }

  host(node: NodeId): HostHandle<void> {
    return this.#hosts.get(node) as HostHandle<void>; // every name comes from a roster
  }

  add(node: NodeId): void {
    this.#hosts.set(node, this.#servers.add(node));
  }

  /** Nodes that are added from now on run newer code. */
  upgrade(): void {
    this.#outdated ??= new Set(this.#hosts.keys());
  }

  isUpgraded(node: NodeId): boolean {
    return this.#outdated?.has(node) === false;
  }

  /** A graceful stop takes the node out of service first. */
  async end(node: NodeId, how: 'stop' | 'crash'): Promise<void> {
    this.#members.delete(node);
    if (how === 'crash') return this.host(node).crash();
    this.#inService.delete(node);
    await this.host(node).stop();
  }

  /** The node never returns. */
  retire(node: NodeId): void {
    this.host(node).crash();
    this.#servers.retire(node);
  }

  /** Starts the nodes that are down, and puts them into service when they have joined, or after this time. */
  async bringUp(clock: Clock, nodes: readonly NodeId[], waitMicrosMax: Micros): Promise<void> {
    const isWanted = (node: NodeId): boolean => this.roster.nodes.includes(node);
    for (const node of nodes.filter(isWanted)) this.host(node).restart();
    const untilMicros = clock.monotonicMicros() + waitMicrosMax;
    while (nodes.some((node) => isWanted(node) && !this.#members.has(node)) && clock.monotonicMicros() < untilMicros)
      await clock.sleep(LOOK_MICROS);
    for (const node of nodes.filter(isWanted)) this.#inService.add(node);
  }

  /** Waits at most this long until the cluster has removed the nodes that never return. Then clients forget them too. */
  async forgetRetired(clock: Clock, waitMicrosMax: Micros): Promise<void> {
    const retired = [...this.#listed].filter((node) => !this.roster.nodes.includes(node));
    const untilMicros = clock.monotonicMicros() + waitMicrosMax;
    while (retired.some((node) => this.#listed.has(node)) && clock.monotonicMicros() < untilMicros) await clock.sleep(LOOK_MICROS);
    this.#inService = new Set(this.roster.nodes);
  }
}

const clusters = new Attached<Hosts, Cluster>();

export function clusterOf({ hosts, workload, servers }: Stage): Cluster {
  const cluster = clusters.get(hosts) ?? new Cluster(workload, servers as Servers, outsideWorldOf(hosts).nodes); // the simulator starts the nodes of this scenario
  clusters.set(hosts, cluster);
  return cluster;
}
