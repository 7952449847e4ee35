/** Shows what programs send in protocols of their own: text as it is, and other bytes as the simulation describes them. */
import type { DescribeMessage, SentMessage } from '../../../src/core/observed.js';
import type { TraceEvent } from '../../../src/core/trace.js';
import { messageOf } from '../../../src/core/values.js';
import { headOf } from '../../../src/sim/injection/step-labels.js';
import { requestLineOf } from '../../../src/wire/http.js';
import type { Write } from './call-origins.js';
import { messagesOf, observe, UNCUT_LENGTH_MAX } from './observe.js';

/** What is kept of a message that only has to be shown as text. */
const HEAD_BYTES = UNCUT_LENGTH_MAX;
/** Of a message that joins several pieces of JSON. */
const BINARY_SHARE_MAX = 0.1;
/** Of all messages of a run. Later ones are not shown. */
const KEPT_BYTES_MAX = 32 << 20;
/** Redis, and the greeting of SMTP, whose login is text too. */
const KNOWN_BEGINNING = /^(?:\*\d+\r\n|220[ -]|PRI \* HTTP\/2)/;

const NO_TEXT = /[^\P{Cc}\t\r\n]|\ufffd/gu;

/** Undefined for binary data. JSON may follow a length of up to eight bytes. A few other bytes between pieces of JSON become dots. */
function textOf(bytes: Uint8Array): string | undefined {
  const decoded = (from: number): string => new TextDecoder().decode(bytes.subarray(from, HEAD_BYTES), { stream: true });
  const isText = (text: string): boolean => text.search(NO_TEXT) === -1 && text.trim() !== '';
  const json = /^.{1,8}?(?=\{"|\[["{[\d])/s.exec(headOf(bytes))?.[0].length;
  const whole = decoded(0);
  const others = whole.match(NO_TEXT)?.length ?? 0;
  const mixed = whole.includes('{"') && others <= BINARY_SHARE_MAX * whole.length ? [whole.replace(NO_TEXT, '.')] : [];
  return [whole, ...(json === undefined ? [] : [decoded(json)]), ...mixed].find(isText);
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
      const isDescribed = (event.observed?.result ?? event.observed?.messages) !== undefined;
      if (this.#isKnown.get(message.connection ?? '') === true || isDescribed) continue;
      const text = this.#described(message) ?? textOf(message.bytes);
      if (text === undefined) continue;
      observe(event, {
        ...messagesOf([text]),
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
