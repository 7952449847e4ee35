/**
 * `navigator.locks` and `worker_threads.locks`. Node keeps one table of locks for its real process, which all simulated machines would
 * share. Here each simulated process has its own, and only its threads share it.
 */
import { Attached } from '../../core/attached.js';
import type { RunningProcess } from '../../core/environment.js';
import { typeError, wrongType } from '../fs/errors.js';

type Mode = 'exclusive' | 'shared';

interface LockInfo {
  readonly name: string;
  readonly mode: Mode;
  readonly clientId: string;
}

interface LockOptions {
  readonly mode?: unknown;
  readonly ifAvailable?: unknown;
  readonly steal?: unknown;
  readonly signal?: AbortSignal;
}

interface LockRequest extends LockInfo {
  readonly thread: RunningProcess;
  /** Both run in the thread of the request. */
  granted(): void;
  stolen(): void;
}

class LockTable {
  held: LockRequest[] = [];
  pending: LockRequest[] = [];

  /** Whether the request could be granted now, without overtaking one of those before it. */
  isAvailable({ name, mode }: LockInfo, before: readonly LockRequest[] = this.pending): boolean {
    return [...this.held, ...before].every((other) => other.name !== name || (mode === 'shared' && other.mode === 'shared'));
  }

  add(request: LockRequest): void {
    this.pending.push(request);
    this.#grant(request.thread);
  }

  steal(request: LockRequest): void {
    const robbed = this.held.filter(({ name }) => name === request.name);
    this.held = [...this.held.filter((holder) => !robbed.includes(holder)), request];
    for (const holder of robbed) inThread(holder.thread, request.thread, () => holder.stolen());
    request.granted();
  }

  /** @param current the thread that is running, if any */
  remove(isOver: (request: LockRequest) => boolean, current?: RunningProcess): void {
    this.held = this.held.filter((request) => !isOver(request));
    this.pending = this.pending.filter((request) => !isOver(request));
    this.#grant(current);
  }

  #grant(current: RunningProcess | undefined): void {
    const next = this.pending.find((request, at) => this.isAvailable(request, this.pending.slice(0, at)));
    if (next === undefined) return;
    this.pending = this.pending.filter((request) => request !== next);
    this.held.push(next);
    inThread(next.thread, current, () => next.granted());
    this.#grant(current);
  }
}

function inThread(thread: RunningProcess, current: RunningProcess | undefined, action: () => void): void {
  if (thread === current) action();
  else if (thread.isAlive()) thread.ambient.after(0, action, 'pipe');
}

const notSupported = (message: string): DOMException => new DOMException(message, 'NotSupportedError');

/** Throws for the combinations that the Web Locks API forbids. */
function modeOf(name: string, { mode = 'exclusive', ifAvailable, steal, signal }: LockOptions): Mode {
  if (mode !== 'exclusive' && mode !== 'shared') throw typeError('ERR_INVALID_ARG_VALUE', "The mode of a lock is 'exclusive' or 'shared'");
  if (signal !== undefined && !(signal instanceof AbortSignal)) throw wrongType('options.signal', 'an instance of AbortSignal', signal);
  signal?.throwIfAborted();
  if (name.startsWith('-')) throw notSupported('The name of a lock cannot start with a hyphen');
  if (steal && (ifAvailable || mode === 'shared')) throw notSupported("A lock that is stolen cannot have 'ifAvailable' or be shared");
  if (signal !== undefined && (steal || ifAvailable)) throw notSupported("A lock with a signal cannot have 'steal' or 'ifAvailable'");
  return mode;
}

const infoOf = ({ name, mode, clientId }: LockInfo): LockInfo => ({ name, mode, clientId });

class LockManager {
  readonly #table: LockTable;
  readonly #thread: RunningProcess;
  readonly #clientId: string;

  constructor(table: LockTable, thread: RunningProcess, threadId: number) {
    this.#table = table;
    this.#thread = thread;
    this.#clientId = `node-${thread.pid}-${threadId}`;
    thread.onEnded(() => table.remove((request) => request.thread === thread));
  }

  async request(givenName: unknown, ...rest: readonly unknown[]): Promise<unknown> {
    const callback = rest[1] ?? rest[0];
    if (typeof callback !== 'function') throw wrongType('callback', 'of type function', callback);
    const options = (rest[1] === undefined ? undefined : (rest[0] as LockOptions | undefined)) ?? {};
    const name = String(givenName);
    const info = { name, mode: modeOf(name, options), clientId: this.#clientId };
    if (options.ifAvailable && !this.#table.isAvailable(info)) return (callback as (lock: null) => unknown)(null);
    return this.#hold(info, options, () => (callback as (lock: object) => unknown)({ name, mode: info.mode }));
  }

  async query(): Promise<{ readonly held: readonly LockInfo[]; readonly pending: readonly LockInfo[] }> {
    const ofThread = (requests: readonly LockRequest[]): LockInfo[] => requests.filter(({ thread }) => thread === this.#thread).map(infoOf);
    return { held: ofThread(this.#table.held), pending: ofThread(this.#table.pending) };
  }

  /** Waits for the lock, and holds it until the work has settled. */
  #hold(info: LockInfo, { steal, signal }: LockOptions, work: () => unknown): Promise<unknown> {
    return new Promise((resolve, reject) => {
      const release = (): void => this.#table.remove((other) => other === request, this.#thread);
      const abort = (): void => {
        reject(signal?.reason);
        release();
      };
      const run = async (): Promise<unknown> => {
        // As in Node, a signal that aborts in the step of the request still prevents the work.
        if (signal !== undefined) await Promise.resolve();
        signal?.removeEventListener('abort', abort);
        return signal?.aborted === true ? undefined : work();
      };
      const request: LockRequest = {
        ...info,
        thread: this.#thread,
        granted: () => void run().finally(release).then(resolve, reject),
        stolen: () => reject(new DOMException('The lock was stolen', 'AbortError')),
      };
      signal?.addEventListener('abort', abort, { once: true });
      if (steal) this.#table.steal(request);
      else this.#table.add(request);
    });
  }
}

const tables = new Attached<RunningProcess, LockTable>();
const managers = new Attached<RunningProcess, LockManager>();

/** The first call for a worker thread must name its id. */
export function locksOf(thread: RunningProcess, threadId = 0): object {
  const process = thread.find(thread.pid) ?? thread;
  const table = tables.get(process) ?? new LockTable();
  tables.set(process, table);
  const manager = managers.get(thread) ?? new LockManager(table, thread, threadId);
  managers.set(thread, manager);
  return manager;
}
