/**
 * The Disk port of one incarnation. Faults judge every operation. It takes its time, has its effect when it completes, and settles as an
 * event of its process, so a dead incarnation never continues.
 */
import { type Disk, type DiskFile, type Micros, type OpenMode, PortError, type Random } from '../../core/ports.js';
import { callsIo } from '../../core/io-calls.js';
import type { Host, Incarnation } from '../kernel/host.js';
import type { DiskOperation, DiskVerdict } from '../../core/seams.js';
import type { CrashDraw } from './crash.js';
import { type Damaged, readWith, syncWith, writeWith } from './effects.js';
import type { SimulatedFile } from './file.js';
import { PathError } from './paths.js';
import { failure, type Inode, type Tree } from './tree.js';

/** Largest length of a file. Holes take no space, so this limits numbers, not memory. */
const FILE_LENGTH_MAX = 2 ** 40;

/** Operations of a disk. Faults judge those of `DiskOperation`. The others never reach the platter. */
export type TimedOperation = DiskOperation | 'size' | 'close' | 'stat' | 'set-attributes';

/** The disk behind a session. */
export interface Device {
  readonly host: Host;
  /** Replaced when the disk is wiped. */
  tree: Tree;
  bytesMax: number;
  readonly openFilesMax: number;
  /** See `SimDiskOptions`. */
  readonly timeStepMicros: Micros;
  /** Decides what a failed sync has written. */
  failedSyncRandom(): Random;
  /** Draws the duration of an operation that moves this many bytes. */
  durationOf(operation: TimedOperation, bytes: number): Micros;
}

/** The operations to which a verdict applies. For any other operation, the fault that returned it is wrong. */
const APPLIES_TO: Readonly<Partial<Record<DiskVerdict['kind'], readonly DiskOperation[]>>> = {
  short: ['read', 'write'],
  phantom: ['write', 'sync', 'rename', 'sync-directory'],
  misdirect: ['read', 'write'],
  stale: ['read'],
  'fail-and-forget': ['sync'],
};

/** Operations that change something. A crash may carry them out although the program got no answer. */
const CHANGES: ReadonlySet<TimedOperation> = new Set<TimedOperation>(['open', 'write', 'truncate', 'rename', 'remove', 'make-directory']);
/** Operations whose success is traced too, because durability depends on them. */
const TRACED: ReadonlySet<TimedOperation> = new Set<TimedOperation>(['sync', 'rename', 'sync-directory']);

const WHAT: Readonly<Record<TimedOperation, string>> = {
  open: 'disk open',
  read: 'disk read',
  write: 'disk write',
  truncate: 'disk truncate',
  sync: 'disk sync',
  rename: 'disk rename',
  remove: 'disk remove',
  'make-directory': 'disk make-directory',
  list: 'disk list',
  'sync-directory': 'disk sync-directory',
  size: 'disk size',
  close: 'disk close',
  stat: 'disk stat',
  'set-attributes': 'disk set-attributes',
};

/**
 * Carries out an operation as the verdict demands. Calls `damaged` with outcomes that the program does not see. Throws `PortError` if the
 * operation fails.
 */
export type Effect<T> = (verdict: DiskVerdict | undefined, damaged: Damaged) => T;

export interface Request {
  readonly operation: TimedOperation;
  readonly path: string;
  /** The new path of a rename. */
  readonly to?: string;
  readonly offset?: number;
  readonly length?: number;
  readonly mode?: OpenMode;
  /** Why the operation is invalid on any disk. Faults do not judge it then. */
  readonly refusal?: PortError | undefined;
}

export class Session implements Disk {
  readonly owner: Incarnation;
  readonly device: Readonly<Device>;
  readonly handles = new Set<{ readonly file: Inode }>();
  /** Of a process whose asynchronous calls pass Node's thread pool: how long the next one waits for that. */
  poolMicros: (() => Micros) | undefined;
  /** Functions that carry out the pending changes. */
  readonly #inFlight = new Set<() => void>();

  constructor(device: Readonly<Device>, owner: Incarnation) {
    this.device = device;
    this.owner = owner;
  }

