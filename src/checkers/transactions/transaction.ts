/**
 * Contract of this folder: transactions of small operations on keys are checked for the anomalies that a consistency model forbids. The method
 * and the names are those of Elle (Kingsbury and Alvaro, 2020) and Adya (1999): dependencies between transactions that form a cycle. Where
 * the reads leave the order of writes open, a search decides.
 */
import type { Json } from '../linearizability/value-text.js';

/** Reads and writes of a register, or appends to a list. */
export interface MicroOperation {
  readonly kind: 'read' | 'write' | 'append';
  readonly key: string;
  /** What was read, written or appended. A read without an answer has null. */
  readonly value: Json;
}

export interface Transaction {
  readonly operations: readonly MicroOperation[];
  /** `info` when the client does not know whether it was committed. */
  readonly outcome: 'ok' | 'info' | 'fail';
  /** The client. Its transactions are a session, in the order of the history. */
  readonly process?: string;
  /** Positions on one time line. `end` is undefined without an answer. */
  readonly call: number;
  readonly end: number | undefined;
}

/**
 * Why a transaction comes before another one: `ww` writes a value that the other replaces, `wr` writes a value that the other reads, `rw`
 * reads a value that the other replaces, `realtime` returned before the other was called, `process` did so in the same session.
 */
export type DependencyKind = 'ww' | 'wr' | 'rw' | 'realtime' | 'process';

export interface Dependency {
  /** Indices of transactions. */
  readonly from: number;
  readonly to: number;
  readonly kind: DependencyKind;
  readonly key: string;
  /** The value that was written, or read from a write. */
  readonly value: Json;
  /** Whether only the order in time shows it. */
  readonly needsRealtime: boolean;
}

export type AnomalyName =
  | 'G0'
  | 'G1a'
  | 'G1b'
  | 'G1c'
  | 'G-single'
  | 'G-nonadjacent'
  | 'G2'
  | 'lost update'
  | 'write skew'
  | 'internal'
  | 'garbage read'
  | 'duplicate elements'
  | 'incompatible order'
  | 'future read'
  | 'reordered appends'
  | 'no valid order';

export interface Anomaly {
  readonly name: AnomalyName;
  /** Whether it exists only because of the order in time, which only strict serializability demands. */
  readonly needsRealtime: boolean;
  /** Present if it exists only because of the order within sessions. */
  readonly needsSession?: true;
  /** Indices of the transactions, those of a cycle in its order. */
  readonly transactions: readonly number[];
  /** The dependencies of a cycle. */
  readonly cycle: readonly Dependency[];
  /** For an anomaly without a cycle: the key, and the value that shows it. */
  readonly key?: string;
  readonly value?: Json;
}

const UNCOMMITTED = ['G0', 'duplicate elements'] as const;
const COMMITTED = [...UNCOMMITTED, 'G1a', 'G1b', 'G1c', 'garbage read', 'incompatible order', 'future read', 'reordered appends'] as const;
const SNAPSHOT = [...COMMITTED, 'internal', 'G-single', 'G-nonadjacent', 'lost update', 'no valid order'] as const;
const SERIALIZABLE = [...SNAPSHOT, 'G2', 'write skew'] as const;

/**
 * The anomalies that each model forbids, weakest model first. Repeatable read differs from serializability only for predicates, which these
 * transactions do not have. A strong-session model also orders the transactions of each client (Daudjee and Salem, 2004 and 2006).
 */
const FORBIDDEN = {
  'read-uncommitted': UNCOMMITTED,
  'read-committed': COMMITTED,
  'snapshot-isolation': SNAPSHOT,
  'repeatable-read': SERIALIZABLE,
  serializable: SERIALIZABLE,
  'strong-session-read-uncommitted': UNCOMMITTED,
  'strong-session-read-committed': COMMITTED,
  'strong-session-snapshot-isolation': SNAPSHOT,
  'strong-session-serializable': SERIALIZABLE,
  'strict-serializable': SERIALIZABLE,
} as const satisfies Readonly<Record<string, readonly AnomalyName[]>>;

export type ConsistencyModel = keyof typeof FORBIDDEN;
export const CONSISTENCY_MODELS = Object.keys(FORBIDDEN) as readonly ConsistencyModel[];
export const CONSISTENCY_DEFAULT: ConsistencyModel = 'strict-serializable';

export const hasSessions = (model: ConsistencyModel): boolean => model.startsWith('strong-session-');

export const forbids = (model: ConsistencyModel, { name, needsRealtime }: Pick<Anomaly, 'name' | 'needsRealtime'>): boolean =>
  (FORBIDDEN[model] as readonly AnomalyName[]).includes(name) && (!needsRealtime || model === 'strict-serializable');
