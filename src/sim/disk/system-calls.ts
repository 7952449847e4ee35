/**
 * The system calls of one process on its disk, for programs that were written for an operating system. Each function describes a call.
 * `Session.submit` carries it out in simulated time, and `Session.performNow` at once, with the same faults and the same page cache.
 *
 * Errors: `PortError` with a DiskErrorCode, or `PathError`.
 */
import type { Micros, Random } from '../../core/ports.js';
import { WALL_EPOCH_MICROS } from '../hosts/clock.js';
import { type Attributes, USER } from './attributes.js';
import { readWith, syncWith, writeWith } from './effects.js';
import { SimulatedFile } from './file.js';
import { existing, type Follow, isPlain, lookUp, PathError, type Place } from './paths.js';
import { type Effect, outOfRange, type Request, type Session } from './session.js';
import { type Change, Directory, failure, type Inode } from './tree.js';

/** One system call. */
export interface Call<T> {
  readonly request: Request;
  readonly effect: Effect<T>;
}

export interface OpenFlags {
  readonly read: boolean;
  readonly write: boolean;
  readonly append: boolean;
  readonly create: boolean;
  readonly exclusive: boolean;
  readonly truncate: boolean;
  readonly directory: boolean;
  readonly noFollow: boolean;
  /** Each write is durable when it returns. */
  readonly synchronous: boolean;
}

export type FileKind = 'file' | 'directory' | 'link';

export interface Status extends Omit<Attributes, 'target'> {
  readonly kind: FileKind;
  readonly length: number;
  /** Space taken on the disk. */
  readonly bytesUsed: number;
  /** Number of names. */
  readonly names: number;
}

export interface Entry {
  readonly name: string;
  readonly kind: FileKind;
}

/** New values of attributes. Absent ones do not change. */
export type AttributeChange = Partial<Pick<Attributes, 'permissions' | 'user' | 'group' | 'accessed' | 'modified'>>;

/** An open file, its position, and how it may be used. */
interface Opened {
  readonly path: string;
  readonly file: Inode;
  readonly place: Place;
  readonly flags: OpenFlags;
  position: number;
}

/** The lower numbers belong to the standard streams. */
const FIRST_DESCRIPTOR = 3;
const DIRECTORY_BYTES = 4096;
const utf8 = new TextEncoder();
const LETTERS = 'abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789';
const TEMPORARY_LETTERS = 6;

export class SystemCalls {
  readonly #session: Session;
  readonly #wallMicros: () => Micros;
  readonly #opened = new Map<number, Opened>();
  #random: Random | undefined;

  constructor(session: Session, wallMicros: () => Micros) {
    this.#session = session;
    const step = session.device.timeStepMicros;
    const stepped = (): Micros => Math.floor(wallMicros() / step) * step;
    this.#wallMicros = step === 1 ? wallMicros : stepped;
  }

  /** Creates a directory, or a file with this content, unless it exists. It is durable, as if it had been there before the program ran. */
  install(path: string, content?: Uint8Array): void {
    this.#session.device.tree.install(named(path), content);
  }

