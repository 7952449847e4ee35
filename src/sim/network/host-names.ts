/** The DNS and the addresses of a run: every machine is found by its name. */
import type { NodeId } from '../../core/ports.js';
import type { Names } from '../../core/environment.js';
import type { Caveat } from '../../core/run.js';

const ADDRESSES_PER_NETWORK = 250;
const MISSED_MAX = 20;

export class HostNames implements Names {
  readonly #nodes: NodeId[] = [];
  /** The machine of each host that is not the first on it. */
  readonly #guests = new Map<NodeId, NodeId>();
  readonly #aliases = new Map<NodeId, (name: string) => boolean>();
  readonly #missed = new Set<string>();

  /** Machines get their addresses in the order in which they are added. */
  add(node: NodeId, machine: NodeId): void {
    if (node === machine) this.#nodes.push(node);
    else this.#guests.set(node.toLowerCase(), machine);
  }

  addAliases(node: NodeId, isAlias: (name: string) => boolean): void {
    this.#aliases.set(node, isAlias);
  }

  addressOf(node: NodeId): string {
    const index = this.#nodes.indexOf(node);
    return `10.0.${Math.floor(index / ADDRESSES_PER_NETWORK)}.${(index % ADDRESSES_PER_NETWORK) + 1}`;
  }

  find(nameOrAddress: string): NodeId | undefined {
    const wanted = nameOrAddress.toLowerCase().replace(/\.$/, '');
    const named = this.#nodes.find((node) => node.toLowerCase() === wanted || this.addressOf(node) === wanted) ?? this.#guests.get(wanted);
    return named ?? this.#aliases.entries().find(([, isAlias]) => isAlias(wanted))?.[0];
  }

  missed(nameOrAddress: string): void {
    if (this.#missed.size < MISSED_MAX) this.#missed.add(nameOrAddress);
  }

  caveats(): readonly Caveat[] {
    return [...this.#missed]
      .filter((name) => this.find(name) === undefined)
      .map((name) => ({
        id: `unknown-host/${name}`,
        text: `A program could not reach '${name}', because there is no such host. If these calls matter, add a fake with that name.`,
      }));
  }
}
