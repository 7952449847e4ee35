/** A host that sends whatever a step gives it, in the format of `calls/rpc.ts` or not. */
import type { NodeId } from '../../../src/core/ports.js';
import { fromUtf8, type Json, utf8 } from '../../../src/kelpie/values/json.js';
import { MOMENT_MICROS, type Rig } from './rig.js';

export type Fields = Readonly<Record<string, unknown>>;

interface Envelope {
  readonly k: string;
  readonly i: number;
  readonly n: number;
  readonly b: Json;
}

export class RawPeer {
  readonly received: Envelope[] = [];
  readonly #rig: Rig;
  readonly #name: NodeId;
  readonly #to: NodeId;
  #incarnationOfReceiver = 0;
  #requests = 0;

  private constructor(rig: Rig, name: NodeId, to: NodeId) {
    this.#rig = rig;
    this.#name = name;
    this.#to = to;
  }

  /** Resolves when the peer has learned the incarnation of its receiver. */
  static async start(rig: Rig, name: NodeId, to: NodeId, incarnation = 1): Promise<RawPeer> {
    const peer = new RawPeer(rig, name, to);
    rig.troubles.begin('scripted peer', `sends messages of its own from ${name}`);
    rig.launch(name, ({ transport }) => {
      transport.listen((_, bytes) => void peer.received.push(JSON.parse(fromUtf8(bytes)) as Envelope));
      return new Promise(() => {});
    });
    await peer.send([peer.envelope('hello', null, { i: incarnation })]);
    peer.#incarnationOfReceiver = peer.received[0]?.i ?? 0;
    return peer;
  }

  /** A correct request with the next number, apart from these fields. */
  envelope(kind: string, body: unknown, fields: Fields = {}): Fields {
    this.#requests += 1;
    return { v: 1, to: this.#to, k: kind, i: 1, t: this.#incarnationOfReceiver, n: this.#requests, b: body, ...fields };
  }

  /** Sends strings as they are, and other values as JSON. Resolves when any responses have arrived. */
  async send(messages: readonly unknown[], waitMicros = MOMENT_MICROS): Promise<void> {
    await this.#rig.on(this.#name, ({ transport }) => {
      for (const message of messages) transport.send(this.#to, utf8(typeof message === 'string' ? message : JSON.stringify(message)));
    });
    await this.#rig.sleep(waitMicros);
  }

  /** Sends requests at once, and resolves to the bodies of their responses. */
  async request(kind: string, bodies: readonly unknown[]): Promise<readonly (Fields | undefined)[]> {
    const envelopes = bodies.map((body) => this.envelope(kind, body));
    await this.send(envelopes);
    return envelopes.map(({ n }) => this.received.find((reply) => reply.k === 'reply' && reply.n === n)?.b as Fields | undefined);
  }
}

/** Copies of the correct fields, each with one of the wrong values. */
export const withEach = (correct: Fields, wrong: Readonly<Record<string, readonly unknown[]>>): readonly Fields[] =>
  Object.entries(wrong).flatMap(([field, values]) => values.map((value) => ({ ...correct, [field]: value })));
