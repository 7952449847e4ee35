/** Bounds the memory that the active actors of a node take. Their number alone does not: a legal state can take 20 MB of the heap. */
import type { Clock } from '../../core/ports.js';

/** Estimates for V8 without pointer compression. `activation` is all that an active actor has besides its state. */
const BYTES = { activation: 4_000, string: 16 } as const;
/** Of what each sign stands for: a container, a field, a slot or a fraction. */
const SIGNS: Readonly<Record<string, number>> = { '{': 56, '[': 56, ':': 24, ',': 8, '.': 16 };
const BYTES_BY_CODE = Uint8Array.from({ length: 128 }, (_, code) => SIGNS[String.fromCharCode(code)] ?? 0);
const QUOTE = '"'.charCodeAt(0);
const TWO_BYTE_CHARACTER = /[\u0100-\uffff]/;
/** What the first call of an actor may build. */
const UNKNOWN_STATE_BYTES = 20_000_000;
/** Above this share of the limit, resting actors are deactivated. The remainder is for those that start meanwhile. */
const SHARE_KEPT = 3 / 4;

/** About the memory of a JSON text and of its parsed value together. It reads the text, because a state may have cycles that are not stored. */
export function stateBytesOf(text: string): number {
  const characterBytes = TWO_BYTE_CHARACTER.test(text) ? 2 : 1;
  let bytes = characterBytes * text.length;
  const plain = text.includes('\\') ? text.replaceAll(/\\["\\]/g, '__') : text;
  for (let at = 0; at < plain.length; at++) {
    const code = plain.charCodeAt(at);
    const end = code === QUOTE ? Math.max(at, plain.indexOf('"', at + 1)) : at;
    bytes += end === at ? (BYTES_BY_CODE[code] ?? 0) : BYTES.string + characterBytes * (end - at);
    at = end;
  }
  return bytes;
}

export interface Holder {
  readonly stateBytes: number;
  /** Begins its deactivation if it has no work. Returns whether it has. */
  evict(): boolean;
}

export class ActorBytes {
  readonly #max: number;
  readonly #clock: Clock;
  readonly #waitingToStart: (() => void)[] = [];
  /** In this turn of the event loop. */
  #starts = 0;
  /** The least recently used comes first. */
  readonly #staying = new Map<Holder, number>();
  readonly #leaving = new Map<Holder, number>();
  #stayingBytes = 0;
  #leavingBytes = 0;

  constructor(max: number, clock: Clock) {
    this.#max = max;
    this.#clock = clock;
  }

  get size(): number {
    return this.#staying.size + this.#leaving.size;
  }

  /**
   * Actors that start together would all build their states before the first is measured. So only as many start in one turn of the event loop
   * as fit at their largest. Undefined if this one need not wait.
   */
  turnToStart(): Promise<void> | undefined {
    if (this.#max === Number.POSITIVE_INFINITY || this.#takeStart()) return undefined;
    return new Promise((resolve) => this.#waitingToStart.push(resolve));
  }

  /** Whether the others leave the holder room to start or to grow. */
  admits(holder: Holder): boolean {
    this.#makeRoom(holder);
    return this.#stayingBytes + this.#leavingBytes - (this.#staying.get(holder) ?? 0) <= this.#max;
  }

  /** The holder has just been used. Others make room for it. `stateBytes` may be those of a state that it is about to commit. */
  note(holder: Holder, stateBytes?: number): void {
    if (this.#max === Number.POSITIVE_INFINITY || this.#leaving.has(holder)) return;
    this.remove(holder);
    const bytes = BYTES.activation + (stateBytes ?? holder.stateBytes);
    this.#staying.set(holder, bytes);
    this.#stayingBytes += bytes;
    this.#makeRoom(holder);
  }

  remove(holder: Holder): void {
    this.#stayingBytes -= this.#staying.get(holder) ?? 0;
    this.#leavingBytes -= this.#leaving.get(holder) ?? 0;
    this.#staying.delete(holder);
    this.#leaving.delete(holder);
  }

  #takeStart(): boolean {
    if (this.#starts === 0) this.#clock.after(0, () => this.#nextTurn());
    else if (this.#stayingBytes + this.#leavingBytes + this.#starts * UNKNOWN_STATE_BYTES > this.#max) return false;
    this.#starts++;
    return true;
  }

  #nextTurn(): void {
    this.#starts = 0;
    while (this.#waitingToStart.length > 0 && this.#takeStart()) this.#waitingToStart.shift()?.();
  }

  #makeRoom(user: Holder): void {
    // A small actor would free little, and may hold what its state does not, such as a sandbox.
    const bytesMin = this.#stayingBytes / this.#staying.size / 2;
    for (const [holder, bytes] of this.#staying) {
      if (this.#stayingBytes <= SHARE_KEPT * this.#max) return;
      if (holder === user || bytes < bytesMin || !holder.evict()) continue;
      this.remove(holder);
      this.#leaving.set(holder, bytes);
      this.#leavingBytes += bytes;
    }
  }
}
