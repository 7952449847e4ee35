/**
 * Stores the trace hashes of all runs without mutants, and how many runs differ with each survivor. This distinguishes mutants that no
 * invariant detects from mutants that change nothing. The data goes through files, because Stryker runs mutants in separate processes and
 * cannot pass it on.
 */
import { mkdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { z } from 'zod';
import { writeWholeSync } from '../../runner/files/write-whole.js';

const HASHES = z.array(z.string());
const DIFFERING = z.int().min(0);

export class RunHashes {
  readonly #folder: string;
  #hashes: readonly string[] | undefined;

  /** All processes that work on the same mutants use the same folder. */
  constructor(folder: string) {
    this.#folder = join(folder, 'hashes');
  }

  /** Stores the trace hashes of all runs without mutants, and deletes the data of an earlier storm. */
  keep(hashes: readonly string[]): void {
    rmSync(this.#folder, { recursive: true, force: true });
    mkdirSync(this.#folder, { recursive: true });
    writeWholeSync(join(this.#folder, 'original.json'), JSON.stringify(hashes));
    this.#hashes = hashes;
  }

  /** The trace hash of a run without mutants. Throws when none is stored. */
  kept(nth: number): string {
    this.#hashes ??= HASHES.parse(JSON.parse(readFileSync(join(this.#folder, 'original.json'), 'utf8')));
    const hash = this.#hashes[nth];
    if (hash === undefined)
      throw new RangeError(
        `there is no trace hash for run ${nth}, because only ${this.#hashes.length} runs were done without mutants; start again`,
      );
    return hash;
  }

  /** Stores how many runs differ with this mutant. `mutantId` is Stryker's. */
  record(mutantId: string, differing: number): void {
    writeWholeSync(this.#pathOf(mutantId), JSON.stringify(differing));
  }

  /** The number of runs that differ with this mutant. Throws when none is stored. */
  taken(mutantId: string): number {
    return DIFFERING.parse(JSON.parse(readFileSync(this.#pathOf(mutantId), 'utf8')));
  }

  #pathOf(mutantId: string): string {
    return join(this.#folder, `differing-${mutantId}.json`);
  }
}
