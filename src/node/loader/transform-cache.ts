/** Keeps the results of transforms on the disk, by the content of their input. A cache that cannot be read or written only costs time. */
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { threadId } from 'node:worker_threads';

/** Raise it when a transform gives another result for the same input, also after an upgrade of its libraries. */
const FORMAT = 11;

export class TransformCache {
  readonly #folder: string | undefined;

  /** A project without `node_modules` gets no cache. */
  constructor(root: string) {
    const packages = join(root, 'node_modules');
    this.#folder = existsSync(packages) ? join(packages, '.cache', 'kelpie-dst', `modules-${FORMAT}`) : undefined;
  }

  /** @param input everything on which the result depends. The result must be plain JSON. */
  get<T>(input: readonly string[], transform: () => T): T {
    if (this.#folder === undefined) return transform();
    const hash = createHash('sha256');
    for (const part of input) hash.update(part).update('\0');
    const file = join(this.#folder, `${hash.digest('hex').slice(0, 32)}.json`);
    try {
      if (existsSync(file)) return JSON.parse(readFileSync(file, 'utf8')) as T;
    } catch {
      // It is written again.
    }
    const result = transform();
    try {
      mkdirSync(this.#folder, { recursive: true });
      const own = `${file}.${process.pid}.${threadId}`;
      writeFileSync(own, JSON.stringify(result));
      renameSync(own, file);
    } catch {
      // The project is read-only.
    }
    return result;
  }
}
