/** The fields of events that other programs than Kelpie emit: which they may leave out, and which they must have. */
import type { KelpieEvent, OperationEvent } from '../../src/kelpie/events/kelpie-events.js';

type Known = KelpieEvent | OperationEvent;
export type EventType = Known['type'];
type Full<Type extends EventType, Event = Known> = Event extends { readonly type: infer Own }
  ? Type extends Own
    ? Omit<Event, 'type'> & { readonly type: Type }
    : never
  : never;

/** Fields that describe Kelpie's own way of working. */
export const DEFAULTS = {
  'wal.recover': { segments: 1, cutBytes: 0 },
  'wal.append': { operation: 'append' },
  'wal.cleanup': { segment: 0, dropped: 0, carried: 0 },
  'claim.commit': { generation: 0, previous: null, count: 0, capacity: Number.MAX_SAFE_INTEGER },
  'claim.release': { count: 0 },
  'invoke.start': { operation: 'an operation', tries: 1 },
  'commit.start': { reads: 0, stateDeleted: false },
} as const satisfies { readonly [Type in EventType]?: Partial<Full<Type>> };

type Optional<Type> = Type extends keyof typeof DEFAULTS ? keyof (typeof DEFAULTS)[Type] : never;

/** An event as a program emits it. */
export type EventOf<Type extends EventType> = Type extends unknown
  ? Omit<Full<Type>, Optional<Type>> & Partial<Pick<Full<Type>, Optional<Type> & keyof Full<Type>>>
  : never;

/** For programs without types: a check would compare a misspelt field as undefined, and pass. */
export const REQUIRED: { readonly [Type in EventType]?: readonly (keyof Full<Type>)[] } = {
  'wal.recover': ['entries', 'pending', 'nextId'],
  'wal.append': ['id', 'key'],
  'wal.replay': ['id', 'key'],
  'wal.end': ['id', 'key', 'status'],
  'wal.cleanup': ['keys'],
  'peer.call': ['key'],
  'claim.read': ['actor', 'owner', 'token', 'readVersion'],
  'claim.commit': ['actor', 'claim', 'token', 'version'],
  'claim.release': ['actor', 'token', 'version'],
  'lease.renew': ['actor', 'token', 'leaseVersion', 'version'],
  'lease.judge-expired': ['actor', 'token'],
  'activate.load': ['actor', 'token', 'state'],
  'invoke.start': ['actor', 'request', 'token'],
  'invoke.end': ['actor', 'request', 'token', 'outcome', 'commit'],
  'call.start': ['actor', 'request', 'target'],
  'call.end': ['actor', 'outcome'],
  'record.start': ['actor'],
  'operation.dropping': ['actor', 'request'],
  'operation.interrupt': ['actor', 'request'],
  'operation.stall': ['actor', 'request'],
  'kv.read': ['actor', 'token', 'key', 'value'],
  'kv.write': ['actor', 'token', 'key', 'value'],
  'kv.clear': ['actor', 'token'],
  'kv.list': ['actor', 'token', 'begin', 'end', 'keys'],
  'commit.start': ['actor', 'commit', 'token', 'writes', 'state'],
  'commit.done': ['actor', 'commit', 'token', 'version'],
  'commit.resolved': ['actor', 'commit', 'applied'],
  rollback: ['actor', 'token'],
};

/** Required fields that invariants order or count. Database clients such as pg return 64-bit integers as strings, and '10' < '9'. */
export const INTEGERS: ReadonlySet<string> = new Set([
  'id',
  'entries',
  'pending',
  'nextId',
  'token',
  'version',
  'readVersion',
  'leaseVersion',
]);
