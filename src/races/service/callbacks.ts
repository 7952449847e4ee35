/** The requests that other hosts send to the app, such as the webhooks of a fake provider. */
import type { TcpConnection, TcpHandler } from '../../core/tcp.js';
import { groupedBy } from '../judge/paths.js';
import { type Call, callsIn, type Conversation } from '../stores/calls/calls.js';
import { callProtocol } from '../stores/calls/protocol.js';
import type { Line } from './line.js';

export interface Callback extends Call {
  /** The host that has sent it. */
  readonly sender: string;
  readonly atMs: number;
}

export class Callbacks {
  /** Each request in the order of its first byte, with its place in its connection. */
  #begun: { readonly conversation: Conversation; readonly nth: number; readonly sender: string; readonly atMs: number }[] = [];
  #held: number | undefined;
  #sinceMs = 0;
  readonly #nowMs: () => number;

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
  }

  /** Those so far are no part of the trial. */
  forget(): void {
    this.#begun = [];
    this.#held = undefined;
    this.#sinceMs = this.#nowMs();
  }

  /** Holds one back until the release. */
  hold(nth: number): void {
    this.#held = nth;
  }

  /** Including a held one. */
  all(): readonly Callback[] {
    return this.#begun.flatMap(({ conversation, nth, sender, atMs }) =>
      callsIn(conversation)
        .slice(nth, nth + 1)
        .map((call) => ({ ...call, sender, atMs })),
    );
  }

  /** Those of which the app has rejected every delivery. */
  rejected(): readonly Callback[] {
    const same = groupedBy(this.all(), ({ path, body }) => path + body);
    return [...same.values()].flatMap((deliveries) => (deliveries.every(({ status = 0 }) => status >= 400) ? deliveries.slice(0, 1) : []));
  }

  watch(sender: string, connection: TcpConnection, handler: TcpHandler, line: Line): void {
    const conversation: Conversation = { peer: connection.remote.node, sent: [], received: [], earlier: 0 };
    const reader = callProtocol(conversation.peer);
    let count = 0;
    const send = connection.send.bind(connection);
    connection.send = (bytes, done) => {
      conversation.sent.push(bytes);
      const request = reader.sent(Buffer.from(bytes)).find(({ protocol }) => protocol === 'call');
      if (request !== undefined) count++;
      if (request?.isWrite === true) {
        if (this.#held === this.#begun.length) line.hold();
        this.#begun.push({ conversation, nth: count - 1, sender, atMs: this.#nowMs() - this.#sinceMs });
      }
      line.write((then) => send(bytes, then), done, bytes);
    };
    const data = handler.data.bind(handler);
    handler.data = (bytes) => {
      conversation.received.push(bytes);
      data(bytes);
    };
  }
}
