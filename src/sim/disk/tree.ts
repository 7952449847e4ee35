/**
 * Names: the tree of directories as programs see it, the tree on the platter, and the journal of name operations in between. Names and data
 * become durable separately: data by `sync` of the file, a name by `syncDirectory` of its directory.
 */
import { type DiskErrorCode, type OpenMode, PortError } from '../../core/ports.js';
import type { Attributes } from './attributes.js';
import { SimulatedFile } from './file.js';
import { PAGE_BYTES } from './pages.js';
import type { DataOperation, Fate } from './file.js';

/** Longest name in a directory, as in most file systems. */
const NAME_LENGTH_MAX = 255;
/** Most name operations that wait for a directory sync. Beyond this the journal commits by itself. */
const JOURNAL_LENGTH_MAX = 10_000;

export type Inode = SimulatedFile | Directory;

/** A read-only directory outside of the simulation. Its entries are copied to the disk when a program first looks for them. */
export interface LowerDirectory {
  names(): Iterable<string>;
  entry(name: string): LowerEntry | undefined;
}

/** A directory, or the content of a file. */
export type LowerEntry = LowerDirectory | Uint8Array;

interface Layer {
  readonly lower: LowerDirectory;
  /** Names that were looked for. The disk alone knows what has become of them. */
  readonly copied: Set<string>;
  copy(entry: LowerEntry): Inode;
}

export class Directory {
  readonly kind = 'directory';
  readonly entries = new Map<string, Inode>();
  /** The entries on the platter. */
  readonly platter = new Map<string, Inode>();
  parent: Directory | undefined;
  /** The operation that gave the directory its name. */
  named: NameOperation | undefined;
  attributes: Attributes | undefined;
  layer: Layer | undefined;

  /** The entry of this name, also from the layer below. */
  find(name: string): Inode | undefined {
    const { layer } = this;
    if (layer !== undefined && !layer.copied.has(name)) {
      layer.copied.add(name);
      const entry = this.entries.has(name) ? undefined : layer.lower.entry(name);
      if (entry !== undefined) this.#adopt(name, layer.copy(entry));
    }
    return this.entries.get(name);
  }

  /** All entries, also those of the layer below. */
  all(): ReadonlyMap<string, Inode> {
    for (const name of this.layer?.lower.names() ?? []) this.find(name);
    return this.entries;
  }

  /** As if it had always been there: the journal does not change. */
  #adopt(name: string, inode: Inode): void {
    this.entries.set(name, inode);
    this.platter.set(name, inode);
    if (inode.kind === 'directory') inode.parent = this;
  }
}

/** A name in a directory, which may have no target. */
export interface Name {
  readonly directory: Directory;
  readonly name: string;
}

interface NameChange {
  readonly directory: Directory;
  readonly name: string;
  /** The new target of the name; undefined if it is removed. */
  readonly inode: Inode | undefined;
}

/** One change of names, which is atomic even in a crash. */
export interface NameOperation {
  readonly sequence: number;
  readonly changes: readonly NameChange[];
  readonly directories: readonly Directory[];
  /** Operations without which this one would lose a file. */
  readonly needs: readonly NameOperation[];
  /** It moves or removes a directory and requires everything before it. */
  readonly barrier: boolean;
  /** Never reaches the platter, although a sync says so. */
  readonly phantom: boolean;
}

/** Number of changes that were not durable at a crash, and of names that were kept. */
export interface CrashCounts {
  readonly operations: number;
  readonly names: number;
  readonly namesKept: number;
  /** The paths of the files that had unsynced data, and still exist. */
  readonly files: () => readonly string[];
}

/** What a system call has changed: a name, or the content or attributes of what it names. */
export interface Change {
  readonly kind: 'rename' | 'change';
  readonly inode: Inode;
  /** With its absolute path. Undefined if the directory learns nothing of it. */
  readonly place?: (Name & { readonly path: string }) | undefined;
}

