/** Shows what programs send in protocols of their own: text as it is, and other bytes as the simulation describes them. */
import type { DescribeMessage, SentMessage } from '../../../src/core/observed.js';
import type { TraceEvent } from '../../../src/core/trace.js';
import { messageOf } from '../../../src/core/values.js';
import { headOf } from '../../../src/sim/injection/step-labels.js';
import { requestLineOf } from '../../../src/wire/http.js';
import type { Write } from './call-origins.js';
import { cut, observe } from './observe.js';

const TEXT_MAX = 120;
/** What is kept of a message that only has to be shown as text. */
const HEAD_BYTES = 512;
/** Of all messages of a run. Later ones are not shown. */
const KEPT_BYTES_MAX = 32 << 20;
/** Redis, and the greeting of SMTP, whose login is text too. */
const KNOWN_BEGINNING = /^(?:\*\d+\r\n|220[ -]|PRI \* HTTP\/2)/;

/** Undefined for binary data. JSON may follow a length of up to eight bytes. */
function textOf(bytes: Uint8Array): string | undefined {
  const decoded = (from: number): string => new TextDecoder().decode(bytes.subarray(from, HEAD_BYTES), { stream: true });
  const isText = (text: string): boolean => !/[^\P{Cc}\t\r\n]|\ufffd/u.test(text) && text.trim() !== '';
  const json = /^.{1,8}?(?=\{"|\[["{[\d])/s.exec(headOf(bytes))?.[0].length;
  return [decoded(0), ...(json === undefined ? [] : [decoded(json)])].find(isText);
}

export class OwnMessages {
  readonly #describe: DescribeMessage | undefined;
  readonly #sent: (readonly [TraceEvent, SentMessage])[] = [];
  /** Whether a connection has a protocol that is shown in another way. */
  readonly #isKnown = new Map<string, boolean>();
  #keptBytes = 0;
  #lastWrite: Write | undefined;

  constructor(describe: DescribeMessage | undefined) {
    this.#describe = describe;
  }

  /** The network may split a write into several events. */
  writes(event: TraceEvent, write: Write): void {
    if (write === this.#lastWrite) return;
    this.#lastWrite = write;
    const { connection, bytes } = write;
    if (!this.#isKnown.has(connection)) {
      const head = headOf(bytes, HEAD_BYTES);
      this.#isKnown.set(connection, KNOWN_BEGINNING.test(head) || requestLineOf(head) !== undefined);
    }
    if (this.#isKnown.get(connection) !== true) this.sends(event, bytes, connection);
  }

  /** A server has read a request, a statement or a command from it. */
  knows(connection: string): void {
    this.#isKnown.set(connection, true);
  }

  sends(event: TraceEvent, bytes: Uint8Array, connection?: string): void {
    if (this.#keptBytes > KEPT_BYTES_MAX) return;
    // A copy, since the receiver may change the bytes in place.
    const kept = Uint8Array.from(this.#describe === undefined ? bytes.subarray(0, HEAD_BYTES) : bytes);
    this.#keptBytes += kept.length;
    this.#sent.push([event, { bytes: kept, from: event.node, to: String(Reflect.get(event.body, 'to')), connection }]);
  }

  /** Called after the run, so the simulation's function cannot change it. */
  describe(): void {
    for (const [event, message] of this.#sent) {
      if (this.#isKnown.get(message.connection ?? '') === true || event.observed !== undefined) continue;
      const text = this.#described(message) ?? textOf(message.bytes);
      if (text === undefined) continue;
      observe(event, {
        messages: [cut(text.replace(/\s+/g, ' ').trim(), TEXT_MAX)],
        carrier: message.connection === undefined ? 'udp' : 'tcp',
      });
    }
  }

  #described(message: SentMessage): string | undefined {
    try {
      const text: unknown = this.#describe?.(message);
      return text === undefined || typeof text === 'string' ? text : JSON.stringify(text);
    } catch (error) {
      return `(describeMessage threw: ${messageOf(error)})`;
    }
  }
}
