/** Watches what a run uses and which hosts it starts, and decides when each dormant fault wakes. It draws nothing and emits nothing. */
import type { NodeId, TraceValue } from '../../core/ports.js';
import { type Dormancy, type FaultDraw, OTHER_HOST, type Use } from '../../core/run.js';
import type { Seam, SeamEvent } from '../../core/seams.js';

const SEAM_OF: Readonly<Record<Use, Seam>> = {
  network: 'packet',
  datagrams: 'packet',
  disk: 'disk',
  database: 'database',
  service: 'service',
  connections: 'connection',
  postgres: 'sql',
  redis: 'redis',
  aws: 'aws',
};

/** What a host has for itself. A fault of such a device waits for a host that uses it. */
const isDevice = (use: Use): boolean => SEAM_OF[use] !== 'packet' && use !== 'connections';

/** A server handles requests, listens on a port or has a supervisor. Only such a host is expected to survive a restart. */
type Fact = Use | 'boots' | 'serves';

interface Sleeper {
  readonly dormancy: Dormancy;
  readonly wake: (host: NodeId | undefined) => void;
  /** Hosts that the fault could act on so far, in order. */
  readonly candidates: NodeId[];
}

export class WakeUps {
  readonly #sleepers = new Set<Sleeper>();
  readonly #used = new Set<Fact>();
  readonly #facts = new Map<NodeId, Set<Fact>>();
  readonly #budgeted: readonly NodeId[];
  #seams: ReadonlySet<Seam> = new Set();
  #awaitsNamedService = false;

  /** @param budgeted the servers and clients of the budget, which other faults cover. */
  constructor(budgeted: readonly NodeId[]) {
    this.#budgeted = budgeted;
  }

  /** `wake` is called at most once, with the host that replaces `OTHER_HOST`. */
  add(dormancy: Dormancy, wake: Sleeper['wake']): void {
    this.#sleepers.add({ dormancy, wake, candidates: [] });
    this.#awaitsNamedService ||= dormancy.unmarked === true;
    this.#seams = new Set([...this.#seams, ...dormancy.uses.map((use) => SEAM_OF[use])]);
  }

  watches(seam: Seam): boolean {
    return this.#sleepers.size > 0 && this.#seams.has(seam);
  }

  /** Called before the faults judge the event, so that the first use can fail too. */
  see(event: SeamEvent): void {
    // Otherwise every HTTP server would wake the faults of services.
    if (event.seam === 'service' && event.isUnmarked === true && !this.#awaitsNamedService) return;
    if (event.seam === 'packet') {
      this.learn(event.from, 'network');
      if (event.carrier === 'datagram') this.learn(event.from, 'datagrams');
    } else if (event.seam === 'connection') this.learn(event.from, 'connections');
    else if (event.seam === 'sql') this.learn(event.node, 'postgres');
    else if (
      event.seam === 'disk' ||
      event.seam === 'database' ||
      event.seam === 'service' ||
      event.seam === 'redis' ||
      event.seam === 'aws'
    )
      this.learn(event.node, event.seam);
  }

  learn(node: NodeId, fact: Fact): void {
    const facts = this.#facts.get(node) ?? new Set();
    if (facts.has(fact)) return;
    this.#facts.set(node, facts.add(fact));
    this.#used.add(fact);
    for (const sleeper of this.#sleepers) {
      const { dormancy, candidates } = sleeper;
      if (!candidates.includes(node) && this.#canActOn(dormancy, node, facts)) candidates.push(node);
      const host = dormancy.host === undefined ? undefined : candidates[dormancy.host.nth - 1];
      if (dormancy.host !== undefined && host === undefined) continue;
      if (!dormancy.uses.every((use) => this.#used.has(use))) continue;
      this.#sleepers.delete(sleeper);
      sleeper.wake(host);
    }
  }

  #canActOn({ uses, stops, host }: Dormancy, node: NodeId, facts: ReadonlySet<Fact>): boolean {
    if (host === undefined || this.#budgeted.includes(node) || !facts.has('boots')) return false;
    const devices = uses.filter(isDevice);
    if (host.clients.includes(node) && (stops || devices.length === 0)) return false;
    return devices.every((use) => facts.has(use)) && (!stops || facts.has('serves'));
  }
}

/** The parameters of a fault with `host` in place of `OTHER_HOST`. */
export function withHost(params: FaultDraw['params'], host: NodeId): FaultDraw['params'] {
  const replaced = (_key: string, value: TraceValue): TraceValue => (value === OTHER_HOST ? host : value);
  return JSON.parse(JSON.stringify(params), replaced) as FaultDraw['params'];
}