export class Tree {
  readonly watchers = new Set<(change: Change) => void>();
  readonly root = new Directory();
  #journal: NameOperation[] = [];
  /** Files that the platter may not have completely, also those without a name. */
  readonly #dirty = new Set<SimulatedFile>();
  /** Copies from a layer below that no program has changed. They are the program, not its data, so faults do not damage them. */
  readonly #shipped = new Set<SimulatedFile>();
  #sequence = 0;
  #inodes = 0;
  #bytesUsed = 0;
  /** How often a write or a new name has found too little space. */
  shortages = 0;

  /** Space taken by files that have a name or are open. */
  get bytesUsed(): number {
    return this.#bytesUsed;
  }

  /** Number of the latest name operation. A directory sync that begins now includes it. */
  get sequence(): number {
    return this.#sequence;
  }

  open(path: string, mode: OpenMode, full: boolean): SimulatedFile {
    const { directory, name } = this.#place(path, 'EISDIR');
    const existing = directory.entries.get(name);
    if (existing !== undefined && mode === 'create') throw failure('EEXIST', `${path} exists`);
    if (existing?.kind === 'directory') throw failure('EISDIR', `${path} is a directory`);
    if (existing !== undefined) return existing;
    if (mode === 'read') throw failure('ENOENT', `no file ${path}`);
    if (full) throw failure('ENOSPC', `no space for ${path}`);
    const file = new SimulatedFile();
    this.#change([{ directory, name, inode: file }]);
    return file;
  }

  rename(from: string, to: string, phantom: boolean): void {
    const source = this.#place(from, 'EINVAL');
    const inode = source.directory.entries.get(source.name);
    if (inode === undefined) throw failure('ENOENT', `no file ${from}`);
    const target = this.#place(to, 'EINVAL');
    const replaced = target.directory.entries.get(target.name);
    if (replaced === inode) return;
    if (inode.kind === 'directory') {
      for (let above: Directory | undefined = target.directory; above !== undefined; above = above.parent) {
        if (above === inode) throw failure('EINVAL', `${to} is inside ${from}`);
      }
      if (replaced?.kind === 'file') throw failure('ENOTDIR', `${to} is a file and ${from} a directory`);
      if (replaced !== undefined && replaced.entries.size > 0) throw failure('ENOTEMPTY', `${to} is not empty`);
    } else if (replaced?.kind === 'directory') {
      throw failure('EISDIR', `${to} is a directory and ${from} a file`);
    }
    this.move(source, target, inode, phantom);
  }

  remove(path: string): void {
    const { directory, name } = this.#place(path, 'EINVAL');
    const inode = directory.entries.get(name);
    if (inode === undefined) throw failure('ENOENT', `no file ${path}`);
    if (inode.kind === 'directory' && inode.entries.size > 0) throw failure('ENOTEMPTY', `${path} is not empty`);
    this.unlink({ directory, name }, inode);
  }

  makeDirectory(path: string, full: boolean): void {
    let directory = this.root;
    const names = namesOf(path);
    names.forEach((name, index) => {
      let next = directory.entries.get(name);
      if (next?.kind === 'file') throw failure(index === names.length - 1 ? 'EEXIST' : 'ENOTDIR', `${path} meets the file ${name}`);
      if (next === undefined) {
        if (full) throw failure('ENOSPC', `no space for ${path}`);
        next = new Directory();
        this.#change([{ directory, name, inode: next }]);
      }
      directory = next;
    });
  }

  /** Gives a file or directory a name. */
  link({ directory, name }: Name, inode: Inode, phantom = false): void {
    this.#change([{ directory, name, inode }], phantom);
  }

  /** Removes the name of a file, or of an empty directory. */
  unlink({ directory, name }: Name, inode: Inode): void {
    this.#change([{ directory, name, inode: undefined }], false, inode.kind === 'directory');
  }

