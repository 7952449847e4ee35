/** Stores which survivors of the storm unit tests kill. It has its own file, because a storm may write its results at the same time. */
import { mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { z } from 'zod';
import type { MutantVerdict } from './verdicts.js';
import { writeWholeSync } from '../../runner/files/write-whole.js';

const STORED = z.strictObject({
  version: z.literal(2),
  /** For each mutant, the test file that kills it; null when all tests pass. */
  killers: z.record(z.string(), z.string().nullable()),
});
type Killers = z.infer<typeof STORED>['killers'];

export class TestResults {
  readonly #folder: string;
  readonly #killers: Killers;

  private constructor(folder: string, killers: Killers) {
    this.#folder = folder;
    this.#killers = killers;
  }

  /** Ignores the results of mutants that are not in `keys`. Throws when the file exists but cannot be read. */
  static read(folder: string, keys: ReadonlySet<string>): TestResults {
    const path = join(folder, 'tests.json');
    let text: string;
    try {
      text = readFileSync(path, 'utf8');
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
      return new TestResults(folder, {});
    }
    const parsed = STORED.safeParse(JSON.parse(text));
    if (!parsed.success)
      throw new Error(`${path} does not have results of tests (${z.prettifyError(parsed.error)}); delete it and run again`);
    return new TestResults(folder, Object.fromEntries(Object.entries(parsed.data.killers).filter(([key]) => keys.has(key))));
  }

  /** Undefined when the tests were not run against the mutant. */
  killer(key: string): string | null | undefined {
    return this.#killers[key];
  }

  /** `killer` is undefined when all tests pass. */
  put(key: string, killer: string | undefined): void {
    this.#killers[key] = killer ?? null;
    mkdirSync(this.#folder, { recursive: true });
    const stored = { version: 2, killers: this.#killers };
    writeWholeSync(join(this.#folder, 'tests.json'), `${JSON.stringify(stored, undefined, 1)}\n`);
  }

  /**
   * Combines the verdicts with the measured results. A mutant that tests kill gets the verdict `unit-tests`, unless it is equivalent or
   * changes only telemetry: tests may also check messages and counters.
   */
  over(verdicts: readonly MutantVerdict[]): readonly MutantVerdict[] {
    const kept = verdicts.filter(({ key, kind }) => kind !== 'hole' || typeof this.killer(key) !== 'string');
    const judged = new Set(kept.map(({ key }) => key));
    const measured = Object.entries(this.#killers).flatMap(([key, killer]) =>
      killer === null || judged.has(key) ? [] : [{ key, kind: 'unit-tests', why: killer.replace('src/kelpie/', '') } as const],
    );
    return [...kept, ...measured];
  }

  /** Verdicts that name tests, although all tests pass with the mutant. */
  refuted(verdicts: readonly MutantVerdict[]): readonly MutantVerdict[] {
    return verdicts.filter(({ key, kind }) => kind === 'unit-tests' && this.killer(key) === null);
  }
}
