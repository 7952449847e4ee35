/** Counts the files and timers that a node takes from its platform, and reports the sizes of its files. The node's own counts may be wrong. */
import type { Clock, Disk, DiskFile, Lifecycle, Micros, Platform } from '../../../src/core/ports.js';
import type { ProbeEvent } from '../../../src/kelpie/events/probe-events.js';
import type { NodeAccess, NodeService } from '../../../src/kelpie/node-service.js';

/** One for each periodic task of a node without sandboxes, and one for all its deadlines. */
export const STANDING_TIMERS = 6;
/** A file that is younger may belong to a write in the background, which closes it. */
const WRITE_MICROS: Micros = 500_000;

export class HeldResources implements NodeService {
  readonly name = 'held-resources';
  /** The node must run on this one. */
  readonly platform: Platform;
  /** With the time at which each was opened. */
  readonly #files = new Map<DiskFile, Micros>();
  readonly #sizes = new Map<string, number>();
  #timers = 0;

  readonly #standingTimers: number;

  constructor(platform: Platform, standingTimers = STANDING_TIMERS) {
    this.#standingTimers = standingTimers;
    // A copy: as a prototype, the platform would keep its run in memory until a full collection.
    this.platform = {
      ...platform,
      clock: this.#counting(platform.clock),
      disk: this.#watching(platform.disk),
      lifecycle: this.#reporting(platform.lifecycle),
    };
  }

  start({ runtime: { emitter } }: NodeAccess): void {
    emitter.gauge('open files beside its log', 'work', () => {
      const paths = this.#openPaths();
      return paths.length - Number(paths.some((path) => path.endsWith('.wal')));
    });
    emitter.gauge('timers beside the periodic ones', 'work', () => Math.max(0, this.#timers - this.#standingTimers));
  }

  /** The process ends with its handler, so nothing after that could report. */
  #reporting(lifecycle: Lifecycle): Lifecycle {
    const report = (): void => this.#emit({ type: 'probe.stopped', files: this.#openPaths(WRITE_MICROS), timers: this.#timers });
    return { onStop: (handler) => lifecycle.onStop(() => handler().then(report)) };
  }

  #openPaths(ageMicrosMin: Micros = 0): string[] {
    const now = this.platform.clock.monotonicMicros();
    return [...this.#files].filter(([, since]) => now - since >= ageMicrosMin).map(([{ path }]) => path);
  }

  #emit(event: ProbeEvent): void {
    this.platform.tracer.emit(event);
  }

  #counting(clock: Clock): Clock {
    return {
      wallMicros: () => clock.wallMicros(),
      monotonicMicros: () => clock.monotonicMicros(),
      sleep: (micros) => clock.sleep(micros),
      after: (micros, callback) => {
        let isPending = true;
        const end = (): void => {
          this.#timers -= Number(isPending);
          isPending = false;
        };
        const timer = clock.after(micros, () => {
          end();
          callback();
        });
        this.#timers += 1;
        return {
          cancel() {
            end();
            timer.cancel();
          },
        };
      },
    };
  }

  #watching(disk: Disk): Disk {
    return {
      open: async (path, mode) => this.#watched(await disk.open(path, mode)),
      rename: (from, to) => disk.rename(from, to),
      remove: async (path) => {
        await disk.remove(path);
        this.#sizes.delete(path);
        this.#emit({ type: 'probe.removed', path });
      },
      makeDirectory: (path) => disk.makeDirectory(path),
      list: (directory) => disk.list(directory),
      syncDirectory: (directory) => disk.syncDirectory(directory),
    };
  }

  #watched(file: DiskFile): DiskFile {
    const { path } = file;
    let bytes = this.#sizes.get(path) ?? 0;
    const report = (bytesBefore: number): number => {
      this.#sizes.set(path, bytes);
      this.#emit({ type: 'probe.file', path, bytes, bytesBefore });
      return bytes;
    };
    this.#files.set(file, this.platform.clock.monotonicMicros());
    return {
      path,
      read: (offset, length) => file.read(offset, length),
      async write(offset, content) {
        const written = await file.write(offset, content);
        bytes = Math.max(bytes, offset + written);
        return written;
      },
      truncate: (length) => file.truncate(length).then(() => void (bytes = length)),
      sync: () => file.sync().then(() => void report(this.#sizes.get(path) ?? 0)),
      size: () => file.size().then((size) => report((bytes = size))),
      close: () => {
        this.#files.delete(file);
        return file.close();
      },
    };
  }
}
