/** Measures the steps of the discovery run: how much longer the workload takes in a slower world, and how many rare steps it has. */
import type { Micros, NodeId } from '../core/ports.js';
import type { NetworkShape } from '../core/run.js';
import type { Step, StepCounts, StepKind } from '../core/steps.js';

export interface Pace {
  /** Messages that travel one after another. */
  readonly hops: number;
  /** Disk operations, each of which waits for the time grid. */
  readonly waits: number;
  readonly steps: StepCounts;
}

export const NO_PACE: Pace = {
  hops: 0,
  waits: 0,
  steps: { all: 0, replicas: 0, rare: { send: 0, receive: 0, disk: 0, timer: 0, statement: 0 } },
};

/** Handshakes and closing segments are no steps, but take their time. */
const HOPS_PER_MESSAGE = 1.5;

/** Hosts may take this much longer to start than they did in the discovery run. */
const BOOT_MICROS: Micros = 50_000;

export class PaceMeter {
  readonly #latencyMicros: Micros;
  readonly #counts = new Map<NodeId, Map<string, number>>();
  readonly #kinds = new Map<string, StepKind>();
  #hops = 0;
  #waits = 0;
  #lastHopAt = Number.NEGATIVE_INFINITY;
  #lastWaitAt = Number.NEGATIVE_INFINITY;

  constructor(latencyMicros: Micros) {
    this.#latencyMicros = latencyMicros;
  }

  see({ host, step, occurrence, operation, atMicros }: Step): void {
    this.#counts.set(host, (this.#counts.get(host) ?? new Map<string, number>()).set(step, occurrence));
    this.#kinds.set(step, operation.kind);
    if (operation.kind === 'receive' && atMicros >= this.#lastHopAt + this.#latencyMicros) {
      this.#hops++;
      this.#lastHopAt = atMicros;
    } else if (operation.kind === 'disk' && atMicros > this.#lastWaitAt) {
      this.#waits++;
      this.#lastWaitAt = atMicros;
    }
  }

  paceOf(servers: readonly NodeId[]): Pace {
    const counts = new Map<string, number>();
    for (const server of servers)
      for (const [step, count] of this.#counts.get(server) ?? []) counts.set(step, (counts.get(step) ?? 0) + count);
    // The number of binary digits stands for the harmonic sum, in integers.
    const rare = { ...NO_PACE.steps.rare };
    for (const [step, kind] of this.#kinds) rare[kind] += 32 - Math.clz32(counts.get(step) ?? 0);
    const hostsWith = (step: string): number => servers.filter((server) => this.#counts.get(server)?.has(step)).length;
    // Different programs may well set equal timers.
    const replicas = [...counts.keys()].reduce(
      (most, step) => (this.#kinds.get(step) === 'timer' ? most : Math.max(most, hostsWith(step))),
      0,
    );
    const all = [...counts.values()].reduce((sum, count) => sum + count, 0);
    return { hops: Math.ceil(this.#hops * HOPS_PER_MESSAGE), waits: this.#waits, steps: { all, replicas, rare } };
  }
}

/** What a network and a time grid add to the time of the discovery run. */
export function addedMicros({ hops, waits }: Pace, network: NetworkShape, quantumMicros: Micros, discoveryLatencyMicros: Micros): Micros {
  const latency = Math.floor((network.latencyMicrosMin + network.latencyMicrosMax + network.jitterMicros) / 2);
  const hop = Math.max(quantumMicros, latency + (quantumMicros >> 1));
  return hops * Math.max(0, hop - discoveryLatencyMicros) + waits * (quantumMicros - 1) + BOOT_MICROS;
}
