/** Which test files the parts `suite-N` of the release run take. They leave out what the gate and the other parts run. */
import { createHash } from 'node:crypto';
import { posix } from 'node:path';
import type { SourceFile } from '../imports.js';
import { publicTests, supportOf } from '../previous-release/public-tests.js';

/** A file that tries more in the full suite runs `whole`. Of the others, only the tests with the tag `full` run. */
export type Selection = 'whole' | 'tagged';

const OF_OTHER_PARTS = /^tools\/manual\/|^bench\/benches\.command\.test\.ts$/;
/** It defines the names of `TRIES_MORE`. */
const EFFORT = 'src/fixtures/effort.ts';
const TRIES_MORE = /\b(?:scaled|isFull|fullOnly|KELPIE_DST_FULL)\b/;
/** It errs towards yes, which costs only an import. */
const HAS_TAG = /'full'|@module-tag full|\bfullUnless\b/;

export interface Checkout {
  readonly sources: readonly SourceFile[];
  /** The source files of the package's entries. */
  readonly entries: readonly string[];
  /** The paths that differ from the previous release. */
  readonly changed: readonly string[];
}

export function releaseFiles({ sources, entries, changed }: Checkout): Record<Selection, readonly string[]> {
  const files = new Map(sources.map((file) => [file.path, file]));
  const released = new Set(publicTests(sources, entries));
  const selected: Record<Selection, string[]> = { whole: [], tagged: [] };
  for (const { path } of sources) {
    if (!path.endsWith('.test.ts') || OF_OTHER_PARTS.test(path)) continue;
    const own = supportOf(path, files).filter((file) => file.path !== EFFORT);
    // Tests also name fixtures and examples by their paths.
    const inputs = [...own.map((file) => file.path), ...own.map((file) => directoryOfInputs(file.path))];
    // The parts `previous-N` run this very test, against the packed package.
    if (released.has(path) && !changed.some((one) => inputs.some((input) => one.startsWith(input)))) continue;
    if (own.some(({ text }) => TRIES_MORE.test(text))) selected.whole.push(path);
    else if (own.some(({ text }) => HAS_TAG.test(text))) selected.tagged.push(path);
  }
  return selected;
}

function directoryOfInputs(path: string): string {
  const directory = posix.dirname(path);
  return path.startsWith('examples/') ? `${directory}/` : `${directory}/fixtures/`;
}

/** From 1 on. A new file moves no other one to another part. */
export const partOf = (path: string, parts: number): number => (createHash('sha256').update(path).digest().readUInt32BE() % parts) + 1;
