/** Reads the messages that one side of a WebSocket sends (RFC 6455). */
import { constants, inflateRawSync } from 'node:zlib';

const OPCODE = { text: 1, close: 8 };
/** What permessage-deflate removes from each message, and how far back it may refer (RFC 7692). */
const DEFLATE_TAIL = Buffer.from([0, 0, 0xff, 0xff]);
const WINDOW_BYTES = 32_768;

interface Frame {
  readonly isFinal: boolean;
  readonly isCompressed: boolean;
  readonly opcode: number;
  readonly payload: Uint8Array;
  readonly end: number;
}

/** Undefined if it is not complete. */
function frameIn(bytes: Buffer): Frame | undefined {
  const [first = 0, second = 0] = bytes;
  const shortLength = second & 0x7f;
  const lengthBytes = { 126: 2, 127: 8 }[shortLength] ?? 0;
  const maskAt = 2 + lengthBytes;
  const start = maskAt + (second >= 0x80 ? 4 : 0);
  if (bytes.length < start) return undefined;
  const significant = Math.min(lengthBytes, 6);
  const end = start + (lengthBytes === 0 ? shortLength : bytes.readUIntBE(maskAt - significant, significant));
  if (bytes.length < end) return undefined;

  const mask = bytes.subarray(maskAt, start);
  const payload = bytes.subarray(start, end).map((byte, at) => byte ^ (mask[at % 4] ?? 0));
  return { isFinal: first >= 0x80, isCompressed: (first & 0x40) !== 0, opcode: first & 0xf, payload, end };
}

export class WebSocketReader {
  #rest: Buffer = Buffer.alloc(0);
  #fragments: Frame[] = [];
  #window: Buffer = Buffer.alloc(0);

  /** The messages that are complete with these bytes, as a report shows them. Pings and pongs are left out. */
  read(bytes: Uint8Array): readonly string[] {
    this.#rest = Buffer.concat([this.#rest, bytes]);
    const messages: string[] = [];
    for (let frame = frameIn(this.#rest); frame !== undefined; frame = frameIn(this.#rest)) {
      this.#rest = this.#rest.subarray(frame.end);
      if (frame.opcode === OPCODE.close) messages.push('(close)');
      if (frame.opcode >= OPCODE.close) continue;
      this.#fragments.push(frame);
      if (frame.isFinal) messages.push(this.#textOf(this.#fragments.splice(0)));
    }
    return messages;
  }

  #textOf(frames: readonly Frame[]): string {
    const sent = Buffer.concat(frames.map(({ payload }) => payload));
    const whole = frames[0]?.isCompressed === true ? this.#inflated(sent) : sent;
    return frames[0]?.opcode === OPCODE.text ? whole.toString() : `(${whole.length} bytes)`;
  }

  #inflated(sent: Buffer): Buffer {
    try {
      const whole = inflateRawSync(Buffer.concat([sent, DEFLATE_TAIL]), { dictionary: this.#window, finishFlush: constants.Z_SYNC_FLUSH });
      this.#window = Buffer.concat([this.#window, whole]).subarray(-WINDOW_BYTES);
      return whole;
    } catch {
      return Buffer.from('(compressed)');
    }
  }
}
