/**
 * The simulated disk of one machine. It outlives the processes that use it one after another. When the machine dies, `disk/crash.ts`
 * decides what happens to data that was not durable. When only a process ends, the page cache remains.
 */
import type { Disk, Micros, Random, TraceValue } from '../../core/ports.js';
import type { DurableFile } from '../../core/witness.js';
import { CrashDraw } from './crash.js';
import { PAGE_BYTES } from './pages.js';
import { type Device, Session, type TimedOperation } from './session.js';
import { Tree } from './tree.js';
import type { EventDetails, Host, Incarnation } from '../kernel/host.js';
import type { CrashBehaviour } from '../../core/seams.js';

/** Time of an operation on a healthy disk: `[least, most]`. */
export type DiskLatency = Readonly<Record<TimedOperation, readonly [Micros, Micros]>>;

export interface SimDiskOptions {
  /** Space for data in bytes, 256 MiB by default. */
  readonly bytesMax?: number;
  /** Files that one process may have open at once, 1024 by default. */
  readonly openFilesMax?: number;
  /** Bandwidth for reading and writing; 0, the default, means no limit. */
  readonly bytesPerSecond?: number;
  readonly latency?: Partial<DiskLatency>;
  /** The times of files are multiples of this; 1 by default. */
  readonly timeStepMicros?: Micros;
}

const BYTES_MAX = 256 * 1024 * 1024;
const OPEN_FILES_MAX = 1024;

/** The cache answers in microseconds. A barrier to the platter takes as long as on a solid-state disk. */
const LATENCY: DiskLatency = {
  open: [20, 100],
  read: [2, 30],
  write: [3, 40],
  truncate: [5, 60],
  sync: [200, 3_000],
  rename: [20, 150],
  remove: [20, 150],
  'make-directory': [20, 150],
  list: [10, 100],
  'sync-directory': [200, 3_000],
  size: [1, 5],
  close: [1, 10],
  stat: [1, 10],
  'set-attributes': [1, 10],
};
/** A file system in memory, or a disk whose controller has a cache of its own. */
const FAST_LATENCY: DiskLatency = {
  open: [1, 4],
  read: [1, 2],
  write: [1, 3],
  truncate: [1, 3],
  sync: [2, 100],
  rename: [2, 6],
  remove: [2, 6],
  'make-directory': [2, 6],
  list: [2, 6],
  'sync-directory': [2, 100],
  size: [1, 1],
  close: [1, 1],
  stat: [1, 2],
  'set-attributes': [1, 2],
};
/** Linux takes the times of files from a clock that ticks every 1 to 10 ms, so quick writes get equal ones. */
export const FAST_DISK: SimDiskOptions = { latency: FAST_LATENCY, timeStepMicros: 1_000 };
/** One sync in this many waits for internal work of the disk, and takes this many times as long. */
const SLOW_SYNC_ONE_IN = 200;
const SLOW_SYNC_FACTOR = 20;

export class SimDisk {
  readonly #host: Host;
  readonly #name: string;
  readonly #latency: DiskLatency;
  readonly #bytesPerSecond: number;
  readonly #capacity: number;
  readonly #random: Random;
  readonly #device: Device;
  /** One for each process or thread. */
  #sessions: Session[] = [];
  #behaviour: CrashBehaviour | undefined;
  #crashes = 0;
  #failedSyncs = 0;
  #busyUntil: Micros = 0;

