/**
 * Snapshots of the kind `suspend`: the files of ended sandboxes on the disk of their node, so that the next command need not read them from the
 * database. The database has them too, so a disk that fails or lies only costs time. A file has its header as one line of JSON, then the bytes.
 * It stays until the actor's next command or the end of its activation, and after a restart for up to `leaseMicros` + `idleMicros`.
 */
import { sha256 as hash } from '@noble/hashes/sha2.js';
import { concatBytes } from '@noble/hashes/utils.js';
import { type Bytes, type DiskFile, type OpenMode, PortError, readFully, type SandboxHost, writeFully } from '../../core/ports.js';
import { makeDurableDirectory, removeIfThere } from '../wal/durable-directory.js';
import { KelpieError } from '../values/errors.js';
import { fromUtf8, utf8 } from '../values/json.js';
import type { Runtime } from '../runtime.js';
import type { SandboxOptions } from './sandbox-options.js';
import { acceptHeader, checkBytes, damaged, type Snapshot } from './snapshot.js';
import { within } from './within.js';

const DIRECTORY = 'suspended';
/** Owner, digest of the files, incarnation of the node, and a number. */
const NAME = /^([0-9a-f]{32})\.([0-9a-f]{64})\.\d+\.\d+$/;
const NEWLINE = 0x0a;
/** After this time the database is the faster way. */
const READ_MICROS_MAX = 500_000;

/** The name of an actor may be too long for that of a file. */
const ownerOf = (actor: string): string => hash(utf8(actor)).toHex().slice(0, 32);

interface SnapshotFile {
  /** Unknown for a file of an earlier process. */
  readonly actor?: string;
  readonly path: string;
  readonly length: number;
  readonly sha256: string;
  /** Resolves with whether the disk has taken it. */
  readonly written: Promise<boolean>;
}

export class SuspendedSandboxes {
  readonly #runtime: Runtime;
  readonly #bytesMax: number;
  readonly #byOwner = new Map<string, SnapshotFile>();
  /** Includes files that are being written or removed, so that a stalled disk holds a bounded amount of memory. */
  #bytes = 0;
  #files = 0;
  /** The disk may have files of no actor: of an earlier process, or after a removal has failed. */
  #mayHaveOrphans = true;
  #hasListed = false;

  constructor(runtime: Runtime, { suspendedBytesMax }: SandboxOptions) {
    this.#runtime = runtime;
    this.#bytesMax = suspendedBytesMax;
  }

