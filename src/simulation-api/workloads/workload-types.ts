/** What a user supplies for a ready workload: its options, and the operations of each guarantee. */
import type { ConsistencyModel } from '../../checkers/transactions/transaction.js';
import type { HostContext, JsonValue, Sim, SimulationOptions } from '../sim.js';

/** The last argument of every operation. */
export interface WorkloadClient {
  /** The node that should get this operation. */
  readonly node: string;
  /** The client's own host, which runs one operation at a time and is never killed. Keep connections by its `name`. */
  readonly host: HostContext;
  /** Aborts when the operation times out. */
  readonly signal: AbortSignal;
}

/** A step of a transaction. The result has the same steps, with a list in place of the `null` of each read. */
export type TransactionStep = readonly ['append', key: string, value: number] | readonly ['r', key: string, list: readonly number[] | null];

/**
 * The operations of each guarantee. One that resolves is ok, one that throws `OperationFailed` has had no effect, and after any other error
 * or a timeout its outcome is unknown. Without any fault, such an error fails the run. Every generated `value` is a new positive integer.
 */
export interface WorkloadOperations {
  /** Linearizable registers, which start as `null`. */
  readonly register: {
    read(key: string, client: WorkloadClient): Promise<number | null>;
    write(key: string, value: number, client: WorkloadClient): Promise<unknown>;
    /** Compare and set: whether the register had the value `expected`, and now has `value`. */
    cas?(key: string, expected: number, value: number, client: WorkloadClient): Promise<boolean>;
  };
  /** Transactions on lists, without the anomalies that the option `consistency` forbids. */
  readonly 'list-append': {
    transact(steps: readonly TransactionStep[], client: WorkloadClient): Promise<readonly TransactionStep[]>;
  };
  /** Transfers keep the total, and overdraw no account. */
  readonly bank: {
    /** Sets the first balance. It runs without faults, and is repeated until it succeeds. */
    open(account: string, balance: number, client: WorkloadClient): Promise<unknown>;
    /** Resolves to false if the money does not suffice. */
    transfer(from: string, to: string, amount: number, client: WorkloadClient): Promise<boolean>;
    read(client: WorkloadClient): Promise<Readonly<Record<string, number>>>;
  };
  /** A counter that starts at 0, and counts each add once. */
  readonly counter: {
    add(amount: number, client: WorkloadClient): Promise<unknown>;
    read(client: WorkloadClient): Promise<number>;
  };
  /** A set that loses nothing that was acknowledged or read. */
  readonly set: {
    add(value: number, client: WorkloadClient): Promise<unknown>;
    read(client: WorkloadClient): Promise<Iterable<number>>;
  };
  /** A queue that delivers at least once. */
  readonly queue: {
    enqueue(value: number, client: WorkloadClient): Promise<unknown>;
    /** Resolves to `null` if nothing is ready. The queue must deliver the value again until it is acknowledged. */
    dequeue(client: WorkloadClient): Promise<number | null>;
    acknowledge(value: number, client: WorkloadClient): Promise<unknown>;
  };
  /** Every node delivers every acknowledged message once. */
  readonly broadcast: {
    broadcast(value: number, client: WorkloadClient): Promise<unknown>;
    /** All that the node has delivered. */
    read(client: WorkloadClient): Promise<Iterable<number>>;
  };
  /** All replicas end in the same state. */
  readonly convergence: {
    update(value: number, client: WorkloadClient): Promise<unknown>;
    read(client: WorkloadClient): Promise<JsonValue>;
  };
  /** An acknowledged request has its effect exactly once, although clients repeat its `id`. */
  readonly once: {
    request(id: number, client: WorkloadClient): Promise<unknown>;
    /** The id of each effect that has happened, with any repetitions. */
    read(client: WorkloadClient): Promise<Iterable<number>>;
  };
  /** A lock, a semaphore or an election. Each `acquire` has a new `holder`, whose other operations go to the same node. */
  readonly lock: {
    /** Resolves to false if the lock is taken. Otherwise to true, or to a fencing token. */
    acquire(holder: number, client: WorkloadClient): Promise<boolean | number>;
    /** It may be repeated, and also comes for a holder that has lost the lock or never got it. */
    release(holder: number, client: WorkloadClient): Promise<unknown>;
    /** Starts the lease again. Resolves to whether the holder has had the lock all the time. */
    renew?(holder: number, client: WorkloadClient): Promise<boolean>;
    /** For a lease that renews itself: whether the holder still believes that it has the lock. */
    holds?(holder: number, client: WorkloadClient): Promise<boolean>;
  };
  /** A queue that hands each acknowledged job to a handler at some node. */
  readonly jobs: {
    enqueue(value: number, client: WorkloadClient): Promise<unknown>;
    /** The value of each job that a handler at this node has completed, even before a restart, with any repetitions. */
    read(client: WorkloadClient): Promise<Iterable<number>>;
  };
  /** All nodes together admit `limit` requests for each key and window. */
  readonly 'rate-limit': {
    /** Resolves to whether the request is admitted. */
    take(key: string, client: WorkloadClient): Promise<boolean>;
  };
  /** No id is generated twice. */
  readonly 'unique-ids': {
    generate(client: WorkloadClient): Promise<string | number>;
  };
}