  constructor(host: Host, name: string, options: SimDiskOptions = {}) {
    this.#host = host;
    this.#name = name;
    this.#latency = { ...LATENCY, ...options.latency };
    this.#bytesPerSecond = options.bytesPerSecond ?? 0;
    this.#capacity = options.bytesMax ?? BYTES_MAX;
    this.#random = host.random(`disk/${name}/latency`);
    this.#device = {
      host,
      tree: new Tree(),
      bytesMax: this.#capacity,
      openFilesMax: options.openFilesMax ?? OPEN_FILES_MAX,
      timeStepMicros: options.timeStepMicros ?? 1,
      failedSyncRandom: () => host.random(`disk/${name}/failed-sync/${++this.#failedSyncs}`),
      durationOf: (operation, bytes) => this.#durationOf(operation, bytes),
    };
  }

  /** Creates the Disk port of one process. Throws Error while an earlier incarnation of its host has not ended. */
  attach(owner: Incarnation): Disk {
    const earlier = this.#sessions.find(
      ({ owner: other }) => other.node === owner.node && (other === owner || other.incarnation !== owner.incarnation),
    );
    if (earlier !== undefined) {
      const { node, incarnation } = earlier.owner;
      throw new Error(`disk ${this.#name} is in use by incarnation ${incarnation} of ${node}, which has not ended: call crash() first`);
    }
    const session = new Session(this.#device, owner);
    this.#sessions.push(session);
    return session;
  }

  /**
   * Processes have ended: these, or all. With `machine`, their machine died too, and only durable data is certain to remain. With `process`,
   * the machine continues and the cache remains.
   */
  crash(kind: 'machine' | 'process' = 'machine', ended?: readonly Incarnation[]): void {
    const behaviour = this.#behaviour ?? 'mixed';
    const draw = new CrashDraw(behaviour, this.#host.random(`disk/${this.#name}/crash/${++this.#crashes}`));
    const ending = this.#sessions.filter(({ owner }) => ended?.includes(owner) ?? true);
    this.#sessions = this.#sessions.filter((session) => !ending.includes(session));
    const carriedOut = ending.reduce((sum, session) => sum + session.end(draw), 0);
    if (kind === 'process') return;
    const { operations, names, namesKept, files } = this.#device.tree.crash(draw);
    if (operations + names > 0)
      this.#emit('crash', '', behaviour, { carriedOut, operations, names, namesKept }, () => ({ files: files() }));
  }

  /** Flips bits of durable data. Returns false if there is none. */
  rot(bitFlips: number, random: Random): boolean {
    const pages = this.#device.tree.platterFiles().flatMap(([path, file]) => file.platterPages.map((page) => ({ path, file, page })));
    if (pages.length === 0 || bitFlips < 1) return false;
    for (let i = 0; i < bitFlips; i++) {
      const { path, file, page } = random.pick(pages);
      file.flip(page, random.int(PAGE_BYTES * 8));
      this.#emit('rot', path, 'damaged', { page });
    }
    return true;
  }

  /** Deletes everything on the disk. Returns false if there was nothing, or while it is in use. */
  wipe(): boolean {
    if (this.#sessions.length > 0 || this.#device.tree.empty) return false;
    this.#device.tree = new Tree();
    this.#emit('wipe', '', 'damaged', {});
    return true;
  }

  /**
   * Exchanges the data of two machines. Limits, speed and crash behaviour stay with the machines. Returns false while either disk is in
   * use.
   */
  swap(other: SimDisk): boolean {
    if (this.#sessions.length + other.#sessions.length > 0 || (this.#device.tree.empty && other.#device.tree.empty)) return false;
    const { tree } = this.#device;
    this.#device.tree = other.#device.tree;
    other.#device.tree = tree;
    this.#emit('swap', '', 'damaged', { with: other.#name });
    return true;
  }

  /** The files that a power loss cannot take away. */
  durableFiles(): readonly DurableFile[] {
    return this.#device.tree.platterFiles().map(([path, file]) => file.durable(path));
  }

  /** Space taken, in bytes. */
  usedBytes(): number {
    return this.#device.tree.bytesUsed;
  }

  /** Limits the space to this many bytes. Undefined restores the full capacity. Returns false if that changes nothing. */
  limit(bytesMax: number | undefined): boolean {
    const next = Math.min(bytesMax ?? this.#capacity, this.#capacity);
    if (next === this.#device.bytesMax) return false;
    this.#device.bytesMax = next;
    return true;
  }

  /**
   * Sets what later crashes do to data that is not durable. Undefined restores the random default. Returns false if that changes nothing.
   */
  setCrashBehaviour(behaviour: CrashBehaviour | undefined): boolean {
    if (behaviour === this.#behaviour) return false;
    this.#behaviour = behaviour;
    return true;
  }

  #durationOf(operation: TimedOperation, bytes: number): Micros {
    const [least, most] = this.#latency[operation];
    let micros = this.#random.between(least, most);
    const barrier = operation === 'sync' || operation === 'sync-directory';
    if (barrier && this.#random.chance(1, SLOW_SYNC_ONE_IN)) micros *= SLOW_SYNC_FACTOR;
    if (this.#bytesPerSecond > 0 && bytes > 0 && (operation === 'read' || operation === 'write')) {
      const now = this.#host.now();
      this.#busyUntil = Math.max(now, this.#busyUntil) + Math.ceil((bytes * 1_000_000) / this.#bytesPerSecond);
      micros += this.#busyUntil - now;
    }
    return micros;
  }

  #emit(operation: string, path: string, outcome: string, fields: Readonly<Record<string, TraceValue>>, details?: EventDetails): void {
    this.#host.emit(undefined, { ...fields, type: 'disk', operation, path, outcome, disk: this.#name }, details);
  }
}
