/** Proves that statements wait for locks. Elapsed time proves nothing: a wait needs a holder, and the server must have nothing left to resolve. */
import type { Connection } from './connection.js';

/** The thread of a row lock can be that of another session, so owners are found by their table locks. */
const ROW_WAITS = `with owners as (select distinct engine_transaction_id trx, processlist_id id
    from performance_schema.data_locks join performance_schema.threads using (thread_id) where lock_type = 'TABLE')
  select w.id waiter, b.id blocker, requesting_engine_lock_id wanted from performance_schema.data_lock_waits
  join owners w on w.trx = requesting_engine_transaction_id join owners b on b.trx = blocking_engine_transaction_id`;
const METADATA_LOCKS = `select processlist_id thread, object_type kind, concat_ws('.', object_schema, object_name, column_name) name,
    lock_type type, lock_status status
  from performance_schema.metadata_locks join performance_schema.threads on thread_id = owner_thread_id
  where lock_status in ('GRANTED', 'PENDING') and processlist_id != connection_id()`;

const SHORT_TYPES: Readonly<Record<string, string>> = {
  INTENTION_EXCLUSIVE: 'IX',
  SHARED: 'S',
  SHARED_HIGH_PRIO: 'SH',
  SHARED_READ: 'SR',
  SHARED_WRITE: 'SW',
  SHARED_WRITE_LOW_PRIO: 'SWLP',
  SHARED_UPGRADABLE: 'SU',
  SHARED_READ_ONLY: 'SRO',
  SHARED_NO_WRITE: 'SNW',
  SHARED_NO_READ_WRITE: 'SNRW',
  EXCLUSIVE: 'X',
};

/** For each type of metadata lock, the granted and the pending types that it waits for. The matrices are those of `sql/mdl.cc` in MySQL 8. */
const WAITS_FOR: Readonly<Record<string, { readonly GRANTED: string; readonly PENDING: string }>> = {
  IX: { GRANTED: 'S X', PENDING: 'S X' },
  S: { GRANTED: 'IX X', PENDING: 'X' },
  SH: { GRANTED: 'X', PENDING: '' },
  SR: { GRANTED: 'SNRW X', PENDING: 'SNRW X' },
  SW: { GRANTED: 'SRO SNW SNRW X', PENDING: 'SNW SNRW X' },
  SWLP: { GRANTED: 'SRO SNW SNRW X', PENDING: 'SRO SNW SNRW X' },
  SU: { GRANTED: 'SU SNW SNRW X', PENDING: 'X' },
  SRO: { GRANTED: 'SW SWLP SNRW X', PENDING: 'SW SNRW X' },
  SNW: { GRANTED: 'SW SWLP SU SNW SNRW X', PENDING: 'X' },
  SNRW: { GRANTED: 'SR SW SWLP SU SRO SNW SNRW X', PENDING: 'X' },
  X: { GRANTED: Object.values(SHORT_TYPES).join(' '), PENDING: '' },
};

interface MetadataLock {
  readonly thread: number;
  readonly kind: string;
  readonly name: string;
  readonly type: string;
  readonly status: 'GRANTED' | 'PENDING';
}

/** One thread of the server waits for another. */
export interface Edge {
  readonly waiter: number;
  readonly blocker: number;
  /** `user` is a lock of GET_LOCK. */
  readonly kind: 'row' | 'metadata' | 'user';
  /** Tells this wait from the next of the same thread. Of a user lock, its name. */
  readonly wanted: string;
}

/** A lock stays pending until its thread has woken, so only a lock in its way shows that it still waits. */
function metadataEdges(locks: readonly MetadataLock[]): readonly Edge[] {
  const blocks = (other: MetadataLock, wish: MetadataLock): boolean => {
    if (other.thread === wish.thread || other.kind !== wish.kind || other.name !== wish.name) return false;
    const types = WAITS_FOR[SHORT_TYPES[wish.type] ?? '']?.[other.status].split(' ') ?? [];
    return types.includes(SHORT_TYPES[other.type] ?? '?');
  };
  return locks
    .filter(({ status }) => status === 'PENDING')
    .flatMap((wish) => {
      const isUser = wish.kind === 'USER LEVEL LOCK';
      const own = {
        waiter: wish.thread,
        kind: isUser ? 'user' : 'metadata',
        wanted: isUser ? wish.name : `${wish.type} ${wish.name}`,
      } as const;
      return locks.filter((other) => blocks(other, wish)).map((other): Edge => ({ ...own, blocker: other.thread }));
    });
}

/** The tables are no snapshot, so two readings must agree. @param threads those without a reply */
export async function readWaits(admin: Connection, threads: readonly number[]): Promise<readonly Edge[]> {
  const ofRows = (await admin.run<Omit<Edge, 'kind'>>(ROW_WAITS)).map((edge): Edge => ({ ...edge, kind: 'row' }));
  const isExplained = threads.every((thread) => ofRows.some(({ waiter }) => waiter === thread));
  const edges = isExplained ? ofRows : [...ofRows, ...metadataEdges(await admin.run<MetadataLock>(METADATA_LOCKS))];
  return edges.toSorted((a, b) => a.waiter - b.waiter || a.blocker - b.blocker);
}

/** The edges that are part of a cycle or lie between cycles. */
function inCycles(edges: readonly Edge[]): readonly Edge[] {
  const inner = edges.filter(
    (edge) => edges.some(({ waiter }) => waiter === edge.blocker) && edges.some(({ blocker }) => blocker === edge.waiter),
  );
  return inner.length === edges.length ? edges : inCycles(inner);
}

/**
 * `resolving`: the server has yet to choose or wake the victim of a deadlock. `perhaps`: InnoDB follows one blocker of each waiter, so it may
 * overlook a cycle whose members wait for others too. A cycle through both row locks and metadata locks is never resolved.
 */
export function deadlockIn(edges: readonly Edge[]): 'none' | 'resolving' | 'perhaps' {
  if (inCycles(edges.filter(({ kind }) => kind !== 'row')).length > 0) return 'resolving';
  const cycle = inCycles(edges.filter(({ kind }) => kind === 'row'));
  if (cycle.length === 0) return 'none';
  const isMember = (thread: number): boolean => cycle.some(({ waiter }) => waiter === thread);
  return edges.some(({ waiter, blocker }) => isMember(waiter) && !isMember(blocker)) ? 'perhaps' : 'resolving';
}