  open(path: string, mode: OpenMode): Promise<DiskFile> {
    return this.perform({ operation: 'open', path, mode }, () => {
      const { tree, openFilesMax } = this.device;
      if (this.handles.size >= openFilesMax) {
        throw failure('EMFILE', `${path} would be one open file more than the ${openFilesMax} that a process may have`);
      }
      const file = tree.open(path, mode, this.#full);
      tree.opened(file);
      const handle = new Handle(this, path, file, mode !== 'read');
      this.handles.add(handle);
      return handle;
    });
  }

  rename(from: string, to: string): Promise<void> {
    return this.perform({ operation: 'rename', path: from, to }, (verdict, damaged) => {
      const phantom = verdict?.kind === 'phantom';
      this.device.tree.rename(from, to, phantom);
      if (phantom) damaged('phantom');
    });
  }

  remove(path: string): Promise<void> {
    return this.perform({ operation: 'remove', path }, () => this.device.tree.remove(path));
  }

  makeDirectory(path: string): Promise<void> {
    return this.perform({ operation: 'make-directory', path }, () => this.device.tree.makeDirectory(path, this.#full));
  }

  list(directory: string): Promise<readonly string[]> {
    return this.perform({ operation: 'list', path: directory }, () => this.device.tree.list(directory));
  }

  syncDirectory(directory: string): Promise<void> {
    // Only changes from before the call become durable.
    const upTo = this.device.tree.sequence;
    return this.perform({ operation: 'sync-directory', path: directory }, (verdict, damaged) => {
      if (verdict?.kind === 'phantom') damaged('phantom');
      else this.device.tree.syncDirectory(directory, upTo);
    });
  }

  perform<T>(request: Request, effect: Effect<T>): Promise<T> {
    return new Promise((resolve, reject) => this.submit(request, effect, resolve, reject));
  }

  /** Carries out an operation in its own event. Calls `resolve` or `reject` in that event, unless the process has died. */
  submit<T>(request: Request, effect: Effect<T>, resolve: (value: T) => void, reject: (error: unknown) => void): void {
    const { operation, length = 0, refusal } = request;
    const { host } = this.device;
    this.#announce(request);
    // Code of a dead incarnation gets no answer and affects neither faults nor random streams.
    if (!this.owner.alive) return;
    const verdict = refusal === undefined ? this.#ask(request) : undefined;
    const carryOut = (): void => void effect(verdict, () => {});
    const complete = (): void => {
      this.#inFlight.delete(carryOut);
      if (verdict?.kind === 'crash' && verdict.when === 'before') {
        this.#kill('before', request);
        return;
      }
      let value: T;
      try {
        value = this.#carryOut(request, verdict, effect);
      } catch (error) {
        reject(error);
        return;
      }
      if (verdict?.kind === 'crash') this.#kill('after', request);
      else resolve(value);
    };
    const mayBeDone = refusal === undefined && verdict?.kind !== 'fail' && !(verdict?.kind === 'crash' && verdict.when === 'before');
    if (mayBeDone && CHANGES.has(operation)) this.#inFlight.add(carryOut);
    const micros = this.device.durationOf(operation, length) + (this.poolMicros?.() ?? 0);
    if (verdict?.kind === 'hold') host.judge.hold({ release: () => void host.after(micros, this.owner, WHAT[operation], complete) });
    else host.after(verdict?.kind === 'delay' ? micros + verdict.micros : micros, this.owner, WHAT[operation], complete);
  }

  /**
   * Carries out an operation within the current event, for synchronous functions. It takes no time, so verdicts that only delay have no
   * effect. Throws `ProcessEnded` if the process is dead, also if a fault kills it now.
   */
  performNow<T>(request: Request, effect: Effect<T>): T {
    const { refusal } = request;
    this.#announce(request);
    if (!this.owner.alive) throw new ProcessEnded(this.owner);
    const verdict = refusal === undefined ? this.#ask(request) : undefined;
    if (verdict?.kind !== 'crash') return this.#carryOut(request, verdict, effect);
    if (verdict.when === 'after') this.#carryOut(request, verdict, effect);
    this.#kill(verdict.when, request);
    throw new ProcessEnded(this.owner);
  }

  #kill(when: 'before' | 'after', { operation, path }: Request): void {
    const interrupted = when === 'before' ? { operation, path, isRepeated: false } : undefined;
    const shown = `${when} ${operation} of ${path}`;
    this.device.host.kill(this.owner, `disk: killed ${shown}`, { shown, interrupted });
  }

  /** The incarnation has ended. Returns how many pending changes were still carried out. */
  end(draw: CrashDraw): number {
    const carriedOut = draw.inFlight([...this.#inFlight]);
    this.#inFlight.clear();
    for (const carryOut of carriedOut) {
      try {
        carryOut();
      } catch (error) {
        // The operation failed, and its process is dead.
        if (!(error instanceof PortError) && !(error instanceof PathError)) throw error;
      }
    }
    for (const { file } of this.handles) if (file.kind === 'file') this.device.tree.closed(file);
    this.handles.clear();
    return carriedOut.length;
  }

  /** Has the effect of an operation, or fails, as the verdict demands. Adds the outcome to the trace. */
  #carryOut<T>({ operation, path, to, mode, refusal }: Request, verdict: DiskVerdict | undefined, effect: Effect<T>): T {
    const { calls } = this.device.host;
    let outcome = 'ok';
    let value: T;
    try {
      if (refusal !== undefined) throw refusal;
      if (verdict?.kind === 'fail') throw failure(verdict.code, `${operation} of ${path} failed`);
      value = effect(verdict, (damage) => {
        outcome = damage;
      });
    } catch (error) {
      const failed = error instanceof PortError || error instanceof PathError;
      if (failed) calls?.usedFile?.(this.owner.node, operation, path, error.code, mode);
      if (failed) this.#emit(operation, path, outcome === 'ok' ? error.code : outcome, to);
      throw error;
    }
    calls?.usedFile?.(this.owner.node, operation, path, 'ok', mode);
    if (outcome !== 'ok' || TRACED.has(operation)) this.#emit(operation, path, outcome, to);
    return value;
  }

  /** Only what changes the disk is a step. A crash before a read is the same as one before the next change. */
  #announce({ operation, path, mode }: Request): void {
    const { steps, calls } = this.device.host;
    callsIo(this.owner.node, operation, path);
    if (this.owner.alive) calls?.usesFile(this.owner.node, mode === 'read' ? 'read' : operation, path);
    if (steps === undefined || mode === 'read') return;
    if (CHANGES.has(operation) || TRACED.has(operation)) steps.before(this.owner, 'disk', operation, path);
  }

  #ask({ operation, path, offset = 0, length = 0, mode }: Request): DiskVerdict | undefined {
    const { judge } = this.device.host;
    if (!isJudged(operation) || !judge.active('disk')) return undefined;
    const verdict = judge.ask({
      seam: 'disk',
      node: this.owner.node,
      operation,
      path,
      offset,
      length,
      ...(mode === undefined ? {} : { mode }),
    });
    const operations = verdict === undefined ? undefined : APPLIES_TO[verdict.kind];
    if (verdict !== undefined && operations !== undefined && !operations.includes(operation)) {
      throw new Error(`a fault answered '${verdict.kind}' to a disk ${operation}; that verdict applies only to ${operations.join(', ')}`);
    }
    return verdict;
  }

  #emit(operation: TimedOperation, path: string, outcome: string, to: string | undefined): void {
    this.device.host.emit(this.owner, { type: 'disk', operation, path, outcome }, to === undefined ? undefined : () => ({ to }));
  }

