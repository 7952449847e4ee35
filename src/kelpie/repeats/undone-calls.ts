/**
 * The sign rule, for programs without `strictCalls`. If a run follows a failure with the exact inverse of each call
 * before it, every later run gets that failure again. Otherwise it would go on from calls whose effects are gone. Any other call may just
 * report the failure.
 */
import { crc32c } from '../../core/frame.js';
import type { OutgoingCall } from '../calls/call.js';
import { KelpieError, type KelpieErrorData } from '../values/errors.js';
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
  /** The canceled calls that this run has repeated, and not yet with their inverses. Their results are no longer true. */
  readonly #stale = new Set<number>();
  readonly #repeatedErrors = new Set<unknown>();

  /** Whether each change of the run has an inverse. */
  get isEven(): boolean {
    return this.#changes.length === 0;
  }

  /** Whether the run fails because of a failure that it has got again. */
  isPassedOn(thrown: unknown): boolean {
    return this.#repeatedErrors.has(thrown) || (thrown instanceof Error && this.#repeatedErrors.has(thrown.cause));
  }

  /** Throws the stored failure of this call. Any call that leaves the earlier path after a stale result gets that failure too. */
  begin(number: number, { target, operation }: OutgoingCall, entries: readonly JournalEntry[]): void {
    const earlier = entries[number];
    const isSame = earlier?.target === target.key && earlier.operation === operation;
    if (isSame && earlier.isCanceled) this.#stale.add(number);
    if (!isSame && this.#stale.size === 0) return;
    const stored = isSame ? earlier.error : entries.find(({ error }) => error !== undefined)?.error;
    if (stored === undefined) return;
    if (earlier?.error !== undefined) this.failed(number, earlier.error, number + 1);
    const error = KelpieError.fromData({ ...stored, stored: true });
    this.#repeatedErrors.add(error);
    throw error;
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
    for (const paired of [undone.number, number]) this.#stale.delete(paired);
    const marks = this.#marks.set(undone.number, { isCanceled: true }).set(number, { isCanceled: true });
    if (this.#changes.some((other) => other.number < this.#begunAtFailure)) return NO_MARKS;
    this.#marks = new Map();
    return marks;
  }
}

/** A canceled call is stored as one without an effect, under its next id. */
export const toStored = (entry: JournalEntry): JournalEntry =>
  entry.isCanceled ? { ...entry, mayHaveEffect: false, undone: (entry.undone ?? 0) + 1 } : entry;

export const fromStored = (entry: JournalEntry): JournalEntry =>
  entry.isCanceled ? { ...entry, mayHaveEffect: true, undone: (entry.undone ?? 1) - 1 || undefined } : entry;
