/** A mutant is one small change of the runtime's source. A draw is a random order of mutants that depends only on its seed and their keys. */
import { createHash } from 'node:crypto';

export interface Mutant {
  /** It stays the same when other lines of the file change. */
  readonly key: string;
  /** From the root of the project, with `/`. */
  readonly file: string;
  readonly line: number;
  readonly lastLine: number;
  /** Offsets in the file. The end is exclusive. */
  readonly start: number;
  readonly end: number;
  readonly original: string;
  readonly replacement: string;
  /** The number of its switch in the file. */
  readonly id: string;
  /** The counters that a run increases where it executes this code. */
  readonly reached: readonly number[];
  /** The counters that a run increases where the mutant is likely to have another value. */
  readonly differs: readonly number[];
}

const KEY_DIGITS = 8;

const digest = (parts: readonly (string | number)[]): string => createHash('sha256').update(JSON.stringify(parts)).digest('hex');

export function keyOf({ file, start, end, replacement }: Pick<Mutant, 'file' | 'start' | 'end' | 'replacement'>, source: string): string {
  const linesBefore = source.slice(0, start).split('\n');
  const indented = linesBefore.pop() ?? '';
  const line = (indented + source.slice(start).split('\n', 1).join('')).trim();
  const sameLinesBefore = linesBefore.filter((other) => other.trim() === line).length;
  return digest([file, line, sameLinesBefore, indented.trimStart().length, source.slice(start, end), replacement]).slice(0, KEY_DIGITS);
}

export function inDrawnOrder(mutants: readonly Mutant[], seed: number): readonly Mutant[] {
  const ranked = mutants.map((mutant) => ({ mutant, rank: digest([seed, mutant.key]) }));
  return ranked.sort((a, b) => (a.rank < b.rank ? -1 : 1)).map(({ mutant }) => mutant);
}
