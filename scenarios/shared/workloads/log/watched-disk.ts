/** A disk that counts its failures and its open files, so that a workload knows which errors have a cause. */
import { type Disk, type DiskFile, type OpenMode, PortError } from '../../../../src/core/ports.js';

export class WatchedDisk implements Disk {
  failures = 0;
  pendingCalls = 0;
  readonly openFiles = new Set<DiskFile>();
  readonly #disk: Disk;

  constructor(disk: Disk) {
    this.#disk = disk;
  }

  readonly rename: Disk['rename'] = (from, to) => this.#watch(this.#disk.rename(from, to));
  readonly remove: Disk['remove'] = (path) => this.#watch(this.#disk.remove(path));
  readonly makeDirectory: Disk['makeDirectory'] = (path) => this.#watch(this.#disk.makeDirectory(path));
  readonly list: Disk['list'] = (directory) => this.#watch(this.#disk.list(directory));
  readonly syncDirectory: Disk['syncDirectory'] = (directory) => this.#watch(this.#disk.syncDirectory(directory));

  async open(path: string, mode: OpenMode): Promise<DiskFile> {
    const file = await this.#watch(this.#disk.open(path, mode));
    this.openFiles.add(file);
    return {
      path,
      read: (offset, length) => this.#watch(file.read(offset, length)),
      write: (offset, bytes) => this.#watch(file.write(offset, bytes)),
      truncate: (length) => this.#watch(file.truncate(length)),
      sync: () => this.#watch(file.sync()),
      size: () => this.#watch(file.size()),
      close: () => this.#watch(file.close()).finally(() => this.openFiles.delete(file)),
    };
  }

  async #watch<T>(call: Promise<T>): Promise<T> {
    this.pendingCalls++;
    try {
      return await call;
    } catch (error) {
      // These are mistakes of the caller.
      if (error instanceof PortError && !['ENOENT', 'EBADF', 'EINVAL'].includes(error.code)) this.failures++;
      throw error;
    } finally {
      this.pendingCalls--;
    }
  }
}
