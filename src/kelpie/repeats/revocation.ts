/**
 * An actor that rejects the repeat of a call proves nothing about its first copy, which may still be under way. Without that proof, the caller
 * could never refund. So it revokes the id: the called actor stores a marker as its outcome, without running any code.
 */
import type { CallResponse, OutgoingCall, Remains } from '../calls/call.js';
import { KelpieError } from '../values/errors.js';
import { type RequestId, requestId } from '../values/ids.js';
import { type JournalEntry, withNextId } from './journal-entries.js';

/** Errors: any `KelpieError`. */
export type Send = (call: OutgoingCall) => Promise<CallResponse>;

/** The call under the id that its entry gives it. */
export const renamed = (call: OutgoingCall, { undone }: JournalEntry): OutgoingCall =>
  undone === undefined ? call : { ...call, request: requestId(`${call.request}.${undone}`) };

/** A call that the journal cannot answer. */
export interface Attempt {
  readonly call: OutgoingCall;
  readonly send: Send;
  entry: JournalEntry;
  /** An earlier run has sent it under this id, and does not know its end. */
  readonly isOpen: boolean;
  remains?: Remains;
}

export const revokedOutcome = (request: RequestId): string => `kelpie has revoked ${request}`;

/**
 * Finds out what has become of a call whose outcome no run has got, and which a repeat leaves out. Returns its entry without an effect, or undefined
 * if it has had one. Errors: any retriable `KelpieError`.
 */
export async function dismissed(entry: JournalEntry, call: OutgoingCall, send: Send): Promise<JournalEntry | undefined> {
  let hasRemains = false;
  const revoking = { ...renamed(call, entry), mayRepeat: true, revokes: true as const, noteRemains: (): void => void (hasRemains = true) };
  const response = await send(revoking).catch((thrown: unknown) => {
    const error = KelpieError.from(thrown);
    if (error.retriable) throw error;
    if (hasRemains || error.code === 'idempotency-mismatch') return undefined;
    // An actor that cannot be activated says nothing about the call.
    const message = `${call.target.key} cannot say whether its earlier call ${revoking.request} has had an effect: ${error.message}`;
    throw new KelpieError('actor-deactivated', message, { cause: error });
  });
  const hasNoEffect = response?.isRead === true || response?.result === revokedOutcome(revoking.request);
  return hasNoEffect ? withNextId({ ...entry, mayHaveEffect: false }) : undefined;
}

/** `store` saves the entry once it has a new id. Errors: any `KelpieError`, which is `unsure` unless no copy of the call can take effect. */
export async function sendAttempt(attempt: Attempt, store: () => Promise<void>): Promise<CallResponse> {
  const { entry, isOpen, send } = attempt;
  const watched: OutgoingCall = { ...attempt.call, noteRemains: (remains) => (attempt.remains = remains) };
  const call = renamed(watched, entry);
  let rejection: KelpieError | undefined;
  const response = await send(call).catch((thrown: unknown) => {
    const error = KelpieError.from(thrown);
    if (!isOpen || attempt.remains === 'final') throw error;
    if (error.unsure || error.retriable) throw error.asUnsure();
    // Under a new id, the called actor would make its own calls twice. So no repeat can make its rejection certain.
    if (attempt.remains !== undefined && error.code !== 'actor-error') attempt.remains = 'final';
    if (attempt.remains !== undefined) throw error.asUnsure();
    rejection = error;
    return send({ ...call, revokes: true }).catch(() => Promise.reject(error.asUnsure()));
  });
  // The first copy was quicker.
  if (response.result !== revokedOutcome(call.request)) return response;
  const { hasRemains: _, ...withoutRemains } = entry;
  attempt.entry = withNextId(withoutRemains);
  if (rejection !== undefined) throw rejection;
  await store();
  return send(renamed(watched, attempt.entry));
}
