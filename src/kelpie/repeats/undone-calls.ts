/**
 * The sign rule, for programs without `strictCalls` that 0.8.0 has kept right. If a run follows a failure with the exact inverse of each call
 * before it, every later run gets that failure again. Otherwise it would go on from calls whose effects are gone. Any other call may just
 * report the failure.
 */
import { crc32c } from '../../core/frame.js';
import type { OutgoingCall } from '../calls/call.js';
import type { KelpieErrorData } from '../values/errors.js';
import { utf8 } from '../values/json.js';
import type { JournalEntry } from './journal-entries.js';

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

/** What the entries of a journal gain, by their numbers. */
export type Marks = ReadonlyMap<number, Pick<JournalEntry, 'error' | 'isCanceled'>>;

const NO_MARKS: Marks = new Map();

/** Of one run. */
export class UndoneCalls {
  readonly #changes: Change[] = [];
  /** The failures, the calls that were undone, and their inverses. */
  #marks = new Map<number, Pick<JournalEntry, 'error' | 'isCanceled'>>();
  /** How many calls had begun when the latest one failed. */
  #begunAtFailure = 0;

  /** Whether each change of the run has an inverse. */
  get isEven(): boolean {
    return this.#changes.length === 0;
  }

  failed(number: number, error: KelpieErrorData, begun: number): void {
    this.#marks.set(number, { error });
    this.#begunAtFailure = begun;
  }

  /**
   * Notes a call that has changed its actor. Returns marks if it undoes the last change from before a failure. Never earlier: the others may be
   * compensated in a way that cannot be recognized.
   */
  changed(number: number, call: OutgoingCall): Marks {
    const change = changeOf(number, call);
    const isUndone = (earlier: Change): boolean =>
      earlier.number < this.#begunAtFailure && earlier.unsigned === change.unsigned && earlier.signed !== change.signed;
    const at = number < this.#begunAtFailure ? -1 : this.#changes.findLastIndex(isUndone);
    const [undone] = at < 0 ? [] : this.#changes.splice(at, 1);
    if (undone === undefined) {
      this.#changes.push(change);
      return NO_MARKS;
    }
    const marks = this.#marks.set(undone.number, { isCanceled: true }).set(number, { isCanceled: true });
    if (this.#changes.some((other) => other.number < this.#begunAtFailure)) return NO_MARKS;
    this.#marks = new Map();
    return marks;
  }
}

/** A node of 0.8.0 repeats no failure. It keeps the total by making canceled calls again under their next ids, so they are stored in its terms. */
export const toStored = (entry: JournalEntry): JournalEntry =>
  entry.isCanceled ? { ...entry, mayHaveEffect: false, undone: (entry.undone ?? 0) + 1 } : entry;

/** Once such a node has begun to make them again, the run goes on in its way. */
export function fromStored(entries: JournalEntry[]): JournalEntry[] {
  if (!entries.some(({ isCanceled }) => isCanceled)) return entries;
  const hasBegunAgain = entries.some(({ undone, isCanceled }) => undone !== undefined && !isCanceled);
  if (hasBegunAgain) return entries.map(({ error: _error, isCanceled: _isCanceled, ...entry }) => entry);
  return entries.map((entry) =>
    entry.isCanceled ? { ...entry, mayHaveEffect: true, undone: (entry.undone ?? 1) - 1 || undefined } : entry,
  );
}
