/** Remedies that several kinds of trial give. */
import type { Operation } from '../../wire/protocol.js';
import type { Message } from '../observation.js';
import type { Profile } from '../profile.js';
import { kindOf } from '../sources.js';
import { STORE_KINDS } from '../stores/index.js';
import type { StoreKind } from '../stores/store.js';
import { canJoin } from '../transactions.js';

export const FOR_REPEATED_CALL =
  "Send an idempotency key (in a mail, a Message-ID) that is the same for every attempt, or claim the work in the database before the call. If the call only reads, add it to 'ignore'.";
export const FOR_NO_RESPONSE =
  'Look for a lock that is never released, or a request that takes a second connection from the pool while it holds one.';
export const FOR_CRASH = 'Handle the error. One request should not end the process.';
export const FOR_IGNORED_COMMIT =
  'Await the commit and check its result. If it has failed, respond with an error or repeat the whole transaction.';
export const FOR_OUTSIDE_WRITE =
  "Send the write through the connection of the transaction: pass the transaction's client or handle to that code, in place of the pool.";

/** Kinds whose usual remedy needs SQL, a unique index or the lock of a row. */
const NEED_DATABASE: readonly string[] = [
  'lost update',
  'check then insert',
  'check then update',
  'write skew',
  'race within a statement',
  'inconsistent read',
  'read after the write',
  'unsafe recovery',
  'webhook applied twice',
  'entry for each delivery',
  'repeated despite its idempotency key',
  'repeated by a retry',
  'repeated after a lost connection',
];

export const ignoredFailure = (what: string, request: string, status: number): string =>
  `${what}, and the failure was ignored: ${request} responded with ${status}.`;

export function storesOf(operations: readonly Operation[]): readonly StoreKind[] {
  return STORE_KINDS.filter(({ name }) => operations.some(({ protocol }) => protocol === name));
}

/** The remedy in the words of a store, if these operations use only one and it has its own. Empty if they use none that fits the usual one. */
export function remedyInStore(kind: string, operations: readonly Operation[], usual: string): string {
  const stores = storesOf(operations);
  const own = stores.length === 1 ? stores[0]?.remedies[kind] : undefined;
  return own ?? (NEED_DATABASE.includes(kind) && stores.every(({ isKeyValue }) => isKeyValue === true) ? '' : usual);
}

/** By the stores of the request, or else by those of its workers. */
export const remedyFor = (kind: string, { result, workerMessages }: Profile, usual: string): string =>
  remedyInStore(kind, result.messages, usual) || remedyInStore(kind, workerMessages, usual);

export const forOutsideWrite = (writes: readonly Operation[]): string =>
  remedyInStore('write outside the transaction', writes, FOR_OUTSIDE_WRITE);

export const hasJob = ({ feedsJob, workerMessages }: Profile): boolean => feedsJob === true || workerMessages.length > 0;

/** Without those of its job, if that runs in the app. */
export const ownMessagesOf = (profile: Profile): readonly Message[] =>
  profile.result.messages.filter(({ atMs }) => profile.feedsJob !== true || atMs <= profile.result.durationMs);

/** Whether "use one transaction" is true advice. @param sources where the state is wrong */
export const lacksTransaction = (profile: Profile, sources: readonly string[]): boolean =>
  canJoin(ownMessagesOf(profile)) && !sources.some((source) => kindOf(source) === 'file');