  /** Moves a file or directory from one name to another, which may replace something. */
  move(from: Name, to: Name, inode: Inode, phantom: boolean): void {
    this.#change(
      [
        { directory: from.directory, name: from.name, inode: undefined },
        { directory: to.directory, name: to.name, inode },
      ],
      phantom,
      inode.kind === 'directory',
    );
  }

  /**
   * Creates a directory, or a file with this content, as if it had been there before the first program ran: what is created is durable at
   * once. What exists already stays as it is.
   */
  install(path: string, content?: Uint8Array): Directory {
    const names = namesOf(path);
    let directory = this.root;
    names.forEach((name, index) => {
      const isFile = content !== undefined && index === names.length - 1;
      // The file takes the place of one in the layer below.
      if (isFile) directory.layer?.copied.add(name);
      let next = directory.find(name);
      if (next === undefined) {
        next = isFile ? new SimulatedFile() : new Directory();
        this.#change([{ directory, name, inode: next }]);
        this.syncNames(directory, this.#sequence);
        if (next.kind === 'file' && content !== undefined) this.#fill(next, content);
      }
      if (next.kind === 'directory') directory = next;
      else if (!isFile) throw failure('ENOTDIR', `${name} in ${path} is a file`);
    });
    return directory;
  }

  /** The files that programs have made or changed, with their paths from the root. */
  *writtenFiles(directory = this.root, path = ''): Generator<readonly [path: string, content: Uint8Array, isAppendOnly: boolean]> {
    for (const [name, inode] of directory.entries) {
      if (inode.kind === 'directory') yield* this.writtenFiles(inode, `${path}/${name}`);
      else if (!this.#shipped.has(inode))
        yield [`${path}/${name}`, inode.read(0, inode.length), inode.kind === 'file' && inode.isAppendOnly === true];
    }
  }

  /** Puts a read-only layer under a directory, unless it has one. */
  mount(path: string, lower: LowerDirectory): void {
    this.install(path).layer ??= this.#layerOf(lower);
  }

  /** Replaces all layers with one under this directory of the root. What programs have made or changed stays. */
  remount(name: string, lower: LowerDirectory): void {
    for (const [other, inode] of this.root.entries)
      if (inode.kind === 'directory') this.#replaceLayer(inode, other === name ? lower : undefined);
  }

  /** Durably removes a file, if there is one, so that `install` can give it other content. */
  uninstall(path: string): void {
    const names = namesOf(path);
    const name = names.pop() ?? '';
    this.#discard({ directory: this.install(names.join('/')), name });
  }

  #replaceLayer(directory: Directory, lower: LowerDirectory | undefined): void {
    const shippedNames = new Set(directory.layer?.lower.names());
    for (const [name, inode] of directory.entries) {
      if (inode.kind === 'directory') {
        const entry = lower?.entry(name);
        this.#replaceLayer(inode, entry instanceof Uint8Array ? undefined : entry);
      }
      const isLeftOver = inode.kind === 'directory' ? inode.entries.size === 0 && inode.layer === undefined : this.#shipped.has(inode);
      if (isLeftOver && shippedNames.has(name)) this.#discard({ directory, name });
    }
    directory.layer = lower && this.#layerOf(lower);
  }

  #discard(place: Name): void {
    const inode = place.directory.entries.get(place.name);
    if (inode === undefined) return;
    this.unlink(place, inode);
    this.syncNames(place.directory, this.#sequence);
  }

  #layerOf(lower: LowerDirectory): Layer {
    const copy = (entry: LowerEntry): Inode => {
      if (!(entry instanceof Uint8Array)) return Object.assign(new Directory(), { layer: this.#layerOf(entry) });
      const file = new SimulatedFile();
      file.links = 1;
      this.#fill(file, entry);
      this.#shipped.add(file);
      return file;
    };
    return { lower, copied: new Set(), copy };
  }

  #fill(file: SimulatedFile, content: Uint8Array): void {
    this.alter(file, () => {
      file.write(0, content);
      file.sync(file.sequence);
    });
  }

  /** A number that no other file or directory of the disk has. */
  nextNumber(): number {
    return ++this.#inodes;
  }

  list(path: string): string[] {
    // Without a comparison function, sort orders by code unit.
    return [...this.#directory(path).entries.keys()].sort();
  }

  /** Makes the name operations of a directory up to this one durable, with those on which they depend. */
  syncDirectory(path: string, upTo: number): void {
    this.syncNames(this.#directory(path), upTo);
  }

  syncNames(directory: Directory, upTo: number): void {
    const touched = new Set([directory]);
    const needed = new Set<NameOperation>();
    let all = false;
    for (let i = this.#journal.length - 1; i >= 0; i--) {
      const operation = this.#journal[i] as NameOperation; // the loop bounds it
      if (operation.sequence > upTo) continue;
      if (!all && !needed.has(operation) && !operation.directories.some((each) => touched.has(each))) continue;
      needed.add(operation);
      for (const each of operation.directories) touched.add(each);
      for (const need of operation.needs) needed.add(need);
      if (operation.barrier) all = true;
    }
    this.#commit(needed);
  }

  /** How many bytes of a write fit under a space limit. */
  room(file: SimulatedFile, offset: number, length: number, bytesMax: number): number {
    let spare = Math.floor((bytesMax - this.#bytesUsed) / PAGE_BYTES);
    if (file.missingPages(offset, length) <= spare) return length;
    this.shortages++;
    const end = offset + length;
    for (let at = offset; at < end; at = (Math.floor(at / PAGE_BYTES) + 1) * PAGE_BYTES) {
      if (file.missingPages(at, 1) === 1 && --spare < 0) return at - offset;
    }
    return length;
  }

  /** Changes a file, and updates the used space and the list of unsynced files. */
  alter(file: SimulatedFile, change: () => void): void {
    const before = file.bytesUsed;
    change();
    if (file.pending.length > 0) this.#shipped.delete(file);
    if (file.links > 0 || file.opens > 0) this.#bytesUsed += file.bytesUsed - before;
    if (file.pending.length > 0) this.#dirty.add(file);
    else this.#dirty.delete(file);
  }

  opened(file: SimulatedFile): void {
    file.opens++;
  }

  closed(file: SimulatedFile): void {
    file.opens--;
    this.#release(file);
  }

  /** A power loss. Decides what happens to changes that are not durable. The cache then has the content of the platter. */
  crash(draw: CrashFates): CrashCounts {
    const names = this.#journal.length;
    const kept = draw.names(this.#journal);
    const dirty = new Set(this.#dirty);
    let operations = 0;
    for (const file of dirty) {
      operations += file.pending.length;
      file.crash(draw.fates(file.pending));
    }
    this.#commit(kept);
    this.#journal = [];
    this.#dirty.clear();
    this.#bytesUsed = 0;
    this.#reload(this.root, undefined, new Set());
    const files = (): readonly string[] => this.platterFiles().flatMap(([path, file]) => (dirty.has(file) ? path : []));
    return { operations, names, namesKept: kept.size, files };
  }

  /** Files on the platter by path, in the order of their directories. */
  platterFiles(): (readonly [string, SimulatedFile])[] {
    const files: (readonly [string, SimulatedFile])[] = [];
    const seen = new Set<Inode>();
    const visit = (directory: Directory, prefix: string): void => {
      for (const [name, inode] of directory.platter) {
        if (seen.has(inode)) continue;
        seen.add(inode);
        if (inode.kind === 'directory') visit(inode, `${prefix}${name}/`);
        else if (!this.#shipped.has(inode)) files.push([prefix + name, inode]);
      }
    };
    visit(this.root, '');
    return files;
  }

  /** Whether another file or directory fits under a space limit. */
  fits(bytesMax: number): boolean {
    const fits = this.#bytesUsed + PAGE_BYTES <= bytesMax;
    if (!fits) this.shortages++;
    return fits;
  }

  get empty(): boolean {
    return this.root.entries.size === 0 && this.root.platter.size === 0;
  }

  #directory(path: string): Directory {
    return this.#follow(namesOf(path), path);
  }

  #place(path: string, rootCode: DiskErrorCode): { readonly directory: Directory; readonly name: string } {
    const names = namesOf(path);
    const name = names.pop();
    if (name === undefined) throw failure(rootCode, 'the root is a directory and cannot be replaced, moved or removed');
    return { directory: this.#follow(names, path), name };
  }

  #follow(names: readonly string[], path: string): Directory {
    let directory = this.root;
    for (const name of names) {
      const next = directory.entries.get(name);
      if (next === undefined) throw failure('ENOENT', `no directory ${name} on the way to ${path}`);
      if (next.kind === 'file') throw failure('ENOTDIR', `${name} in ${path} is a file`);
      directory = next;
    }
    return directory;
  }

  #change(changes: readonly NameChange[], phantom = false, barrier = false): void {
    const directories = [...new Set(changes.map(({ directory }) => directory))];
    const needs: NameOperation[] = [];
    if (directories.length > 1) {
      // A file that moves into a directory must not be lost together with the directory's own name.
      for (let above = changes.at(-1)?.directory; above?.named !== undefined; above = above.parent) {
        if (this.#journal.includes(above.named)) needs.push(above.named);
      }
    }
    const operation: NameOperation = { sequence: ++this.#sequence, changes, directories, needs, barrier, phantom };
    for (const { directory, name, inode } of changes) {
      const replaced = directory.entries.get(name);
      if (inode === undefined) directory.entries.delete(name);
      else directory.entries.set(name, inode);
      if (inode?.kind === 'file') inode.links++;
      if (inode?.kind === 'directory') {
        inode.parent = directory;
        inode.named = operation;
      }
      if (replaced?.kind === 'file') {
        replaced.links--;
        // A rename removes the name in one change and sets the new one in the next.
        if (!changes.some((other) => other.inode === replaced)) this.#release(replaced);
      }
    }
    this.#journal.push(operation);
    if (this.#journal.length > JOURNAL_LENGTH_MAX) this.#commit(new Set(this.#journal));
  }

  #commit(operations: ReadonlySet<NameOperation>): void {
    for (const operation of this.#journal) {
      if (!operations.has(operation) || operation.phantom) continue;
      for (const { directory, name, inode } of operation.changes) {
        if (inode === undefined) directory.platter.delete(name);
        else directory.platter.set(name, inode);
      }
    }
    this.#journal = this.#journal.filter((operation) => !operations.has(operation));
  }

  #release(file: SimulatedFile): void {
    if (file.links === 0 && file.opens === 0) this.#bytesUsed -= file.bytesUsed;
  }

  #reload(directory: Directory, parent: Directory | undefined, seen: Set<Inode>): void {
    directory.parent = parent;
    directory.named = undefined;
    directory.entries.clear();
    seen.add(directory);
    for (const [name, inode] of directory.platter) {
      if (inode.kind === 'directory') {
        // Renames that never reached the platter can leave a directory in two places. A check at mount time keeps it in one.
        if (seen.has(inode)) {
          directory.platter.delete(name);
          continue;
        }
        this.#reload(inode, directory, seen);
      } else {
        if (!seen.has(inode)) {
          seen.add(inode);
          inode.reload();
          this.#bytesUsed += inode.bytesUsed;
        }
        inode.links++;
      }
      directory.entries.set(name, inode);
    }
  }
}

/** The names along a path; none for the root, which is `.` or the empty path. */
function namesOf(path: string): string[] {
  if (path === '' || path === '.') return [];
  const names = path.split('/');
  for (const name of names) {
    if (name === '' || name === '.' || name === '..' || name.includes('\0') || name.length > NAME_LENGTH_MAX) {
      throw failure(
        'EINVAL',
        `path ${JSON.stringify(path)} is not relative names of up to ${NAME_LENGTH_MAX} characters between single slashes`,
      );
    }
  }
  return names;
}

export const failure = (code: DiskErrorCode, message: string): PortError => new PortError(code, `${code}: ${message}`);

/** Decides what a crash keeps of the operations that were not durable. */
export interface CrashFates {
  fates(operations: readonly DataOperation[]): Fate[];
  names(journal: readonly NameOperation[]): ReadonlySet<NameOperation>;
}