  get #full(): boolean {
    return !this.device.tree.fits(this.device.bytesMax);
  }
}

class Handle implements DiskFile {
  readonly path: string;
  readonly file: SimulatedFile;
  readonly #session: Session;
  readonly #writable: boolean;
  #closed = false;

  constructor(session: Session, path: string, file: SimulatedFile, writable: boolean) {
    this.#session = session;
    this.path = path;
    this.file = file;
    this.#writable = writable;
  }

  read(offset: number, length: number): Promise<Uint8Array> {
    const refusal = this.#refusal(false) ?? outOfRange(this.path, offset, length);
    return this.#session.perform({ operation: 'read', path: this.path, offset, length, refusal }, (verdict, damaged) =>
      readWith(this.file, offset, length, verdict, damaged),
    );
  }

  write(offset: number, bytes: Uint8Array): Promise<number> {
    const refusal = this.#refusal(true) ?? outOfRange(this.path, offset, bytes.length);
    // The caller may reuse its buffer during the write.
    const own = new Uint8Array(bytes);
    return this.#session.perform({ operation: 'write', path: this.path, offset, length: own.length, refusal }, (verdict, damaged) =>
      writeWith(this.#session.device, this, offset, own, verdict, damaged),
    );
  }

  truncate(length: number): Promise<void> {
    const refusal = this.#refusal(true) ?? outOfRange(this.path, 0, length);
    return this.#session.perform({ operation: 'truncate', path: this.path, length, refusal }, () =>
      this.#session.device.tree.alter(this.file, () => this.file.truncate(length)),
    );
  }

  sync(): Promise<void> {
    // Only data that was written before the call becomes durable.
    const upTo = this.file.sequence;
    return this.#session.perform({ operation: 'sync', path: this.path, refusal: this.#refusal(false) }, (verdict, damaged) =>
      syncWith(this.#session.device, this, upTo, verdict, damaged),
    );
  }

  size(): Promise<number> {
    return this.#session.perform({ operation: 'size', path: this.path, refusal: this.#refusal(false) }, () => this.file.length);
  }

  close(): Promise<void> {
    const refusal = this.#refusal(false);
    this.#closed = true;
    return this.#session.perform({ operation: 'close', path: this.path, refusal }, () => {
      this.#session.handles.delete(this);
      this.#session.device.tree.closed(this.file);
    });
  }

  #refusal(changes: boolean): PortError | undefined {
    if (this.#closed) return failure('EBADF', `${this.path} is closed`);
    if (changes && !this.#writable) return failure('EBADF', `${this.path} is open for reading only`);
    return undefined;
  }
}

const isJudged = (operation: TimedOperation): operation is DiskOperation =>
  operation !== 'size' && operation !== 'close' && operation !== 'stat' && operation !== 'set-attributes';

/** Ends the code of a process that a synchronous operation finds dead. */
class ProcessEnded extends Error {
  override readonly name = 'ProcessEnded';
  constructor({ node, incarnation }: Incarnation) {
    super(`incarnation ${incarnation} of ${node} has ended, so its code has no effect any more`);
  }
}

export function outOfRange(path: string, offset: number, length: number): PortError | undefined {
  const whole = Number.isSafeInteger(offset) && Number.isSafeInteger(length) && offset >= 0 && length >= 0;
  if (whole && offset + length <= FILE_LENGTH_MAX) return undefined;
  return failure('EINVAL', `${length} bytes at ${offset} of ${path}; both must be integers from 0 and end by ${FILE_LENGTH_MAX}`);
}
