/** The receive buffer of one end of a connection. */
import type { Micros } from '../../../core/ports.js';
import type { TcpFailure, TlsHello } from '../../../core/tcp.js';

/** What libuv reads at once. */
export const READ_BYTES_MAX = 65_536;

export type Received =
  | { readonly kind: 'data'; readonly bytes: Uint8Array }
  | { readonly kind: 'hello'; readonly hello: TlsHello }
  | { readonly kind: 'end' }
  | { readonly kind: 'failure'; readonly why: TcpFailure };

interface Entry {
  readonly item: Received;
  /** Index of the trace event that it follows from. */
  readonly cause: number | undefined;
  readonly at: Micros;
  /** The same object for all that arrived together. */
  readonly packet: object | undefined;
}

export class Inbox {
  merges = true;
  readonly #entries: Entry[] = [];

  get next(): Received['kind'] | undefined {
    return this.#entries[0]?.item.kind;
  }

  get hasData(): boolean {
    return this.#entries.some(({ item }) => item.kind === 'data');
  }

  add(entry: Entry): void {
    this.#entries.push(entry);
  }

  clear(): void {
    this.#entries.length = 0;
  }

  /** One read. It gets all data of a packet, and all that has been waiting. Packets that arrive at this instant stay apart. */
  take(now: Micros): Pick<Entry, 'item' | 'cause'> | undefined {
    const first = this.#entries.shift();
    if (first?.item.kind !== 'data' || !this.merges) return first;
    const parts = [first.item.bytes];
    let length = first.item.bytes.length;
    for (const { item, at, packet } of this.#entries) {
      if (item.kind !== 'data' || (packet !== first.packet && at === now) || length + item.bytes.length > READ_BYTES_MAX) break;
      parts.push(item.bytes);
      length += item.bytes.length;
    }
    if (parts.length === 1) return first;
    this.#entries.splice(0, parts.length - 1);
    const bytes = new Uint8Array(length);
    let offset = 0;
    for (const part of parts) {
      bytes.set(part, offset);
      offset += part.length;
    }
    return { item: { kind: 'data', bytes }, cause: first.cause };
  }
}
