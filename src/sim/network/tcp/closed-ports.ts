/** Ports that refused connections and never had a listener. A program that catches the error runs without its cache or its mail server, and passes. */
import type { NodeId } from '../../../core/ports.js';
import type { AdvisedCaveat } from '../../../core/option-advice.js';
import type { TcpAddress } from '../../../core/tcp.js';

const REFUSED_MAX = 100;
const CAVEATS_MAX = 5;

export class ClosedPorts {
  readonly #refused = new Map<string, TcpAddress & { readonly isLoopback: boolean }>();
  /** Each says whether a listener, present or past, takes connections to an address. */
  readonly #listeners = new Map<NodeId, ((to: TcpAddress) => boolean)[]>();

  listened(node: NodeId, takes: (to: TcpAddress) => boolean): void {
    const known = this.#listeners.get(node) ?? [];
    known.push(takes);
    this.#listeners.set(node, known);
  }

  refused(to: TcpAddress, isLoopback: boolean): void {
    if (typeof to.port === 'number' && this.#refused.size < REFUSED_MAX) this.#refused.set(`${to.node}:${to.port}`, { ...to, isLoopback });
  }

  /** Another machine that has not listened at all is left out, since it may only have been down. */
  caveats(): readonly AdvisedCaveat[] {
    return [...this.#refused]
      .filter(([, to]) => this.#listeners.get(to.node)?.every((takes) => !takes(to)) ?? to.isLoopback)
      .slice(0, CAVEATS_MAX)
      .map(([name, { node, port, isLoopback }]) => ({
        id: `closed-port/${name}`,
        text: isLoopback
          ? `'${node}' connected to localhost:${port}, where nothing listens.`
          : `A host connected to ${name}, but '${node}' listens only on other ports or on localhost. Correct the address on one side.`,
        ...(isLoopback && { optionAdvice: `If it needs that server, start it as a host and set ports: { ${port}: 'HOST' }.` }),
      }));
  }
}
