/** The hosts that a scenario starts itself. Clients know those that are in service, as through a load balancer. */
import { Attached } from '../../../src/core/attached.js';
import type { HostHandle, Hosts } from '../../../src/core/hosts.js';
import type { NodeId } from '../../../src/core/ports.js';
import { serverIds, type Stage } from '../../../src/core/scenario.js';

export type FleetHost = HostHandle<unknown>;

export interface FleetDesign {
  /** Starts a program on a new machine. */
  launch(name: NodeId, place: number): FleetHost;
  /** Whether it may be put into service. By default, every host may. */
  isReady?(host: FleetHost): Promise<boolean>;
  /** Called when a replacement gets the place of a predecessor that has ended. */
  takeOver?(place: number, replacement: FleetHost): void;
}

const fleets = new Attached<Hosts, Fleet>();

export class Fleet {
  /** A replacement takes the place of its predecessor. */
  readonly places: FleetHost[] = [];
  readonly inService = new Set<NodeId>();
  readonly design: FleetDesign;
  #named = 0;

  /** A run has one, which `fleetOf` finds. It starts `size` hosts at once. */
  constructor({ hosts }: Stage, size: number, design: FleetDesign) {
    this.design = design;
    fleets.set(hosts, this);
    while (this.places.length < size) this.add();
  }

  get names(): readonly NodeId[] {
    return this.places.map(({ name }) => name);
  }

  /** Undefined if it was replaced, or never started. */
  find(name: NodeId): FleetHost | undefined {
    return this.places.find((host) => host.name === name);
  }

  /** Starts a host at a further place. By default, it gets the next of the names n1, n2 and so on. */
  add(name = `n${++this.#named}`): void {
    this.places.push(this.design.launch(name, this.places.length));
  }

  /** Starts a host under the next name, beside the one that has this place. */
  startReplacement(place: number): FleetHost {
    return this.design.launch(`n${++this.#named}`, place);
  }
}

export function fleetOf({ hosts }: Pick<Stage, 'hosts'>): Fleet {
  const fleet = fleets.get(hosts);
  if (fleet === undefined) throw new Error('this scenario has no fleet; start one in its setup');
  return fleet;
}

/** While none is, clients try them all. */
export function nodesInService({ hosts, workload }: Pick<Stage, 'hosts' | 'workload'>): readonly NodeId[] {
  const fleet = fleets.get(hosts);
  if (fleet === undefined) return serverIds(workload);
  return fleet.inService.size > 0 ? [...fleet.inService] : fleet.names;
}
