/**
 * Records of the runtime in the database. `life` is the stored name of a node's incarnation: the number of its registration under its name,
 * from 1. Every `decode` throws `corrupted`, with the key, for a damaged record.
 */
import type { Bytes, Micros, NodeId } from '../../core/ports.js';
import type { ActorKey, RequestId } from '../values/ids.js';
import { decodeRecord, encodeRecord } from './sealed.js';

/** The owner of an actor. Absent when no node owns it. */
export interface Placement {
  readonly node: NodeId;
  /** Incarnation of the node. A placement of an earlier incarnation is void. */
  readonly life: number;
  /** Name of the claim that wrote this. A node finds its own claim by it when the answer was lost. */
  readonly claim: string;
  /** Grows with every claim. Equal to the fencing token of the lease. */
  readonly generation: number;
}

/**
 * A call on trial, and the token of the claim that started it. `lostBefore` counts its earlier trials in which a node was lost. `foundMicros`
 * is the wall clock when a later claim found that this trial never ended.
 */
export type NamedTrial = readonly [request: RequestId, token: number, lostBefore?: number, foundMicros?: Micros];

/** How long the owner may serve. Kept after a release, with an empty `holder`, so that the token never decreases. */
export interface Lease {
  readonly holder: NodeId;
  readonly life: number;
  readonly token: number;
  /** Grows with every renewal. Other nodes measure how long it stays the same. */
  readonly version: number;
  /** Length of the lease, counted from the last change of `version`. */
  readonly micros: Micros;
  /** Wall clock of the holder at the claim, and at the end of the lease. For people only; no code decides by them. */
  readonly acquired: Micros;
  readonly expires: Micros;
  /** A holder failed before the actor was released or moved. */
  readonly lost?: true;
  /** Calls that were started again after the loss of a holder: see `trials.ts`. */
  readonly trials?: readonly NamedTrial[];
}

/** `failed`: other members failed this incarnation, which may no longer claim or renew. */
export type NodeStatus = 'active' | 'left' | 'failed';

export interface NodeRecord {
  readonly node: NodeId;
  /** Incarnation: number of registrations under this name. */
  readonly life: number;
  /** Name of the registration. A node finds its own registration by it when the answer was lost. */
  readonly boot: string;
  /** That of the first registration of the same process, if it has registered again after it was failed. */
  readonly firstBoot?: string;
  /** See `Home.id`. */
  readonly home?: string;
  readonly status: NodeStatus;
  readonly capacity: number;
  /** Actors placed on this incarnation. */
  readonly count: number;
}

/** What remains of the nodes whose records were removed. */
export interface RemovedNodes {
  /** The highest incarnation among them. */
  readonly life: number;
}

/** Sign of life of a node, which `presence.ts` explains. The version before writes none. */
export interface Presence {
  readonly node: NodeId;
  readonly life: number;
  /** Changes with every sign. */
  readonly version: number;
  /** A node that shows no new sign for this long is gone. */
  readonly micros: Micros;
  /** The namespaces of the actors that the node serves; absent where there are too many to store. */
  readonly namespaces?: readonly string[];
}

/** Changes with every claim and renewal of a member: see `term-stamps.ts`. */
export interface TermStamp {
  readonly life: number;
  readonly number: number;
}

/** Value of the keys under `held`, which carry everything in their names. */
export const HELD_RECORD: Bytes = Uint8Array.of(1);

/** Summary of an actor's commits. Every commit writes it. */
export interface Head {
  /** Number of commits. */
  readonly version: number;
  /** The last commit: its token, and its number under that token. */
  readonly token: number;
  readonly sequence: number;
  /** The last commit under each earlier token, newest first; at most `capacities.earlierTokens`. */
  readonly earlier: readonly (readonly [token: number, sequence: number])[];
  /** Outcomes of requests are kept for the current epoch and the one before. */
  readonly epoch: number;
  /** How long the actor has been active during the current epoch. */
  readonly epochMicros: Micros;
  /** The epoch, and when it began on the clock of the cluster. It may be that of an earlier epoch. */
  readonly epochBegan?: readonly [epoch: number, stamp: Micros];
  /** Whether any value has ever been long enough for chunks. */
  readonly chunked: boolean;
  /** `version` of the actor type whose code wrote the state; 0 when absent. */
  readonly schemaVersion?: number;
}

export const EMPTY_HEAD: Head = { version: 0, token: 0, sequence: 0, earlier: [], epoch: 0, epochMicros: 0, chunked: false };

/** The outcomes of an actor's commits up to `version` are kept for `keptMicros` from `stamp` on the clock of the cluster. */
export interface Expiry {
  readonly version: number;
  readonly stamp: Micros;
  readonly keptMicros: Micros;
}

/** Reading of the cluster's clock. */
export interface ClusterReading {
  readonly micros: Micros;
}

