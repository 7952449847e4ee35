/**
 * The whole state of a PostgreSQL that runs as WebAssembly: its memory and its files, which are in memory too. To put one back takes milliseconds,
 * to start a server takes seconds.
 */

/** A file, or a folder with its entries by name. */
interface FileNode {
  contents: ArrayBufferView | Readonly<Record<string, FileNode>> | null | undefined;
  usedBytes?: number;
  name_next: FileNode | undefined;
}

interface OpenFile {
  shared: object;
}

interface Device {
  readonly stream_ops: { read(stream: object, buffer: Uint8Array, offset: number, length: number): number };
}

/** The parts of Emscripten's runtime that hold state. */
export interface Runtime {
  readonly HEAPU8: Uint8Array;
  readonly FS: {
    readonly root: FileNode;
    readonly nameTable: (FileNode | undefined)[];
    streams: (OpenFile | null)[];
    nextInode: number;
    lookupPath(path: string): { readonly node: { readonly rdev: number } };
    getDevice(number: number): Device;
  };
}

/** Emscripten draws random bytes for later. Here each read draws its own, so that they come from the run that reads them. */
export function drawWhenRead({ FS: files }: Runtime): void {
  for (const path of ['/dev/random', '/dev/urandom']) {
    files.getDevice(files.lookupPath(path).node.rdev).stream_ops.read = (_stream, buffer, offset, length) => {
      crypto.getRandomValues(new Uint8Array(buffer.buffer, buffer.byteOffset + offset, length));
      return length;
    };
  }
}

const bytesIn = ({ buffer, byteOffset, byteLength }: ArrayBufferView): Uint8Array => new Uint8Array(buffer, byteOffset, byteLength);

const PAGE_BYTES = 65_536;
const EMPTY = Buffer.alloc(PAGE_BYTES);

/** Returns the function that puts everything back. It may be called many times. */
export function snapshot({ HEAPU8: memory, FS: files }: Runtime): () => void {
  const pages = new Map<number, Uint8Array>();
  for (let at = 0; at < memory.length; at += PAGE_BYTES) {
    const page = memory.subarray(at, at + PAGE_BYTES);
    if (EMPTY.compare(page) !== 0) pages.set(at, page.slice());
  }
  const nodes: { readonly node: FileNode; readonly fields: FileNode; readonly bytes?: Uint8Array }[] = [];
  const visit = (node: FileNode): void => {
    const { contents } = node;
    if (ArrayBuffer.isView(contents)) {
      nodes.push({ node, fields: { ...node }, bytes: bytesIn(contents).slice(0, node.usedBytes) });
      return;
    }
    nodes.push({ node, fields: { ...node, contents: { ...contents } } });
    for (const entry of Object.values(contents ?? {})) if (typeof entry === 'object') visit(entry);
  };
  visit(files.root);
  const names = [...files.nameTable];
  const open = files.streams.map((stream) => (stream === null ? null : { stream, fields: { ...stream, shared: { ...stream.shared } } }));
  const { nextInode } = files;
  return () => {
    for (let at = 0; at < memory.length; at += PAGE_BYTES) {
      const page = memory.subarray(at, at + PAGE_BYTES);
      const saved = pages.get(at) ?? EMPTY;
      // Most pages never change, and to compare them takes less time than to write them.
      if (Buffer.compare(saved, page) !== 0) page.set(saved);
    }
    for (const { node, fields, bytes } of nodes) {
      const { contents } = node;
      Object.assign(node, fields);
      if (bytes === undefined) node.contents = { ...(fields.contents as Readonly<Record<string, FileNode>>) };
      else if (!ArrayBuffer.isView(contents) || contents.byteLength < bytes.length) node.contents = bytes.slice();
      else {
        const now = bytesIn(contents);
        node.contents = now;
        if (Buffer.compare(bytes, now.subarray(0, bytes.length)) !== 0) now.set(bytes);
      }
    }
    files.nameTable.length = 0;
    files.nameTable.push(...names);
    files.streams = open.map((one) => (one === null ? null : Object.assign(one.stream, one.fields, { shared: { ...one.fields.shared } })));
    files.nextInode = nextInode;
  };
}