  /** Ends with the number of the open file, the lowest that is free. */
  open(path: string, flags: OpenFlags, permissions: number): Call<number> {
    const mode = flags.create && flags.exclusive ? 'create' : flags.create || flags.write ? 'write' : 'read';
    return {
      request: { operation: 'open', path: named(path), mode },
      effect: () => {
        const { tree, openFilesMax } = this.#session.device;
        const { handles } = this.#session;
        if (handles.size >= openFilesMax) throw failure('EMFILE', `${path} would be one open file more than ${openFilesMax}`);
        const place = lookUp(tree.root, path, followOf(flags));
        const file = this.#openAt(place, flags, permissions);
        if (file.kind === 'file') {
          tree.opened(file);
          file.isAppendOnly = file.isAppendOnly !== false && flags.append && !flags.read;
        }
        const opened: Opened = { path: named(path), file, place, flags, position: 0 };
        handles.add(opened);
        let descriptor = FIRST_DESCRIPTOR;
        while (this.#opened.has(descriptor)) descriptor++;
        this.#opened.set(descriptor, opened);
        return descriptor;
      },
    };
  }

  close(descriptor: number): Call<void> {
    return {
      request: { operation: 'close', path: this.#pathOf(descriptor) },
      effect: () => {
        const opened = this.#at(descriptor);
        this.#opened.delete(descriptor);
        this.#session.handles.delete(opened);
        if (opened.file.kind === 'file') this.#session.device.tree.closed(opened.file);
      },
    };
  }

  /** Reads from `offset`, or from the position of the open file, which then advances. */
  read(descriptor: number, length: number, offset: number | undefined): Call<Uint8Array> {
    const from = offset ?? this.#opened.get(descriptor)?.position ?? 0;
    const path = this.#pathOf(descriptor);
    return {
      request: { operation: 'read', path, offset: from, length, refusal: outOfRange(path, Math.min(from, 0), length) },
      effect: (verdict, damaged) => {
        const opened = this.#at(descriptor);
        const { file, flags } = opened;
        if (!flags.read) throw failure('EBADF', `${path} is open for writing only`);
        if (file.kind === 'directory') throw failure('EISDIR', `${path} is a directory`);
        const bytes = readWith(file, offset ?? opened.position, length, verdict, damaged);
        if (offset === undefined) opened.position += bytes.length;
        const attributes = this.#attributesOf(file);
        if (attributes.accessed <= attributes.modified) attributes.accessed = this.#wallMicros();
        return bytes;
      },
    };
  }

  /** Writes at `offset`, or at the position of the open file, which then advances. Ends with the number of bytes written. */
  write(descriptor: number, bytes: Uint8Array, offset: number | undefined): Call<number> {
    // The caller may reuse its buffer during the write.
    const own = new Uint8Array(bytes);
    const opened = this.#opened.get(descriptor);
    const path = this.#pathOf(descriptor);
    const end = opened?.flags.append === true && opened.file.kind === 'file' ? opened.file.length : undefined;
    const from = end ?? offset ?? opened?.position ?? 0;
    return {
      request: { operation: 'write', path, offset: from, length: own.length, refusal: outOfRange(path, from, own.length) },
      effect: (verdict, damaged) => {
        const target = this.#at(descriptor);
        const { file, flags } = target;
        if (!flags.write || file.kind === 'directory') throw failure('EBADF', `${path} is open for reading only`);
        const at = flags.append ? file.length : (offset ?? target.position);
        const written = writeWith(this.#session.device, { path, file }, at, own, verdict, damaged);
        if (flags.synchronous) syncWith(this.#session.device, { path, file }, file.sequence, undefined, damaged);
        if (offset === undefined) target.position = at + written;
        if (written > 0) this.#changed('change', file, target.place);
        return written;
      },
    };
  }

  truncate(descriptor: number, length: number): Call<void> {
    const path = this.#pathOf(descriptor);
    return {
      request: { operation: 'truncate', path, length, refusal: outOfRange(path, 0, length) },
      effect: () => {
        const { file, flags, place } = this.#at(descriptor);
        if (!flags.write || file.kind === 'directory') throw failure('EINVAL', `${path} is open for reading only`);
        this.#session.device.tree.alter(file, () => file.truncate(length));
        this.#changed('change', file, place);
      },
    };
  }

  /** Makes the data of a file durable, or the names in a directory. Only changes from before the call count. */
  sync(descriptor: number): Call<void> {
    const { device } = this.#session;
    const opened = this.#opened.get(descriptor);
    const path = this.#pathOf(descriptor);
    const upTo = opened?.file.kind === 'file' ? opened.file.sequence : device.tree.sequence;
    return {
      request: { operation: opened?.file.kind === 'directory' ? 'sync-directory' : 'sync', path },
      effect: (verdict, damaged) => {
        const { file } = this.#at(descriptor);
        if (file.kind === 'file') syncWith(device, { path, file }, upTo, verdict, damaged);
        else if (verdict?.kind === 'phantom') damaged('phantom');
        else device.tree.syncNames(file, upTo);
      },
    };
  }

  stat(path: string, follow: Follow): Call<Status> {
    return {
      request: { operation: 'stat', path: named(path) },
      effect: () => this.#statusOf(existing(this.#lookUp(path, follow))),
    };
  }

  statOf(descriptor: number): Call<Status> {
    return {
      request: { operation: 'stat', path: this.#pathOf(descriptor) },
      effect: () => this.#statusOf(this.#at(descriptor).file),
    };
  }

  setAttributes(target: string | number, change: AttributeChange, follow: Follow = 'always'): Call<void> {
    return {
      request: { operation: 'set-attributes', path: typeof target === 'string' ? named(target) : this.#pathOf(target) },
      effect: () => {
        const place = typeof target === 'string' ? this.#lookUp(target, follow) : this.#at(target).place;
        const inode = typeof target === 'string' ? existing(place) : this.#at(target).file;
        Object.assign(this.#attributesOf(inode), change, { changed: this.#wallMicros() });
        this.#report({ kind: 'change', inode, place });
      },
    };
  }

  makeDirectory(path: string, permissions: number): Call<void> {
    return {
      request: { operation: 'make-directory', path: named(path) },
      effect: () => {
        const place = this.#lookUp(path, 'never');
        if (place.inode !== undefined) throw failure('EEXIST', `${path} exists`);
        this.#create(place, new Directory(), permissions);
      },
    };
  }

  removeDirectory(path: string): Call<void> {
    return {
      request: { operation: 'remove', path: named(path) },
      effect: () => {
        const place = this.#lookUp(path, 'never');
        if (place.name === '/') throw new PathError('EBUSY', 'the root cannot be removed');
        if (place.name === '.') throw failure('EINVAL', `${path} ends with a dot`);
        const inode = existing(place);
        if (inode.kind === 'file') throw failure('ENOTDIR', `${path} is a file`);
        if (place.name === '..' || inode.all().size > 0) throw failure('ENOTEMPTY', `${path} is not empty`);
        this.#session.device.tree.unlink(place, inode);
        this.#changed('rename', inode, place);
      },
    };
  }

  /** Removes the name of a file. */
  remove(path: string): Call<void> {
    return {
      request: { operation: 'remove', path: named(path) },
      effect: () => {
        const place = this.#lookUp(path, 'never');
        const inode = existing(place);
        if (inode.kind === 'directory') throw failure('EISDIR', `${path} is a directory`);
        this.#session.device.tree.unlink(place, inode);
        this.#relinked(inode);
        this.#changed('rename', inode, place);
      },
    };
  }

  rename(from: string, to: string): Call<void> {
    return {
      request: { operation: 'rename', path: named(from) },
      effect: (verdict, damaged) => {
        const source = this.#lookUp(from, 'never');
        const target = this.#lookUp(to, 'never');
        if (!isPlain(source) || !isPlain(target)) throw new PathError('EBUSY', `${from} or ${to} is no name of a file`);
        const { inode } = source;
        if (inode === undefined) throw failure('ENOENT', `no file ${from}`);
        if (inode.kind === 'file' && (source.slash || target.slash)) throw failure('ENOTDIR', `${from} is a file`);
        if (target.inode === inode) return;
        checkReplacement(inode, target, from, to);
        const phantom = verdict?.kind === 'phantom';
        this.#session.device.tree.move(source, target, inode, phantom);
        this.#attributesOf(inode).changed = this.#wallMicros();
        for (const place of [source, target]) this.#changed('rename', inode, place);
        if (target.inode !== undefined) this.#relinked(target.inode);
        if (target.inode !== undefined) this.#report({ kind: 'rename', inode: target.inode });
        if (phantom) damaged('phantom');
      },
    };
  }

  /** Gives a file a second name. */
  link(path: string, name: string): Call<void> {
    return {
      request: { operation: 'open', path: named(name), mode: 'create' },
      effect: () => {
        const inode = existing(this.#lookUp(path, 'before-slash'));
        const place = this.#lookUp(name, 'never');
        if (place.inode !== undefined) throw failure('EEXIST', `${name} exists`);
        if (place.slash) throw failure('ENOENT', `${name} ends with a slash`);
        if (inode.kind === 'directory') throw new PathError('EPERM', `${path} is a directory, which has one name only`);
        this.#session.device.tree.link(place, inode);
        this.#relinked(inode);
        this.#changed('rename', inode, place);
      },
    };
  }

  symbolicLink(target: string, path: string): Call<void> {
    return {
      request: { operation: 'open', path: named(path), mode: 'create' },
      effect: () => {
        if (target === '') throw failure('ENOENT', 'a symbolic link must have a target');
        const place = this.#lookUp(path, 'never');
        if (place.inode !== undefined) throw failure('EEXIST', `${path} exists`);
        if (place.slash) throw failure('ENOENT', `${path} ends with a slash`);
        this.#create(place, new SimulatedFile(), 0o777, target);
      },
    };
  }

  readLink(path: string): Call<string> {
    return {
      request: { operation: 'stat', path: named(path) },
      effect: () => {
        const target = existing(this.#lookUp(path, 'before-slash')).attributes?.target;
        if (target === undefined) throw failure('EINVAL', `${path} is no symbolic link`);
        return target;
      },
    };
  }

  /** The path without `.`, `..` and symbolic links. */
  realPath(path: string): Call<string> {
    return {
      request: { operation: 'stat', path: named(path) },
      effect: () => {
        const place = this.#lookUp(path, 'always');
        existing(place);
        return place.path;
      },
    };
  }

  /** The entries of a directory, sorted by code unit. */
  list(path: string): Call<readonly Entry[]> {
    return {
      request: { operation: 'list', path: named(path) },
      effect: () => {
        const inode = existing(this.#lookUp(path, 'always'));
        if (inode.kind === 'file') throw failure('ENOTDIR', `${path} is a file`);
        // Without a comparison function, sort orders by code unit.
        return [...inode.all().keys()].sort().map((name) => ({ name, kind: kindOf(inode.entries.get(name)) }));
      },
    };
  }

  /** The size of the disk and the space taken, in bytes. */
  space(): Call<{ readonly bytesMax: number; readonly bytesUsed: number }> {
    const { device } = this.#session;
    return {
      request: { operation: 'stat', path: '.' },
      effect: () => ({ bytesMax: device.bytesMax, bytesUsed: device.tree.bytesUsed }),
    };
  }

  /** Letters for a temporary name, as `mkdtemp` draws them. */
  temporaryLetters(): string {
    const { device, owner } = this.#session;
    this.#random ??= device.host.random(`disk/${owner.node}/temporary/${owner.label ?? owner.incarnation}`);
    let letters = '';
    for (let i = 0; i < TEMPORARY_LETTERS; i++) letters += LETTERS.charAt(this.#random.int(LETTERS.length));
    return letters;
  }

  #lookUp(path: string, follow: Follow): Place {
    return lookUp(this.#session.device.tree.root, path, follow);
  }

  #openAt(place: Place, flags: OpenFlags, permissions: number): Inode {
    const { tree } = this.#session.device;
    const { inode, slash, path } = place;
    if (slash && flags.create) throw failure('EISDIR', `${path} ends with a slash`);
    if (inode === undefined) {
      if (!flags.create) throw failure('ENOENT', `no file ${path}`);
      return this.#create(place, new SimulatedFile(), permissions);
    }
    if (flags.create && flags.exclusive) throw failure('EEXIST', `${path} exists`);
    if (inode.attributes?.target !== undefined) throw new PathError('ELOOP', `${path} is a symbolic link`);
    if (inode.kind === 'directory') {
      if (flags.write || flags.create) throw failure('EISDIR', `${path} is a directory`);
      return inode;
    }
    if (slash || flags.directory) throw failure('ENOTDIR', `${path} is a file`);
    if (flags.truncate && inode.length > 0) {
      tree.alter(inode, () => inode.truncate(0));
      this.#changed('change', inode, place);
    }
    return inode;
  }

  #create<T extends Inode>(place: Place, inode: T, permissions: number, target?: string): T {
    const { tree, bytesMax } = this.#session.device;
    if (!tree.fits(bytesMax)) throw failure('ENOSPC', `no space for ${place.path}`);
    inode.attributes = this.#newAttributes(permissions, target);
    tree.link(place, inode);
    this.#changed('rename', inode, place);
    return inode;
  }

  /** Files of the project, installed ones and those of the Disk port date from the beginning of the run. */
  #attributesOf(inode: Inode): Attributes {
    inode.attributes ??= this.#newAttributes(inode.kind === 'file' ? 0o644 : 0o755, undefined, WALL_EPOCH_MICROS);
    return inode.attributes;
  }

  #newAttributes(permissions: number, target: string | undefined, now: Micros = this.#wallMicros()): Attributes {
    const number = this.#session.device.tree.nextNumber();
    return { number, permissions, user: USER, group: USER, accessed: now, modified: now, changed: now, created: now, target };
  }

  /** A `rename` modifies the directory, and a `change` the file. */
  #changed(kind: Change['kind'], inode: Inode, place: Place): void {
    const attributes = this.#attributesOf(kind === 'rename' ? place.directory : inode);
    attributes.modified = this.#wallMicros();
    attributes.changed = attributes.modified;
    this.#report({ kind, inode, place });
  }

  /** Its number of names has changed. */
  #relinked(inode: Inode): void {
    this.#attributesOf(inode).changed = this.#wallMicros();
    this.#report({ kind: 'change', inode });
  }

  #report(change: Change): void {
    for (const watcher of this.#session.device.tree.watchers) watcher(change);
  }

  #statusOf(inode: Inode): Status {
    const { target, ...attributes } = this.#attributesOf(inode);
    const kind = kindOf(inode);
    if (inode.kind === 'file') {
      return {
        ...attributes,
        kind,
        length: target === undefined ? inode.length : utf8.encode(target).length,
        bytesUsed: inode.bytesUsed,
        names: inode.links,
      };
    }
    let names = 2;
    for (const entry of inode.entries.values()) if (entry.kind === 'directory') names++;
    return { ...attributes, kind, length: DIRECTORY_BYTES, bytesUsed: DIRECTORY_BYTES, names };
  }

  #at(descriptor: number): Opened {
    const opened = this.#opened.get(descriptor);
    if (opened === undefined) throw failure('EBADF', `no open file has the number ${descriptor}`);
    return opened;
  }

  #pathOf(descriptor: number): string {
    return this.#opened.get(descriptor)?.path ?? '';
  }
}

function followOf({ create, exclusive, noFollow }: OpenFlags): Follow {
  if (create) return exclusive || noFollow ? 'never' : 'unless-slash';
  return noFollow ? 'before-slash' : 'always';
}

const kindOf = (inode: Inode | undefined): FileKind =>
  inode?.kind === 'directory' ? 'directory' : inode?.attributes?.target === undefined ? 'file' : 'link';

/** Throws if a file or directory cannot take the place of another. */
function checkReplacement(inode: Inode, target: Place, from: string, to: string): void {
  const replaced = target.inode;
  if (inode.kind === 'file') {
    if (replaced?.kind === 'directory') {
      const inside = replaced.all().size > 0 && from.startsWith(`${to}/`);
      throw inside ? failure('ENOTEMPTY', `${to} contains ${from}`) : failure('EISDIR', `${to} is a directory and ${from} a file`);
    }
    return;
  }
  for (let above: Directory | undefined = target.directory; above !== undefined; above = above.parent) {
    if (above === inode) throw failure('EINVAL', `${to} is inside ${from}`);
  }
  if (replaced?.kind === 'file') throw failure('ENOTDIR', `${to} is a file and ${from} a directory`);
  if (replaced !== undefined && replaced.all().size > 0) throw failure('ENOTEMPTY', `${to} is not empty`);
}

/** An absolute path as the Disk port names it, for faults and the trace. */
function named(path: string): string {
  const names: string[] = [];
  for (const name of path.split('/')) {
    if (name === '..') names.pop();
    else if (name !== '' && name !== '.') names.push(name);
  }
  return names.length === 0 ? '.' : names.join('/');
}
