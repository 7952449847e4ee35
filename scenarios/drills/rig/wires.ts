/** The network as the hosts of a drill see it. It keeps their messages, and lets a step drop some. */
import type { MessageHandler, NodeId, Transport } from '../../../src/core/ports.js';
import { fromUtf8, type Json } from '../../../src/kelpie/values/json.js';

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
        if (this.drops?.(message) !== true) inner.send(to, bytes);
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