  /** Those whose files this process has written and still keeps. */
  get actors(): readonly string[] {
    return [...this.#byOwner.values()].flatMap(({ actor }) => actor ?? []);
  }

  /** Those of files that are being removed. */
  get leavingBytes(): number {
    return [...this.#byOwner.values()].reduce((rest, { length }) => rest - length, this.#bytes);
  }

  /** Writes the snapshot in the background, if there is room for it. */
  keep(actor: string, { header, bytes }: Snapshot): void {
    const owner = ownerOf(actor);
    this.#forget(owner, this.#byOwner.get(owner));
    const { node, incarnation, emitter } = this.#runtime;
    const content = concatBytes(utf8(`${JSON.stringify({ ...header, kind: 'suspend', node })}\n`), bytes);
    if (this.#bytes + content.length > this.#bytesMax) return emitter.emit({ type: 'sandbox.discard', actor, bytes: content.length });
    this.#bytes += content.length;
    this.#files += 1;
    const path = `${DIRECTORY}/${owner}.${header.sha256}.${incarnation}.${this.#files}`;
    const written = succeeds(this.#write(actor, path, content));
    this.#byOwner.set(owner, { actor, path, length: content.length, sha256: header.sha256, written });
  }

  /** Returns the files of the actor with this digest, and removes them from the disk. Undefined if the disk does not have them whole. */
  async take(actor: string, sha256: string, host: SandboxHost): Promise<Bytes | undefined> {
    const { emitter, platform } = this.#runtime;
    const owner = ownerOf(actor);
    const file = this.#byOwner.get(owner);
    try {
      // Another digest belongs to a command that did not commit, or the actor has run on another node since.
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
      this.#forget(owner, file);
    }
  }

  /** Removes the snapshot of the actor in the background. */
  drop(actor: string): void {
    const owner = ownerOf(actor);
    this.#forget(owner, this.#byOwner.get(owner));
  }

  /** Takes over the files of an earlier process, and removes those of no actor. After a failure the next sweep tries again. */
  async sweep(): Promise<void> {
    if (!this.#mayHaveOrphans) return;
    this.#mayHaveOrphans = false;
    if (!(await succeeds(this.#removeOrphans()))) this.#mayHaveOrphans = true;
  }

  async #removeOrphans(): Promise<void> {
    const { disk } = this.#runtime.platform;
    await makeDurableDirectory(disk, DIRECTORY);
    const names = await disk.list(DIRECTORY);
    const isFirst = !this.#hasListed;
    this.#hasListed = true;
    const held = new Set([...this.#byOwner.values()].map(({ path }) => path));
    for (const name of names) {
      const path = `${DIRECTORY}/${name}`;
      if (!held.has(path) && !(isFirst && (await this.#inherit(name)))) await removeIfThere(disk, path);
    }
  }

  /** Keeps a file of an earlier process for as long as its actor could have stayed here without a call. Returns false if it is of no use. */
  async #inherit(name: string): Promise<boolean> {
    const { platform, config } = this.#runtime;
    const [, owner, sha256] = NAME.exec(name) ?? [];
    if (owner === undefined || sha256 === undefined) return false;
    const path = `${DIRECTORY}/${name}`;
    const length = await this.#withFile(path, 'read', (open) => open.size());
    if (this.#byOwner.has(owner) || this.#bytes + length > this.#bytesMax) return false;
    const file: SnapshotFile = { path, length, sha256, written: Promise.resolve(true) };
    this.#bytes += length;
    this.#byOwner.set(owner, file);
    this.#runtime.deadlines.at(platform.clock.monotonicMicros() + config.leaseMicros + config.idleMicros, () => this.#forget(owner, file));
    return true;
  }

  #forget(owner: string, file: SnapshotFile | undefined): void {
    if (file === undefined || this.#byOwner.get(owner) !== file) return;
    this.#byOwner.delete(owner);
    void this.#remove(file);
  }

  async #remove({ path, length, written }: SnapshotFile): Promise<void> {
    await written;
    if (!(await succeeds(removeIfThere(this.#runtime.platform.disk, path)))) this.#mayHaveOrphans = true;
    this.#bytes -= length;
  }

  async #write(actor: string, path: string, content: Bytes): Promise<void> {
    const { platform, emitter } = this.#runtime;
    await platform.disk.makeDirectory(DIRECTORY);
    await this.#withFile(path, 'create', async (file) => {
      await writeFully(file, 0, content);
      await file.sync();
    });
    await platform.disk.syncDirectory(DIRECTORY);
    emitter.emit({ type: 'sandbox.suspend', actor, bytes: content.length });
  }

  async #read({ path, length, written }: SnapshotFile): Promise<Bytes> {
    if (!(await written)) throw new PortError('EIO', `${path} could not be written`);
    return this.#withFile(path, 'read', (file) => readFully(file, 0, length));
  }

  async #withFile<T>(path: string, mode: OpenMode, work: (file: DiskFile) => Promise<T>): Promise<T> {
    const file = await this.#runtime.platform.disk.open(path, mode);
    try {
      return await work(file);
    } finally {
      await file.close();
    }
  }

  #decode(actor: string, content: Bytes, sha256: string, host: SandboxHost): Bytes {
    const { node } = this.#runtime;
    const end = content.indexOf(NEWLINE);
    if (end < 0) throw damaged(actor, 'it is cut off in its header');
    const header = acceptHeader(actor, parseHeader(actor, content.subarray(0, end)), { host, node, code: 'invalid-argument' });
    const bytes = content.subarray(end + 1);
    // The committed digest decides: a disk may return a whole snapshot of another actor, with its header.
    checkBytes(actor, { header: { ...header, sha256 }, bytes });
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
