/** The files of PostgreSQL, which Emscripten keeps in memory. Snapshots share the content of a file until it is written to. */
import type { FileTree } from '../../schema/data-cache.js';

interface FileNode {
  readonly mode: number;
  /** The bytes of a file, or the entries of a directory. */
  contents?: Uint8Array | Record<string, FileNode> | null;
  usedBytes?: number;
  readonly rdev: number;
  readonly node_ops: { getattr: (node: FileNode) => object };
  readonly stream_ops: { write: (stream: OpenFile, ...rest: readonly unknown[]) => number };
}

interface OpenFile {
  readonly fd: number;
  readonly node: FileNode;
  readonly shared: object;
}

/** By file descriptor. Each process has its own. */
export type OpenFiles = (OpenFile | null | undefined)[];

/** What is used of Emscripten's `FS`. */
export interface EmscriptenFiles {
  readonly root: FileNode;
  nameTable: (FileNode | undefined)[];
  streams: OpenFiles;
  nextInode: number;
  lookupPath(path: string): { readonly node: FileNode };
  analyzePath(path: string): { readonly exists: boolean };
  getDevice(number: number): { readonly stream_ops: { read: (stream: object, buffer: Uint8Array, at: number, length: number) => number } };
  create(path: string, mode: number): FileNode;
  mkdirTree(path: string, mode?: number): void;
  chmod(path: string, mode: number): void;
  unlink(path: string): void;
  open(path: string, flags: string): OpenFile;
}

export type { FileTree };

const [FILE_MODE, DIRECTORY_MODE] = [0o600, 0o700];
const NEVER = new Date(0);

const contentOf = ({ contents, usedBytes }: FileNode): Uint8Array | undefined =>
  ArrayBuffer.isView(contents) ? contents.subarray(0, usedBytes) : undefined;

const entriesOf = ({ contents }: FileNode): [string, FileNode][] => (ArrayBuffer.isView(contents) ? [] : Object.entries(contents ?? {}));

export class Files {
  readonly #files: EmscriptenFiles;
  /** Contents that a snapshot or a tree also has. */
  readonly #frozen = new WeakSet<Uint8Array>();

  /** @param randomBytes serves `/dev/urandom`. */
  constructor(files: EmscriptenFiles, randomBytes: (length: number) => Uint8Array) {
    this.#files = files;
    for (const path of ['/dev/random', '/dev/urandom']) {
      files.getDevice(files.lookupPath(path).node.rdev).stream_ops.read = (_stream, buffer, at, length) => {
        buffer.set(randomBytes(length), at);
        return length;
      };
    }
    // All files have the same objects with operations, and so have all directories.
    const sample = files.create('/tmp/sample', FILE_MODE);
    const { write } = sample.stream_ops;
    sample.stream_ops.write = (stream, ...rest) => {
      const { node } = stream;
      if (ArrayBuffer.isView(node.contents) && this.#frozen.has(node.contents)) node.contents = new Uint8Array(node.contents);
      return write(stream, ...rest);
    };
    // Emscripten takes the times of files from the real clock while the server starts.
    for (const { node_ops: operations } of [sample, files.root]) {
      const { getattr } = operations;
      operations.getattr = (node) => ({ ...getattr(node), atime: NEVER, mtime: NEVER, ctime: NEVER });
    }
    files.unlink('/tmp/sample');
  }

  get open(): OpenFiles {
    return this.#files.streams;
  }

  set open(files: OpenFiles) {
    this.#files.streams = files;
  }

  /** The descriptor of a new file that takes everything and has nothing. */
  openNull(): number {
    return this.#files.open('/dev/null', 'r+').fd;
  }

  contentOfOpen(descriptor: number): Uint8Array | undefined {
    const node = this.open[descriptor]?.node;
    return node && contentOf(node)?.slice();
  }

  /** The file must exist. */
  content(path: string): Uint8Array | undefined {
    return contentOf(this.#files.lookupPath(path).node);
  }

  remove(path: string): void {
    if (this.#files.analyzePath(path).exists) this.#files.unlink(path);
  }

  /** Adds the files, or replaces their content. The tree stays unchanged. */
  add(directory: string, tree: FileTree): void {
    this.#files.mkdirTree(directory, DIRECTORY_MODE);
    for (const [name, contents] of tree) {
      const path = `${directory}/${name}`;
      if (contents === undefined) {
        this.#files.mkdirTree(path, DIRECTORY_MODE);
        continue;
      }
      this.#frozen.add(contents);
      Object.assign(this.#files.create(path, FILE_MODE), { contents, usedBytes: contents.length });
    }
  }

  /** A copy of everything below the directory, sorted by name. */
  tree(directory: string): FileTree {
    const tree = new Map<string, Uint8Array | undefined>();
    const visit = (parent: FileNode, prefix: string): void => {
      for (const [name, node] of entriesOf(parent).sort(([a], [b]) => (a < b ? -1 : 1))) {
        const content = contentOf(node);
        tree.set(prefix + name, content && new Uint8Array(content));
        visit(node, `${prefix}${name}/`);
      }
    };
    visit(this.#files.lookupPath(directory).node, '');
    return tree;
  }

  /** Returns the function that puts all files back. It may be called many times. */
  snapshot(): () => void {
    const files = this.#files;
    const saved: { readonly node: FileNode; readonly fields: FileNode; readonly entries: Record<string, FileNode> | undefined }[] = [];
    const visit = (node: FileNode): void => {
      const { contents } = node;
      if (ArrayBuffer.isView(contents)) this.#frozen.add(contents);
      saved.push({ node, fields: { ...node }, entries: contents && !ArrayBuffer.isView(contents) ? { ...contents } : undefined });
      for (const [, entry] of entriesOf(node)) visit(entry);
    };
    visit(files.root);
    const [names, { nextInode }] = [files.nameTable.slice(), files];
    return () => {
      for (const { node, fields, entries } of saved) {
        Object.assign(node, fields);
        if (entries !== undefined) node.contents = { ...entries };
      }
      files.nameTable = names.slice();
      files.nextInode = nextInode;
    };
  }
}

/** The open files that a new process inherits. It may close them without harm to others. */
export const inherit = (files: OpenFiles): OpenFiles =>
  files.map(
    (file) => file && (Object.assign(Object.create(Object.getPrototypeOf(file)), file, { shared: { ...file.shared } }) as OpenFile),
  );
