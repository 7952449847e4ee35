/** The source map that a project's own build has written for a file, so that reports, stacks and coverage name `src/main.ts` for `dist/main.js`. */
import { existsSync, readFileSync } from 'node:fs';
import { dirname, relative, resolve } from 'node:path';

const MAP_COMMENT = /\/\/# sourceMappingURL=(?:data:application\/json;(?:charset=utf-?8;)?base64,(\S+)|(\S+))\s*$/;
const SCRIPT = /\.(?:[cm]?[jt]s|[jt]sx)$/;

interface MapFile {
  readonly sources: readonly string[];
  readonly sourceRoot?: string;
  readonly names?: readonly string[];
  readonly mappings?: unknown;
}

/** In JSON, with sources relative to the file. Undefined if the map or one of its scripts is missing: the built file then tells a reader more. */
export function buildMapOf(real: string, source: string): string | undefined {
  const [comment, inline, url] = MAP_COMMENT.exec(source) ?? [];
  if (comment === undefined) return undefined;
  try {
    const file = url === undefined ? real : resolve(dirname(real), decodeURIComponent(url));
    const bytes = inline === undefined ? readFileSync(file) : Buffer.from(inline, 'base64');
    const { sources, sourceRoot, names = [], mappings } = JSON.parse(bytes.toString()) as MapFile;
    const paths = sources.map((one) => resolve(dirname(file), sourceRoot ?? '', one));
    if (typeof mappings !== 'string' || paths.length === 0 || !paths.every((one) => SCRIPT.test(one) && existsSync(one))) return undefined;
    return JSON.stringify({ version: 3, sources: paths.map((one) => relative(dirname(real), one)), names, mappings });
  } catch {
    // Node runs a file with a damaged map too.
    return undefined;
  }
}
