/** The network as the hosts of a drill see it. It keeps their messages, and lets a step drop some. */
import type { MessageHandler, NodeId, Transport } from '../../../src/core/ports.js';
import { fromUtf8, type Json } from '../../../src/kelpie/values/json.js';
import type { Troubles } from './troubles.js';

export interface Message {
  readonly from: NodeId;
  readonly to: NodeId;
  readonly kind: string;
  readonly body: Json;
}

export class Wires {
  readonly sent: Message[] = [];
  /** What it throws, the sender gets. */
  drops: ((message: Message) => boolean) | undefined;
  /** For each host: tells it that it cannot connect to a peer. */
  readonly reportUnreachable = new Map<NodeId, (peer: NodeId) => void>();
  readonly #troubles: Troubles;

  constructor(troubles: Troubles) {
    this.#troubles = troubles;
  }

  /** Drops the first message that matches, and no later one. */
  dropOnce(matches: (message: Message) => boolean): void {
    this.drops = (message) => {
      if (!matches(message)) return false;
      this.drops = undefined;
      return true;
    };
  }

  seenFrom(inner: Transport): Transport {
    const { self } = inner;
    return {
      self,
      send: (to, bytes) => {
        const { k: kind, b: body } = JSON.parse(fromUtf8(bytes)) as { readonly k: string; readonly b: Json };
        const message = { from: self, to, kind, body };
        this.sent.push(message);
        let isLost = true;
        try {
          isLost = this.drops?.(message) === true;
        } finally {
          if (isLost) this.#troubles.note('network', `drops messages from ${self} to ${to}`);
        }
        if (!isLost) inner.send(to, bytes);
      },
      listen: (handler) => inner.listen(handler),
      onUnreachable: (handler) => void this.reportUnreachable.set(self, handler),
      close: () => inner.close(),
    };
  }
}

/** Lets one client after the other use a transport, which has one handler and cannot be opened again. */
export function reusable(inner: Transport): Transport {
  let current: MessageHandler | undefined;
  inner.listen((...message) => current?.(...message));
  return {
    self: inner.self,
    send: (to, bytes) => inner.send(to, bytes),
    listen: (handler) => void (current = handler),
    async close() {
      current = undefined;
    },
  };
}