export type GuaranteeName = keyof WorkloadOperations;

/** The names of the nodes that clients use, and the operations. */
export type WorkloadSystem<Name extends GuaranteeName> = { readonly nodes: readonly string[] } & WorkloadOperations[Name];

/** Starts the hosts, without faults. */
export type WorkloadSetUp<Name extends GuaranteeName> = (sim: Sim) => Promise<WorkloadSystem<Name>> | WorkloadSystem<Name>;

/** Starts the nodes with the option `callable`. Each operation that it leaves out is the export of that name, which gets no client. */
export type CallableSetUp<Name extends GuaranteeName> = (sim: Sim) => Promise<CallableSystem<Name>> | CallableSystem<Name>;

/** The names of the nodes, and the operations that their modules do not export. */
export type CallableSystem<Name extends GuaranteeName> = { readonly nodes: readonly string[] } & Partial<WorkloadOperations[Name]>;

/** Unlike in a simulation, `faults` is `swarm` by default, and `timeoutMs` leaves time for all waits of the workload. */
export interface WorkloadOptions<Name extends GuaranteeName = GuaranteeName> extends SimulationOptions {
  readonly guarantee: Name;
  /** Concurrent clients. By default 3, and 6 in a crowded seed. */
  readonly clients?: number;
  /** A seed generates from half as many operations up to this number. By default 40, and 120 in a crowded seed. */
  readonly operations?: number;
  /** The time over which operations and faults are spread. By default the seed chooses from 2 to 16 s. */
  readonly durationMs?: number;
  /** After this time the outcome of an operation is unknown; 5,000 by default. */
  readonly operationTimeoutMs?: number;
  /** How long the system may take to start, and to recover after healing; 60,000 by default. */
  readonly withinMs?: number;
  /** The wait before the last reads, in which late duplicates can appear; 2,000 by default. */
  readonly settleMs?: number;
  /** Lets a host with the option `restart` die of an uncaught error. By default that fails the run. */
  readonly mayCrash?: boolean;
  /** After healing, an update must succeed at each node, and no operation may always throw there. Set it to false if only some node must take updates, such as a leader. */
  readonly everyNode?: boolean;
  /**
   * Measures rounds of operations before the faults and after healing. Within 30 s, they must again take at most twice as long, and succeed at
   * least 80 % as often.
   */
  readonly asGoodAsBefore?: boolean;
  /** Nodes that get only reads. */
  readonly readOnlyNodes?: readonly string[];
  /**
   * Hosts of which each must do new work alone after healing, while the others are paused. `true` means the nodes. Not for a quorum.
   * These pauses are no faults, so `withoutEffects` does not prevent them.
   */
  readonly workers?: boolean | readonly string[];
  /** Hosts that some seeds start only during the work, amid writes. `true` means the nodes. */
  readonly lateJoins?: boolean | readonly string[];
  /** Hosts that some seeds shut down gracefully, and start again amid writes. They lose their memory. `true` means the nodes. */
  readonly restarts?: boolean | readonly string[];
  /** Some seeds send no operation for up to this time, so that the system's timers and expiries run out; 0 by default. */
  readonly idleMs?: number;
  /** For `list-append`; `strict-serializable` by default. */
  readonly consistency?: ConsistencyModel;
  /** For `list-append` on a system without transactions, such as a log: `transact` gets one step at a time. */
  readonly singleSteps?: boolean;
  /** For `set` and `counter`: a read may miss acknowledged updates, as long as the final reads have them. */
  readonly staleReads?: boolean;
  /** For `broadcast`: messages may be lost, but after healing a new one of each node must reach all others. */
  readonly bestEffort?: boolean;
  /** For `lock`: how many may hold it together; 1 by default. */
  readonly permits?: number;
  /** For `lock`: how long a holder may count on it after calling `acquire` or `renew`. By default, until its release. */
  readonly leaseMs?: number;
  /** For `jobs`: no job may be completed twice. */
  readonly exactlyOnce?: boolean;
  /** Required for `rate-limit`: the requests that a window admits, from 1 to 100. */
  readonly limit?: number;
  /** Required for `rate-limit`: the length of a window. */
  readonly windowMs?: number;
  /** For `rate-limit`: where windows begin. The default, `fixed`, allows any beginning, and also fits a token bucket. */
  readonly window?: 'fixed' | 'from-first-request' | 'sliding';
}
