/**
 * The operations that this node has called and that have never changed anything. A call of one needs no journal. It is sent with
 * `onlyReads`, so its actor refuses it if it writes after all.
 */
import type { OutgoingCall } from '../calls/call.js';
import { dropOldest } from '../primitives/oldest.js';

/** A forgotten operation costs one more journal. */
const OPERATIONS_MAX = 10_000;

const nameOf = ({ target, operation }: OutgoingCall): string => `${target.namespace} ${operation}`;

export class KnownReads {
  readonly #hasOnlyRead = new Map<string, boolean>();

  has(call: OutgoingCall): boolean {
    return this.#hasOnlyRead.get(nameOf(call)) === true;
  }

  note(call: OutgoingCall, isRead: boolean): void {
    const name = nameOf(call);
    this.#hasOnlyRead.set(name, isRead && this.#hasOnlyRead.get(name) !== false);
    dropOldest(this.#hasOnlyRead, OPERATIONS_MAX);
  }
}
