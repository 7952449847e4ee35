/** Which test files the parts `suite-N` of the release run take. They leave out what the gate and the other parts run. */
import { createHash } from 'node:crypto';
import { importsOf, type SourceFile } from '../imports.js';

/** A file that tries more in the full suite runs `whole`. Of the others, only the tests with the tag `full` run. */
export type Selection = 'whole' | 'tagged';

const OF_OTHER_PARTS = /^tools\/manual\/|^bench\/benches\.command\.test\.ts$/;
/** It defines the names of `TRIES_MORE`. */
const EFFORT = 'src/fixtures/effort.ts';
const TRIES_MORE = /\b(?:scaled|isFull|fullOnly|KELPIE_DST_FULL)\b/;
/** It errs towards yes, which costs only an import. */
const HAS_TAG = /'full'|@module-tag full|\bfullUnless\b/;

/** What tests and examples bring with them. All other source is the product. */
const SUPPORT = /^examples\/|\/fixtures\/|\.sim\.ts$/;

/** The file itself, and the support that it loads, directly or through other support. */
function supportOf(path: string, files: ReadonlyMap<string, SourceFile>, seen = new Set<string>()): readonly SourceFile[] {
  const file = files.get(path);
  if (file === undefined || seen.has(path)) return [];
  seen.add(path);
  const loaded = importsOf(file).flatMap(({ target, typesOnly }) => (target === undefined || typesOnly ? [] : [target]));
  return [file, ...loaded.flatMap((target) => (SUPPORT.test(target) ? supportOf(target, files, seen) : []))];
}

export function releaseFiles(sources: readonly SourceFile[]): Record<Selection, readonly string[]> {
  const files = new Map(sources.map((file) => [file.path, file]));
  const selected: Record<Selection, string[]> = { whole: [], tagged: [] };
  for (const { path } of sources) {
    if (!path.endsWith('.test.ts') || OF_OTHER_PARTS.test(path)) continue;
    const own = supportOf(path, files).filter((file) => file.path !== EFFORT);
    if (own.some(({ text }) => TRIES_MORE.test(text))) selected.whole.push(path);
    else if (own.some(({ text }) => HAS_TAG.test(text))) selected.tagged.push(path);
  }
  return selected;
}

/** From 1 on. A new file moves no other one to another part. */
export const partOf = (path: string, parts: number): number => (createHash('sha256').update(path).digest().readUInt32BE() % parts) + 1;