const PLACEMENT = { node: 'string', life: 'number', claim: 'string', generation: 'number' } as const;
const LEASE = {
  holder: 'string',
  life: 'number',
  token: 'number',
  version: 'number',
  micros: 'number',
  acquired: 'number',
  expires: 'number',
} as const;
const NODE = { node: 'string', life: 'number', boot: 'string', status: 'string', capacity: 'number', count: 'number' } as const;
const PRESENCE = { node: 'string', life: 'number', version: 'number', micros: 'number' } as const;
const REMOVED = { life: 'number' } as const;
const TERM_STAMP = { life: 'number', number: 'number' } as const;
const READING = { micros: 'number' } as const;
const EXPIRY = { version: 'number', stamp: 'number', keptMicros: 'number' } as const;
const HEAD = {
  version: 'number',
  token: 'number',
  sequence: 'number',
  earlier: 'object',
  epoch: 'number',
  epochMicros: 'number',
  chunked: 'boolean',
} as const;

const optional = <T>(bytes: Bytes | undefined, decode: (bytes: Bytes) => T): T | undefined =>
  bytes === undefined ? undefined : decode(bytes);

export const placementRecord = {
  encode: (placement: Placement): Bytes => encodeRecord(placement),
  decode: (bytes: Bytes | undefined, actor: ActorKey): Placement | undefined =>
    optional(bytes, (stored) => decodeRecord<Placement>(stored, `placement of ${actor}`, PLACEMENT)),
} as const;

export const leaseRecord = {
  encode: (lease: Lease): Bytes => encodeRecord(lease),
  decode: (bytes: Bytes | undefined, actor: ActorKey): Lease | undefined =>
    optional(bytes, (stored) => decodeRecord<Lease>(stored, `lease of ${actor}`, LEASE)),
} as const;

export const nodeRecord = {
  encode: (record: NodeRecord): Bytes => encodeRecord(record),
  decode: (bytes: Bytes | undefined, node: NodeId): NodeRecord | undefined =>
    optional(bytes, (stored) => decodeRecord<NodeRecord>(stored, `registry record of node ${node}`, NODE)),
} as const;

export const removedRecord = {
  encode: (removed: RemovedNodes): Bytes => encodeRecord(removed),
  decode: (bytes: Bytes | undefined): RemovedNodes | undefined =>
    optional(bytes, (stored) => decodeRecord<RemovedNodes>(stored, 'record of removed nodes', REMOVED)),
} as const;

export const presenceRecord = {
  encode: (presence: Presence): Bytes => encodeRecord(presence),
  decode: (bytes: Bytes | undefined, node: NodeId): Presence | undefined =>
    optional(bytes, (stored) => decodeRecord<Presence>(stored, `presence of node ${node}`, PRESENCE)),
} as const;

export const termStampRecord = {
  encode: (stamp: TermStamp): Bytes => encodeRecord(stamp),
  decode: (bytes: Bytes | undefined, node: NodeId): TermStamp | undefined =>
    optional(bytes, (stored) => decodeRecord<TermStamp>(stored, `term stamp of node ${node}`, TERM_STAMP)),
} as const;

export const headRecord = {
  encode: (head: Head): Bytes => encodeRecord(head),
  decode: (bytes: Bytes | undefined, actor: ActorKey): Head | undefined =>
    optional(bytes, (stored) => decodeRecord<Head>(stored, `head of ${actor}`, HEAD)),
} as const;

export const expiryRecord = {
  encode: (expiry: Expiry): Bytes => encodeRecord(expiry),
  decode: (bytes: Bytes | undefined, actor: ActorKey): Expiry | undefined =>
    optional(bytes, (stored) => decodeRecord<Expiry>(stored, `expiry of the outcomes of ${actor}`, EXPIRY)),
} as const;

export const clockRecord = {
  encode: (reading: ClusterReading): Bytes => encodeRecord(reading),
  decode: (bytes: Bytes | undefined): ClusterReading | undefined =>
    optional(bytes, (stored) => decodeRecord<ClusterReading>(stored, 'clock of the cluster', READING)),
} as const;

/** The head after a commit. */
export function headAfter(head: Head, token: number, sequence: number, earlierMax: number): Head {
  if (head.token === token || head.version === 0) return { ...head, version: head.version + 1, token, sequence };
  const earlier = [[head.token, head.sequence] as const, ...head.earlier].slice(0, earlierMax);
  return { ...head, version: head.version + 1, token, sequence, earlier };
}

/** Whether a commit was applied, by what the head remembers. `unknown` when too many others have followed. */
export function appliedBy(head: Head, token: number, sequence: number, earlierMax: number): 'yes' | 'no' | 'unknown' {
  if (head.token === token) return head.sequence >= sequence ? 'yes' : 'no';
  for (const [earlierToken, earlierSequence] of head.earlier) {
    if (earlierToken === token) return earlierSequence >= sequence ? 'yes' : 'no';
  }
  if (head.token < token || head.earlier.length < earlierMax) return 'no';
  const oldest = head.earlier[head.earlier.length - 1];
  return oldest !== undefined && oldest[0] < token ? 'no' : 'unknown';
}
