/** Damages a copy of a log. The log must cut a torn end, and refuse any other damage without changing a file. */
import { type Bytes, type Disk, type Platform, readFully, type Tracer, writeFully } from '../../../../src/core/ports.js';
import { KelpieError } from '../../../../src/kelpie/values/errors.js';
import { parseSegment, segmentName } from '../../../../src/kelpie/wal/segment-format.js';
import { Wal } from '../../../../src/kelpie/wal/wal.js';

export const DAMAGES = ['flip', 'cut', 'empty', 'remove', 'repeat', 'foreign-file'] as const;
/** `file` counts from the newest segment. Both numbers wrap around. */
export type Damage = { readonly how: (typeof DAMAGES)[number]; readonly file: number; readonly offset: number };
/** How opening ends, and the size of each file afterwards. */
type Opened = { readonly outcome: string; readonly sizes: readonly number[] };
type Files = Map<string, Bytes>;

const COPY = 'copy';
/** Invariants would take the events of the copy for those of the log. */
const SILENT: Tracer = { emit: () => undefined, count: () => undefined };

export async function readFiles(disk: Disk, directory: string): Promise<Files> {
  const files: Files = new Map();
  for (const name of await disk.list(directory)) {
    const file = await disk.open(`${directory}/${name}`, 'read');
    try {
      files.set(name, await readFully(file, 0, await file.size()));
    } finally {
      await file.close();
    }
  }
  return files;
}

async function writeCopy(disk: Disk, files: Files): Promise<void> {
  await disk.makeDirectory(COPY);
  for (const name of await disk.list(COPY)) await disk.remove(`${COPY}/${name}`);
  for (const [name, bytes] of files) {
    const file = await disk.open(`${COPY}/${name}`, 'create');
    try {
      await writeFully(file, 0, bytes);
    } finally {
      await file.close();
    }
  }
}

/** Appends the beginning of a batch to the newest segment, as a power loss during a write does. Errors: those of the disk. */
export async function tearEnd(disk: Disk, directory: string, bytesMax: number): Promise<void> {
  await disk.makeDirectory(directory);
  const newest = [...(await readFiles(disk, directory))].at(-1);
  if (newest === undefined) return;
  const [name, bytes] = newest;
  const [batch] = parseSegment(name, bytes, undefined, true).batches;
  if (batch === undefined) return;
  const file = await disk.open(`${directory}/${name}`, 'write');
  try {
    await writeFully(file, bytes.length, bytes.subarray(0, Math.min(bytesMax, batch.end - 1)));
  } finally {
    await file.close();
  }
}

const sizesOf = (files: Files): number[] => [...files.keys()].sort().map((name) => files.get(name)?.length ?? 0);

/** Changes the files, and returns what opening them must give. */
function inflict(files: Files, { how, file, offset }: Damage): Opened {
  const fromNewest = file % files.size;
  const [name, bytes] = [...files].reverse()[fromNewest] as [string, Bytes]; // there is at least one file
  const at = offset % bytes.length;
  const starts = [0, ...parseSegment(name, bytes, undefined, true).batches.map(({ end }) => end)];
  const batchStart = starts.findLast((start) => start <= at) ?? 0;
  const untouched = (outcome: string): Opened => ({ outcome, sizes: sizesOf(files) });
  const cutTo = (length: number): Opened => {
    if (fromNewest > 0) return untouched('corrupted');
    return { outcome: 'ok', sizes: [...sizesOf(files).slice(0, -1), ...(length > 0 ? [length] : [])] };
  };
  switch (how) {
    case 'flip':
      bytes[at] = (bytes[at] ?? 0) ^ 1;
      return batchStart === starts.at(-2) ? cutTo(batchStart) : untouched('corrupted');
    case 'cut':
      files.set(name, bytes.subarray(0, at));
      return cutTo(batchStart);
    case 'empty':
      files.set(name, new Uint8Array(0));
      return cutTo(0);
    case 'repeat':
      files.set(name, Uint8Array.from([...bytes, ...bytes.subarray(batchStart)]));
      return cutTo(bytes.length);
    case 'remove':
      files.delete(name);
      return untouched(fromNewest === 0 || fromNewest === files.size ? 'ok' : 'corrupted');
    case 'foreign-file':
      files.set(`${segmentName(0)}.backup`, bytes).set(`old-${segmentName(0)}`, bytes);
      return untouched('ok');
  }
}

/** `files` are those of an intact log, and at least one. Errors: those of the disk. */
export async function openDamaged(
  { disk, clock }: Pick<Platform, 'disk' | 'clock'>,
  files: Files,
  damage: Damage,
): Promise<{ readonly expected: Opened; readonly seen: Opened }> {
  const expected = inflict(files, damage);
  await writeCopy(disk, files);
  const outcome = await Wal.open(disk, clock, SILENT, { directory: COPY }).then(
    () => 'ok',
    (error: unknown) => KelpieError.from(error).code,
  );
  return { expected, seen: { outcome, sizes: sizesOf(await readFiles(disk, COPY)) } };
}
