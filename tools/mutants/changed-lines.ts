/** Reads the output of `git diff --unified=0`. */

/** The added and changed lines of each file. For a deletion, they are the two lines around it. */
export function changedLines(diff: string): ReadonlyMap<string, ReadonlySet<number>> {
  const files = new Map<string, Set<number>>();
  let lines = new Set<number>();
  for (const [, file, first, count = '1'] of diff.matchAll(/^(?:\+\+\+ b\/(.+)|@@ \S+ \+(\d+)(?:,(\d+))? @@.*)$/gm)) {
    if (file !== undefined) {
      lines = new Set();
      files.set(file, lines);
    } else if (first !== '0') for (let nth = 0; nth < (Number(count) || 2); nth++) lines.add(Number(first) + nth);
  }
  return files;
}
