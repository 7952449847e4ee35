/** The nodes of a run as their operator sees them. Clients know those that are in service, as through a load balancer. */
import { Attached } from '../../../src/core/attached.js';
import type { HostHandle, Hosts } from '../../../src/core/hosts.js';
import type { NodeId } from '../../../src/core/ports.js';
import { serverIds, type Stage } from '../../../src/core/scenario.js';

export type FleetHost = HostHandle<unknown>;

export interface Fleet {
  /** A replacement takes the place of its predecessor. */
  readonly places: FleetHost[];
  readonly inService: Set<NodeId>;
  /** Starts the node for this place on a new machine. */
  startReplacement(place: number): FleetHost;
  /** Called when the predecessor has ended. */
  takeOver?(place: number, replacement: FleetHost): void;
  isReady(host: FleetHost): Promise<boolean>;
}

export const fleets = new Attached<Hosts, Fleet>();

/** While none is, clients try them all. */
export function nodesInService({ hosts, workload }: Stage<unknown>): readonly NodeId[] {
  const fleet = fleets.get(hosts);
  if (fleet === undefined) return serverIds(workload);
  return fleet.inService.size > 0 ? [...fleet.inService] : fleet.places.map(({ name }) => name);
}
