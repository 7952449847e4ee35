/** What is on its way to a thread or process of the same machine. Each item arrives in an event of its own, in the order of posting. */
import type { Ambient } from '../../core/ambient.js';
import { running } from './gate.js';

/** Most items that wait. */
const ITEMS_MAX = 1_000_000;

/** Items that a thread posts to itself take no time at first. Later ones do, so that a loop of messages lets timers fire. */
const FREE_ITEMS = 1_000;

interface Receiver<T> {
  readonly ambient: Ambient;
  readonly receive: (item: T) => void;
}

export class Mailbox<T> {
  /** With the sender's monotonic time, which is ahead of the receiver's while the sender computes. */
  #items: { readonly item: T; readonly sentAt: number }[] = [];
  #taken = 0;
  #posted = 0;
  #receiver: Receiver<T> | undefined;

  post(item: T): void {
    if (this.#items.length - this.#taken >= ITEMS_MAX) {
      throw new RangeError(`${ITEMS_MAX} messages wait for a thread or process, the most that may: the program does not read them`);
    }
    this.#items.push({ item, sentAt: running()?.monotonicMicros() ?? 0 });
    this.#deliverLater(0);
  }

  /** Items wait until this is called. */
  open(ambient: Ambient, receive: (item: T) => void): void {
    if (this.#receiver !== undefined) return;
    this.#receiver = { ambient, receive };
    for (const { sentAt } of this.#items.slice(this.#taken)) this.#deliverLater(Math.max(0, sentAt - ambient.monotonicMicros()));
  }

  /** Items wait again. */
  shut(): void {
    this.#receiver = undefined;
  }

  /** The next item, if it has been sent by the time of the receiver. */
  peek(receiver: Ambient): T | undefined {
    const next = this.#items[this.#taken];
    return next !== undefined && next.sentAt <= receiver.monotonicMicros() ? next.item : undefined;
  }

  /** The next item, before its event. */
  take(): T | undefined {
    const item = this.#items[this.#taken]?.item;
    if (item !== undefined) this.#taken++;
    if (this.#taken * 2 >= this.#items.length) [this.#items, this.#taken] = [this.#items.slice(this.#taken), 0];
    return item;
  }

  /** Whichever event comes first delivers the first item. */
  #deliverLater(micros: number): void {
    const receiver = this.#receiver;
    const deliver = (): void => {
      receiver?.ambient.calls?.delivers?.();
      const item = this.#receiver === receiver ? this.take() : undefined;
      if (item !== undefined) receiver?.receive(item);
    };
    const isFree = ++this.#posted <= FREE_ITEMS && micros === 0 && running() === receiver?.ambient;
    receiver?.ambient.after(micros, deliver, isFree ? undefined : 'pipe');
  }
}
