/** Finds out whether a run has undone its calls after a failure. Only an exact inverse counts: any other call may just report that failure. */
import { crc32c } from '../../core/frame.js';
import type { OutgoingCall } from '../calls/call.js';
import { utf8 } from '../values/json.js';

/** With checksums, since an argument may have a megabyte. */
interface Change {
  readonly number: number;
  readonly signed: number;
  /** Of the actor, the operation, and the argument without its minus signs. */
  readonly unsigned: number;
}

/** In JSON text, the sign of a number or of an amount in a string, but not the hyphen of a name such as `1-23`. */
const MINUS = /(?<=^|[:,["])-(?=\d)/g;

function changeOf(number: number, { target, operation, payload }: OutgoingCall): Change {
  const argument = JSON.stringify(payload);
  return { number, signed: crc32c(utf8(argument)), unsigned: crc32c(utf8(`${target.key} ${operation} ${argument.replaceAll(MINUS, '')}`)) };
}

/** Of one run. */
export class UndoneCalls {
  readonly #changes: Change[] = [];
  /** The numbers of the calls that were undone, and of their inverses. */
  readonly #paired: number[] = [];
  /** How many calls had begun when the latest one failed. */
  #begunAtFailure = 0;

  failed(begun: number): void {
    this.#begunAtFailure = begun;
  }

  /**
   * Notes a call that has changed its actor. If it undoes the last change from before a failure, this returns the numbers of all those calls.
   * Never of only some: the others may be compensated in a way that cannot be recognized, and a later run would then make half of a transfer.
   */
  changed(number: number, call: OutgoingCall): readonly number[] {
    const change = changeOf(number, call);
    const isUndone = (earlier: Change): boolean =>
      earlier.number < this.#begunAtFailure && earlier.unsigned === change.unsigned && earlier.signed !== change.signed;
    const at = number < this.#begunAtFailure ? -1 : this.#changes.findLastIndex(isUndone);
    const [undone] = at < 0 ? [] : this.#changes.splice(at, 1);
    if (undone === undefined) this.#changes.push(change);
    else this.#paired.push(undone.number, number);
    return this.#changes.some((other) => other.number < this.#begunAtFailure) ? [] : this.#paired.splice(0);
  }
}
