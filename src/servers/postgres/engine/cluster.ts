/**
 * A PostgreSQL server with many backends in one WebAssembly instance and one thread. PostgreSQL's own code does locks, deadlock detection, isolation
 * and notifications. This is its operating system: one process runs at a time, until it is idle, waits or exits.
 */
import { UsageError } from '../../../core/usage-error.js';
import type { Build } from '../binary/builds.js';
import { PAGE_BYTES } from '../binary/write-barrier.js';
import { Backend, type Scheduler, SIGNAL } from './backend.js';
import type { FileTree } from './files.js';
import { BACKEND_SLOTS } from './heaps.js';
import { InstantWorld } from './instant-world.js';
import { DATA_DIRECTORY, fork, Machine, type ProcessImage } from './machine.js';
import { LAYOUT } from './memory.js';
import { Postmaster } from './postmaster.js';
import { ERRNO, type Range, type System } from './system-calls.js';
import type { Client, Session, World } from './world.js';

const FIRST_PID = 100;

interface Segment {
  /** Undefined when it was removed. Its addresses are not used again. */
  readonly key: number | undefined;
  readonly at: number;
  readonly bytes: number;
}

export class Cluster implements System, Scheduler {
  world: World = new InstantWorld();
  // `start` sets the following before it returns the cluster.
  machine!: Machine;
  #postmaster!: Postmaster;
  #removeData!: () => void;
  #forked: ProcessImage | undefined;
  readonly #backends = new Map<number, Backend>();
  #running: Backend | undefined;
  #segments: readonly Segment[] = [];
  #nextPid = FIRST_PID;

  /** A cluster without data. */
  static async start(build: Build): Promise<Cluster> {
    const cluster = new Cluster();
    const machine = await Machine.start(build, cluster);
    cluster.machine = machine;
    cluster.#postmaster = new Postmaster(machine, {
      receive: machine.pointerTo('iii', (at, bytesMax) => cluster.#running?.receive(at, bytesMax)),
      send: machine.pointerTo('iii', (at, length) => cluster.#running?.send(at, length) ?? length),
      startExecutor: machine.pointerTo('vii', (query, flags) => cluster.#running?.startExecutor(query, flags)),
      analyzed: machine.pointerTo('viii', (parseState) => cluster.#running?.analyzed(parseState)),
    });
    cluster.#removeData = machine.files.snapshot();
    return cluster;
  }

  /** Starts the server on this data directory. */
  open(data: FileTree): void {
    this.#removeData();
    this.machine.files.add(DATA_DIRECTORY, data);
    this.#nextPid = FIRST_PID;
    this.recover();
  }

  /** Drops all processes and shared memory as a crash does, and starts the server on its files. */
  recover(): void {
    this.#dropProcesses();
    this.#segments = [];
    this.#forked = this.#postmaster.start();
  }

  /** Shuts the server down cleanly, and returns its data directory. The session must be idle, and the only one. */
  shutDown({ pid }: Session): FileTree {
    this.#backends.get(pid)?.shutDownServer();
    this.#dropProcesses();
    return this.machine.files.tree(DATA_DIRECTORY);
  }

  /** Returns the function that puts the whole server back. There must be no backends now. */
  snapshot(): () => void {
    const { machine } = this;
    const [shared, putFilesBack, segments, forked] = [
      machine.shared.save(),
      machine.files.snapshot(),
      this.#segments,
      this.#postmasterImage(),
    ];
    machine.memory.pool.keep();
    return () => {
      this.#dropProcesses();
      machine.shared.load(shared);
      machine.load(fork(forked));
      machine.heaps.dropOthers();
      machine.memory.pool.reuse();
      putFilesBack();
      [this.#segments, this.#forked, this.#nextPid] = [segments, forked, FIRST_PID];
    };
  }

  #postmasterImage(): ProcessImage {
    if (this.#forked === undefined) throw new Error('the cluster has no data');
    return this.#forked;
  }

  /** The lowest one, so that few slots take memory. */
  #freeHeapSlot(): number {
    const taken = new Set([...this.#backends.values()].map(({ heapSlot }) => heapSlot));
    for (let slot = 0; slot < BACKEND_SLOTS; slot++) if (!taken.has(slot)) return slot;
    return this.#nextPid % BACKEND_SLOTS;
  }

  connect(client: Client): Session {
    const backend = new Backend(this, this.#nextPid++, this.#freeHeapSlot(), fork(this.#postmasterImage()), client);
    this.#backends.set(backend.pid, backend);
    return {
      pid: backend.pid,
      write: (messages) => backend.write(messages),
      close: () => backend.close(),
      cancel: () => backend.interrupt(SIGNAL.interrupt),
      terminate: () => backend.interrupt(SIGNAL.terminate),
    };
  }

  run(backend: Backend): void {
    if (this.#backends.get(backend.pid) !== backend) return;
    this.#running = backend;
    let hasExited: boolean;
    try {
      hasExited = backend.step();
    } catch (error) {
      // It may have held any lock.
      this.#dropProcesses();
      if (error instanceof UsageError) throw error;
      throw new Error(`a backend of PostgreSQL crashed: ${String(error)}\n${this.machine.log.join('\n')}`.trim(), { cause: error });
    } finally {
      this.#running = undefined;
    }
    if (hasExited) this.#backends.delete(backend.pid);
    backend.report();
    if (hasExited) backend.client.end();
  }

  #dropProcesses(): void {
    this.#backends.clear();
    this.#running = undefined;
  }

  // The system calls. No backend runs while the server starts or shuts down: then nothing waits or is replayed.

  effect<T>(name: string, work: () => T, outputs?: (result: T) => readonly Range[]): T {
    if (this.#running !== undefined) return this.#running.effect(name, work, outputs);
    const result = work();
    for (const [at, length] of outputs?.(result) ?? []) this.machine.memory.touch(at, length);
    return result;
  }

  nowMicros(): number {
    return this.world.nowMicros();
  }

  randomBytes(length: number): Uint8Array {
    return this.world.random.bytes(length);
  }

  wait(ms: number): boolean {
    return this.#running?.wait(ms) ?? true;
  }

  kill(pidOrGroup: number, signal: number): void {
    const pid = Math.abs(pidOrGroup);
    if (signal === 0) return;
    if (pid === this.#running?.pid) this.#running.raise(signal);
    else this.effect('kill', () => this.#backends.get(pid)?.signal(signal));
  }

  setAlarm(ms: number): void {
    this.#running?.setAlarm(ms);
  }

  segment(key: number, bytes: number | undefined): number {
    const existing = this.#segments.find((segment) => segment.key === key);
    if (bytes === undefined) return existing?.at ?? -ERRNO.ENOENT;
    if (existing !== undefined) return -ERRNO.EEXIST;
    const last = this.#segments.at(-1);
    const at = last === undefined ? LAYOUT.shared : last.at + Math.ceil(last.bytes / PAGE_BYTES) * PAGE_BYTES;
    if (at + bytes > LAYOUT.heap) return -ERRNO.ENOMEM;
    this.#segments = [...this.#segments, { key, at, bytes }];
    return at;
  }

  segmentBytes(address: number): number {
    return this.#segments.find(({ at }) => at === address)?.bytes ?? 0;
  }

  removeSegment(address: number): void {
    this.#segments = this.#segments.map((segment) => (segment.at === address ? { ...segment, key: undefined } : segment));
  }
}
