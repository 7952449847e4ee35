/**
 * Snapshots of the kind `suspend`: the files of ended sandboxes on the disk of their node, so that the next command need not read them from the
 * database. The database has them too, so a disk that fails or lies only costs time. A file has its header as one line of JSON, then the bytes.
 */
import { concatBytes } from '@noble/hashes/utils.js';
import { type Bytes, PortError, readFully, type SandboxHost, writeFully } from '../../ports.js';
import { removeIfThere } from '../durable-directory.js';
import { KelpieError } from '../errors.js';
import { fromUtf8, utf8 } from '../json.js';
import type { Runtime } from '../runtime.js';
import type { SandboxOptions } from './sandbox-options.js';
import type { SandboxParts } from './sandbox-parts.js';
import { acceptHeader, checkBytes, damaged, type Snapshot } from './snapshot.js';
import { within } from './within.js';

const DIRECTORY = 'suspended';
const NEWLINE = 0x0a;
/** After this time the database is the faster way. */
const READ_MICROS_MAX = 500_000;

interface SnapshotFile {
  readonly path: string;
  readonly length: number;
  readonly sha256: string;
  /** Resolves with whether the disk has taken it. */
  readonly written: Promise<boolean>;
}

export class SuspendedSandboxes {
  readonly #runtime: Runtime<SandboxParts>;
  readonly #bytesMax: number;
  readonly #byActor = new Map<string, SnapshotFile>();
  /** Includes files that are being written or removed, so that a stalled disk holds a bounded amount of memory. */
  #bytes = 0;
  #files = 0;
  /** The disk may have files of no actor: of an earlier process, or after a removal has failed. */
  #mayHaveOrphans = true;

  constructor(runtime: Runtime<SandboxParts>, { suspendedBytesMax }: SandboxOptions) {
    this.#runtime = runtime;
    this.#bytesMax = suspendedBytesMax;
  }

  /** Writes the snapshot in the background, if there is room for it. */
  keep(actor: string, { header, bytes }: Snapshot): void {
    this.drop(actor);
    const { node, incarnation } = this.#runtime;
    const content = concatBytes(utf8(`${JSON.stringify({ ...header, kind: 'suspend', node })}\n`), bytes);
    if (this.#bytes + content.length > this.#bytesMax) return;
    this.#bytes += content.length;
    this.#files += 1;
    const path = `${DIRECTORY}/${incarnation}.${this.#files}`;
    this.#byActor.set(actor, { path, length: content.length, sha256: header.sha256, written: succeeds(this.#write(actor, path, content)) });
  }

  /** Returns the files of the actor with this digest, and removes them from the disk. Undefined if the disk does not have them whole. */
  async take(actor: string, sha256: string, host: SandboxHost): Promise<Bytes | undefined> {
    const { emitter, platform } = this.#runtime;
    const file = this.#byActor.get(actor);
    try {
      // Another digest belongs to a command that did not commit.
      if (file?.sha256 !== sha256) return undefined;
      const late = (): Error => new KelpieError('timeout', `${file.path} was not read within ${READ_MICROS_MAX} us`);
      const bytes = this.#decode(actor, await within(platform.clock, READ_MICROS_MAX, this.#read(file), late), sha256, host);
      emitter.emit({ type: 'sandbox.restore', actor });
      return bytes;
    } catch (error) {
      if (!(error instanceof PortError || error instanceof KelpieError)) throw error;
      emitter.emit({ type: 'sandbox.refuse', actor, code: error.code, reason: error.message });
      return undefined;
    } finally {
      if (this.#byActor.get(actor) === file) this.drop(actor);
    }
  }

  /** Removes the snapshot of the actor in the background. */
  drop(actor: string): void {
    const file = this.#byActor.get(actor);
    this.#byActor.delete(actor);
    if (file !== undefined) void this.#remove(file);
  }

  /** Removes the files of no actor. After a failure the next sweep tries again. */
  async sweep(): Promise<void> {
    if (!this.#mayHaveOrphans) return;
    this.#mayHaveOrphans = false;
    if (!(await succeeds(this.#removeOrphans()))) this.#mayHaveOrphans = true;
  }

  async #removeOrphans(): Promise<void> {
    const { disk } = this.#runtime.platform;
    await disk.makeDirectory(DIRECTORY);
    const found = (await disk.list(DIRECTORY)).map((name) => `${DIRECTORY}/${name}`);
    const held = new Set([...this.#byActor.values()].map(({ path }) => path));
    for (const path of found) if (!held.has(path)) await removeIfThere(disk, path);
  }

  async #remove({ path, length, written }: SnapshotFile): Promise<void> {
    await written;
    if (!(await succeeds(removeIfThere(this.#runtime.platform.disk, path)))) this.#mayHaveOrphans = true;
    this.#bytes -= length;
  }

  async #write(actor: string, path: string, content: Bytes): Promise<void> {
    const { platform, emitter } = this.#runtime;
    await platform.disk.makeDirectory(DIRECTORY);
    const file = await platform.disk.open(path, 'create');
    try {
      await writeFully(file, 0, content);
      // The file need not survive a crash, but some disks report a failed write only here.
      await file.sync();
    } finally {
      await file.close();
    }
    emitter.emit({ type: 'sandbox.suspend', actor, bytes: content.length });
  }

  async #read({ path, length, written }: SnapshotFile): Promise<Bytes> {
    if (!(await written)) throw new PortError('EIO', `${path} could not be written`);
    const file = await this.#runtime.platform.disk.open(path, 'read');
    try {
      return await readFully(file, 0, length);
    } finally {
      await file.close();
    }
  }

  #decode(actor: string, content: Bytes, sha256: string, host: SandboxHost): Bytes {
    const { node, parts } = this.#runtime;
    const end = content.indexOf(NEWLINE);
    if (end < 0) throw damaged(actor, 'it is cut off in its header');
    const header = acceptHeader(actor, parseHeader(actor, content.subarray(0, end)), { host, node, code: 'invalid-argument' });
    const bytes = content.subarray(end + 1);
    // The committed digest decides: a disk may return a whole snapshot of another actor, with its header.
    checkBytes(actor, { header: { ...header, sha256 }, bytes }, parts);
    return bytes;
  }
}

function parseHeader(actor: string, line: Bytes): unknown {
  try {
    return JSON.parse(fromUtf8(line));
  } catch {
    throw damaged(actor, 'its header is not JSON');
  }
}

/** False after an error of the disk. */
async function succeeds(work: Promise<void>): Promise<boolean> {
  try {
    await work;
    return true;
  } catch (error) {
    if (!(error instanceof PortError)) throw error;
    return false;
  }
}
