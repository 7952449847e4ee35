/** `fs.watch`, with the events of inotify, and `fs.watchFile`. They see the changes of all processes of the machine. */
import { AsyncResource } from 'node:async_hooks';
import { EventEmitter, on } from 'node:events';
import type { Stats } from 'node:fs';
import { posix } from 'node:path';
import type { Session } from '../../sim/disk/session.js';
import { type Change, watchAt } from '../../sim/disk/changes.js';
import { boolean, callbackOf, encoded, integer, objectOf, type Options, optionsOf, pathOf } from './arguments.js';
import type { Context } from './contents.js';
import { AbortError, isSystemCode, systemError, wrongValue } from './errors.js';
import { codeOf } from './names.js';
import { statsOf } from './stats.js';

/** Node's default for `watchFile`. */
const POLL_MILLIS = 5_007;
const TIMES = { accessed: 0, modified: 0, changed: 0, created: 0 } as const;

type StatListener = (current: Stats, previous: Stats) => void;

export interface WatchContext extends Pick<Context, 'absolute'> {
  readonly disk: Session;
  readonly hold: (resource: string) => () => void;
  /** Undefined if there is no such file. */
  stat(path: string, options: Options): Stats | undefined;
}

class FSWatcher extends EventEmitter {
  readonly #hold: () => () => void;
  #stop: (() => void) | undefined;
  #release: (() => void) | undefined;

  constructor({ disk, absolute, hold }: WatchContext, path: string, { recursive = false, persistent = true, encoding }: Options) {
    super();
    this.#hold = () => hold('FSEventWrap');
    const report = AsyncResource.bind((kind: Change['kind'], name: string) => this.emit('change', kind, encoded(name, encoding)));
    const isPersistent = boolean(persistent, 'options.persistent');
    try {
      this.#stop = watchAt(disk, absolute(path), boolean(recursive ?? false, 'options.recursive'), report);
    } catch (error) {
      const code = codeOf(error);
      throw isSystemCode(code) ? Object.assign(systemError(code, 'watch', path), { filename: path }) : error;
    }
    if (isPersistent) this.ref();
  }

  close(): void {
    if (this.#stop === undefined) return;
    this.#stop();
    this.#stop = undefined;
    this.unref();
    process.nextTick(() => this.emit('close'));
  }

  ref(): this {
    if (this.#stop !== undefined) this.#release ??= this.#hold();
    return this;
  }

  unref(): this {
    this.#release?.();
    this.#release = undefined;
    return this;
  }
}

const differ = (one: Stats, other: Stats): boolean =>
  (['ino', 'size', 'mode', 'uid', 'gid', 'mtimeMs', 'ctimeMs'] as const).some((key) => one[key] !== other[key]);

class StatWatcher extends EventEmitter {
  readonly #timer: NodeJS.Timeout;
  #isStopped = false;

  constructor({ stat }: WatchContext, path: string, { interval = POLL_MILLIS, persistent = true, bigint }: Options) {
    super();
    const status = { ...TIMES, kind: 'file', number: 0, permissions: 0, user: 0, group: 0, length: 0, bytesUsed: 0, names: 0 } as const;
    const zero = bigint === true ? 0n : 0;
    const absent = Object.assign(statsOf(status, bigint === true), { dev: zero, mode: zero, blksize: zero });
    const found = stat(path, { bigint });
    let previous = found ?? absent;
    let isAbsent = found === undefined;
    const look = (): void => {
      const [current, before, wasAbsent] = [stat(path, { bigint }), previous, isAbsent];
      isAbsent = current === undefined;
      previous = current ?? previous;
      if (isAbsent !== wasAbsent || (current !== undefined && differ(current, before))) this.emit('change', current ?? absent, before);
    };
    this.#timer = setInterval(look, Math.max(1, integer(interval, 'interval', 0)));
    if (isAbsent) setImmediate(() => this.emit('change', absent, absent));
    if (persistent !== true) this.unref();
  }

  stop(): void {
    if (this.#isStopped) return;
    this.#isStopped = true;
    clearInterval(this.#timer);
    process.nextTick(() => this.emit('stop'));
  }

  ref(): this {
    this.#timer.ref();
    return this;
  }

  unref(): this {
    this.#timer.unref();
    return this;
  }
}

type Func = (...args: never[]) => unknown;

export function watchFunctions(context: WatchContext): Readonly<Record<'watch' | 'watchFile' | 'unwatchFile' | 'changes', Func>> {
  const polled = new Map<string, StatWatcher>();
  const keyOf = (path: unknown): string => posix.normalize(context.absolute(pathOf(path)));

  function watch(path: unknown, given?: unknown, last?: unknown): FSWatcher {
    const options = optionsOf(given);
    const listener = typeof given === 'function' ? given : last;
    const watcher = new FSWatcher(context, pathOf(path, 'filename'), options);
    if (listener !== undefined) watcher.on('change', listener as () => void);
    const signal = options.signal as AbortSignal | undefined; // optionsOf has checked it
    if (signal?.aborted === true) process.nextTick(() => watcher.close());
    signal?.addEventListener('abort', () => watcher.close(), { once: true });
    return watcher;
  }

  function watchFile(path: unknown, given: unknown, last?: unknown): StatWatcher {
    const key = keyOf(path);
    const hasOptions = typeof given === 'object' && given !== null;
    const listener = callbackOf(hasOptions ? last : given, 'listener');
    const watcher = polled.get(key) ?? new StatWatcher(context, key, hasOptions ? objectOf(given) : {});
    polled.set(key, watcher);
    return watcher.on('change', listener);
  }

  function unwatchFile(path: unknown, listener?: StatListener): void {
    const watcher = polled.get(keyOf(path));
    if (typeof listener === 'function') watcher?.off('change', listener);
    else watcher?.removeAllListeners('change');
    if (watcher === undefined || watcher.listenerCount('change') > 0) return;
    watcher.stop();
    polled.delete(keyOf(path));
  }

  /** `fs.promises.watch`. */
  async function* changes(path: unknown, given?: unknown): AsyncGenerator<object, void> {
    const options = optionsOf(objectOf(given));
    const signal = options.signal as AbortSignal | undefined; // optionsOf has checked it
    if (signal?.aborted === true) throw new AbortError(signal);
    const { maxQueue = 1, overflow = 'ignore' } = options;
    integer(maxQueue, 'options.maxQueue');
    if (overflow !== 'ignore' && overflow !== 'error') throw wrongValue('options.overflow', overflow, "must be one of: 'ignore', 'error'");
    const watcher = new FSWatcher(context, pathOf(path, 'filename'), options);
    try {
      for await (const [eventType, filename] of on(watcher, 'change', { signal }) as AsyncIterable<unknown[]>)
        yield { eventType, filename };
    } finally {
      watcher.close();
    }
  }

  return { watch, watchFile, unwatchFile, changes };
}
