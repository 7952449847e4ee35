/** Applies edits to the source of the built-in project's runtime. */
import { readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { MagicString } from 'magic-string';
import { type Edit, EDITED_DIRECTORY } from '../../../src/core/known-bug.js';
import { UsageError } from '../../../src/core/usage-error.js';
import { packageRoot } from '../../tla/model-checkers/package-root.js';

export const pathOfEdit = ({ file }: Pick<Edit, 'file'>): string => join(packageRoot(), EDITED_DIRECTORY, file);

/**
 * The edited files by their paths. Each ends with a source map, so that reports name the lines of the unedited file. Throws UsageError for an
 * edit that does not fit.
 */
export function editedSources(edits: readonly Edit[]): ReadonlyMap<string, string> {
  const sources = new Map<string, string>();
  for (const [path, ofFile] of Map.groupBy(edits, pathOfEdit)) {
    const source = readFileSync(path, 'utf8');
    const edited = new MagicString(source);
    for (const { file, original, replacement } of ofFile) {
      if (original === '') {
        edited.append(replacement);
        continue;
      }
      const times = source.split(original).length - 1;
      if (times !== 1) {
        throw new UsageError(
          `an edit no longer fits ${EDITED_DIRECTORY}/${file}: '${original}' must occur once, and occurs ${times} times; adapt the edit`,
        );
      }
      const start = source.indexOf(original);
      edited.overwrite(start, start + original.length, replacement);
    }
    const map = edited.generateMap({ source: basename(path), hires: 'boundary' });
    sources.set(path, `${edited.toString()}\n//# sourceMappingURL=${map.toUrl()}\n`);
  }
  return sources;
}
