/** What reading, writing and syncing a file do under each verdict. */
import type { Random } from '../../core/ports.js';
import type { DiskVerdict } from '../../core/seams.js';
import type { SimulatedFile, WriteDamage } from './file.js';
import { failure, type Tree } from './tree.js';

/** Called with an outcome that the program does not see. */
export type Damaged = (outcome: string) => void;

interface Space {
  readonly tree: Tree;
  readonly bytesMax: number;
  /** Decides what a failed sync has written. */
  failedSyncRandom(): Random;
}

interface Open {
  readonly path: string;
  readonly file: SimulatedFile;
}

export function readWith(
  file: SimulatedFile,
  offset: number,
  length: number,
  verdict: DiskVerdict | undefined,
  damaged: Damaged,
): Uint8Array {
  if (verdict?.kind === 'short') {
    damaged('short');
    return file.read(offset, part(length, verdict.numerator, verdict.denominator));
  }
  const right = file.read(offset, length);
  if (verdict?.kind !== 'stale' && verdict?.kind !== 'misdirect') return right;
  const wrong = verdict.kind === 'stale' ? file.readStale(offset, length) : file.readMisdirected(offset, length, verdict.pages);
  if (wrong.some((byte, index) => byte !== right[index])) damaged(verdict.kind === 'stale' ? 'stale' : 'misdirected');
  return wrong;
}

/** Returns how many bytes were written. Throws `PortError` ENOSPC if not even one fits. */
export function writeWith(
  { tree, bytesMax }: Space,
  { path, file }: Open,
  offset: number,
  bytes: Uint8Array,
  verdict: DiskVerdict | undefined,
  damaged: Damaged,
): number {
  const asked = verdict?.kind === 'short' ? part(bytes.length, verdict.numerator, verdict.denominator) : bytes.length;
  const length = tree.room(file, offset, asked, bytesMax);
  if (length === 0 && asked > 0) throw failure('ENOSPC', `no space for ${asked} bytes at ${offset} of ${path}`);
  if (length < bytes.length) damaged('short');
  let damage: WriteDamage | undefined;
  if (verdict?.kind === 'phantom' || verdict?.kind === 'misdirect') {
    damage = verdict;
    damaged(verdict.kind === 'phantom' ? 'phantom' : 'misdirected');
  }
  tree.alter(file, () => file.write(offset, bytes.subarray(0, length), damage));
  return length;
}

/** Makes the operations up to `upTo` durable. */
export function syncWith(
  { tree, failedSyncRandom }: Space,
  { path, file }: Open,
  upTo: number,
  verdict: DiskVerdict | undefined,
  damaged: Damaged,
): void {
  if (verdict?.kind === 'phantom') {
    damaged('phantom');
  } else if (verdict?.kind === 'fail-and-forget') {
    tree.alter(file, () => file.forget(upTo, failedSyncRandom()));
    damaged('forgotten');
    throw failure('EIO', `sync of ${path} failed`);
  } else {
    tree.alter(file, () => file.sync(upTo));
  }
}

/** A part of a length, at least one byte of it. */
function part(length: number, numerator: number, denominator: number): number {
  return Math.min(length, Math.max(1, Math.floor((length * numerator) / denominator)));
}
