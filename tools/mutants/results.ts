/**
 * Stores the results of mutants in a file. A result stays valid as long as its mutant exists, which means that the mutated line has not
 * changed. The page says how many results are from earlier versions of their files.
 */
import { createHash } from 'node:crypto';
import { mkdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { z } from 'zod';
import { writeWholeSync } from '../../runner/files/write-whole.js';

const POSITION = z.strictObject({ line: z.int().min(0), column: z.int().min(0) });

export const SAMPLE_SCHEMA = z.strictObject({ oneIn: z.int().min(1), seed: z.int().min(0) });

const OUTCOME = z.discriminatedUnion('status', [
  /** `by`: the violated invariant, or the verdict when none was violated. `attempts`: runs until then. */
  z.strictObject({ status: z.literal('killed'), by: z.string(), detail: z.string(), attempts: z.int().min(0) }),
  /** `attempts`: runs that reach the mutant. `differing`: how many of them had another trace than without it. */
  z.strictObject({ status: z.literal('survived'), attempts: z.int().min(0), differing: z.int().min(0) }),
  /** The mutant does not compile. */
  z.strictObject({ status: z.literal('refused'), detail: z.string() }),
  /** No run of the storm reaches the mutant. */
  z.strictObject({ status: z.literal('unreached') }),
]);
export type Outcome = z.infer<typeof OUTCOME>;

const RESULT = z.intersection(
  z.object({
    key: z.string(),
    file: z.string(),
    mutator: z.string(),
    span: z.strictObject({ start: POSITION, end: POSITION }),
    original: z.string(),
    replacement: z.string(),
    /** Digest of the mutated file. */
    digest: z.string(),
    /** Runs of the storm. */
    runs: z.int().min(1),
    /** The sample that drew the mutant; null when it was chosen by its key. */
    sample: SAMPLE_SCHEMA.nullable(),
    /** Time of one worker. */
    seconds: z.number().min(0),
  }),
  OUTCOME,
);
export type MutantResult = z.infer<typeof RESULT>;

const STORED = z.strictObject({
  version: z.literal(3),
  /** For each file, its digest and the keys of all its mutants. */
  files: z.record(z.string(), z.strictObject({ digest: z.string(), keys: z.array(z.string()).readonly() })),
  results: z.array(RESULT),
});
type Stored = z.infer<typeof STORED>;

/** The result of Stryker for a mutant. */
export interface MutantReport {
  readonly status: string;
  readonly statusReason?: string | undefined;
  readonly testsCompleted?: number | undefined;
}

/** `differing` is called only for survivors. Throws RangeError for an unknown status. */
export function outcomeOf({ status, statusReason = '', testsCompleted = 0 }: MutantReport, differing: () => number): Outcome {
  const [by = '', ...detail] = statusReason.split('\n');
  switch (status) {
    case 'Killed':
      return { status: 'killed', by, detail: detail.join('\n'), attempts: testsCompleted };
    case 'Survived':
      return { status: 'survived', attempts: testsCompleted, differing: differing() };
    case 'CompileError':
      return { status: 'refused', detail: statusReason };
    case 'NoCoverage':
      return { status: 'unreached' };
    case 'Timeout':
      return { status: 'killed', by: 'hang', detail: statusReason, attempts: testsCompleted };
    // The process of the run ended several times.
    case 'RuntimeError':
      return { status: 'killed', by: 'crash', detail: statusReason, attempts: testsCompleted };
    default:
      throw new RangeError(`Stryker gave a mutant the unknown status '${status}' (${statusReason})`);
  }
}

export class ResultStore {
  readonly #path: string;
  #stored: Stored;

  private constructor(path: string, stored: Stored) {
    this.#path = path;
    this.#stored = stored;
  }

  /** Throws when the file exists but cannot be read. */
  static read(folder: string): ResultStore {
    const path = join(folder, 'results.json');
    let text: string;
    try {
      text = readFileSync(path, 'utf8');
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
      return new ResultStore(path, { version: 3, files: {}, results: [] });
    }
    const parsed = STORED.safeParse(JSON.parse(text));
    if (!parsed.success)
      throw new Error(`${path} does not have results of mutants (${z.prettifyError(parsed.error)}); delete it and run again`);
    return new ResultStore(path, parsed.data);
  }

  /** Stores which mutants a file has, and deletes the results of all others. */
  note(file: string, keys: readonly string[], text: string): void {
    const digest = digestOf(text);
    const known = new Set(keys);
    this.#write({
      ...this.#stored,
      files: { ...this.#stored.files, [file]: { digest, keys } },
      results: this.#stored.results.filter((result) => result.file !== file || known.has(result.key)),
    });
  }

  /** Replaces an earlier result of the same mutant, but keeps the sample that drew it. */
  put(result: MutantResult): void {
    const { results } = this.#stored;
    const earlier = results.find(({ key }) => key === result.key);
    const sample = result.sample ?? earlier?.sample ?? null;
    this.#write({ ...this.#stored, results: [...results.filter((one) => one !== earlier), { ...result, sample }] });
  }

  /** Mutants and results of the files that have not changed since they were mutated. `textOf` returns undefined for a missing file. */
  current(textOf: (file: string) => string | undefined): {
    readonly keys: ReadonlyMap<string, readonly string[]>;
    readonly results: readonly MutantResult[];
  } {
    const keys = new Map<string, readonly string[]>();
    for (const [file, stored] of Object.entries(this.#stored.files)) {
      const text = textOf(file);
      if (text !== undefined && digestOf(text) === stored.digest) keys.set(file, stored.keys);
    }
    return { keys, results: this.#stored.results.filter(({ file }) => keys.has(file)) };
  }

  #write(stored: Stored): void {
    this.#stored = stored;
    mkdirSync(dirname(this.#path), { recursive: true });
    writeWholeSync(this.#path, `${JSON.stringify(stored, undefined, 1)}\n`);
  }
}

/** Identifies a version of a file. */
export const digestOf = (text: string): string => createHash('sha256').update(text).digest('hex');
