/** What a scenario has set by hand for the link from one host to another: a partition, held messages, latency and loss. */
import type { HeldLink, LinkChange } from '../../core/hosts.js';
import type { Micros, NodeId, Random } from '../../core/ports.js';
import type { Host } from '../kernel/host.js';

const MILLE = 1_000;

class Link {
  isCut = false;
  latencyMicros: Micros | undefined;
  #lossPerMille = 0;
  #isHolding = false;
  /** Deliveries of held messages, oldest first. */
  readonly #held: (() => void)[] = [];
  readonly #host: Host;
  readonly #random: Random;

  constructor(host: Host, from: NodeId, to: NodeId) {
    this.#host = host;
    this.#random = host.random(`link/${from}->${to}`);
  }

  change({
    isCut = this.isCut,
    isHolding = this.#isHolding,
    latencyMicros = this.latencyMicros,
    lossPerMille = this.#lossPerMille,
  }: LinkChange): void {
    const releases = this.#isHolding && !isHolding;
    [this.isCut, this.#isHolding, this.latencyMicros, this.#lossPerMille] = [isCut, isHolding, latencyMicros, lossPerMille];
    if (releases) this.#releaseNext();
  }

  settings(): LinkChange {
    const { isCut, latencyMicros } = this;
    return {
      isCut,
      isHolding: this.#isHolding,
      lossPerMille: this.#lossPerMille,
      ...(latencyMicros === undefined ? {} : { latencyMicros }),
    };
  }

  get isDisturbed(): boolean {
    return this.isCut || this.#isHolding || this.#lossPerMille > 0;
  }

  /** Whether the message that is being sent gets lost. */
  loses(): boolean {
    return this.#lossPerMille > 0 && this.#random.chance(this.#lossPerMille, MILLE);
  }

  /** Keeps an arriving message while the link holds, and behind those that are still being released. Returns false if it may pass. */
  holds(deliver: () => void): boolean {
    if (!this.#isHolding && this.#held.length === 0) return false;
    this.#held.push(deliver);
    return true;
  }

  /** One event for each message, so that they keep their order under every schedule. */
  #releaseNext(): void {
    if (this.#held.length === 0) return;
    this.#host.after(0, undefined, 'released message', () => {
      if (this.#isHolding) return;
      const deliver = this.#held.shift();
      this.#releaseNext();
      deliver?.();
    });
  }
}

export class Links {
  readonly #host: Host;
  readonly #links = new Map<string, Link>();
  /** The links of `holdFor`. Nothing would release a copy of such a hold. */
  readonly #timed = new Set<string>();

  constructor(host: Host) {
    this.#host = host;
  }

  /** Undefined for a link that nothing has changed. */
  find(from: NodeId, to: NodeId): Link | undefined {
    return this.#links.size === 0 ? undefined : this.#links.get(`${from} ${to}`);
  }

  change(from: NodeId, to: NodeId, change: LinkChange): void {
    const link = this.find(from, to) ?? new Link(this.#host, from, to);
    this.#links.set(`${from} ${to}`, link);
    link.change(change);
  }

  /** Gives a new host the links of a host on the same machine. */
  copy(model: NodeId, joined: NodeId): void {
    for (const [ends, link] of Array.from(this.#links)) {
      const [from = '', to = ''] = ends.split(' ');
      const settings = { ...link.settings(), ...(this.#timed.has(ends) ? { isHolding: false } : {}) };
      if (from === model) this.change(joined, to, settings);
      else if (to === model) this.change(from, joined, settings);
    }
  }

  /** Call it at the start of the run. */
  holdFor({ from, to, fromMicros, untilMicros }: HeldLink): void {
    this.#timed.add(`${from} ${to}`);
    this.#host.after(fromMicros, undefined, 'hold', () => this.change(from, to, { isHolding: true }));
    this.#host.after(untilMicros, undefined, 'release', () => this.change(from, to, { isHolding: false }));
  }

  /** Whether any link drops or holds messages. */
  get isDisturbed(): boolean {
    return [...this.#links.values()].some((link) => link.isDisturbed);
  }

  changeAll(change: LinkChange): void {
    for (const link of this.#links.values()) link.change(change);
  }
}
