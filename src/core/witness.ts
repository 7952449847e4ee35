/** A witness reports what the simulated store and disks have really done, so that a spec need not infer it from the program's events. */
import type { Bytes, TraceValue } from './ports.js';
import type { TraceEvent, WorldEvent } from './trace.js';

/** A change of the database. Keys have one character for each byte. */
export type StoreWrite =
  /** Without a value, the key is cleared. */
  | { readonly kind: 'set'; readonly key: string; readonly value: Bytes | undefined }
  | { readonly kind: 'clear-range'; readonly key: string; readonly end: string };

/**
 * The event by which a fault or a scenario declares that it damages a record of the database, as a disk does with the outcome `damaged`. It
 * must be emitted before the damage takes effect. The key has one character for each byte.
 */
export const storeDamage = (key: string): WorldEvent => ({ type: 'database', operation: 'damage', outcome: 'damaged', key });

/** The key that such an event names. Undefined for any other event. */
export function damagedKeyOf({ body }: TraceEvent): string | undefined {
  const event = body as WorldEvent;
  return event.type === 'database' && event.outcome === 'damaged' && typeof event['key'] === 'string' ? event['key'] : undefined;
}

/** A file as a power loss would leave it at worst. */
export interface DurableFile {
  readonly path: string;
  /** Differs whenever the content does. */
  readonly revision: object;
  read(): Bytes;
}

/** Becomes part of the `details` of an event, so it is stored in traces and not hashed. */
export type Testimony = Readonly<Record<string, TraceValue>> | undefined;

/** Begins to watch one run. */
export type Witness = () => {
  /** For the event of a commit that the database has applied. */
  committed?(writes: readonly StoreWrite[]): Testimony;
  /** For an event that has no details of its own. */
  emitted?(event: TraceEvent, disk: () => readonly DurableFile[]): Testimony;
};
