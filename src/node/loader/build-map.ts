/** The source map that a project's own build has written for a file, so that reports, stacks and coverage name `src/main.ts` for `dist/main.js`. */
import { existsSync, readFileSync } from 'node:fs';
import { basename, dirname, relative, resolve } from 'node:path';
import { unescape } from 'node:querystring';
import { fileURLToPath } from 'node:url';
import { up as upwards } from 'empathic/walk';
import type { SourceMapSegment, TraceMap } from '@jridgewell/trace-mapping';
import { library } from './libraries.js';
import { isPackaged } from './resolution.js';

/** Only other such comments may follow it, as that for a debug id. */
const MAP_COMMENT = /^\/\/# sourceMappingURL=(?:data:application\/json;(?:charset=utf-?8;)?base64,(\S+)|(\S+))(?:\s+\/\/#.*)*\s*$/i;
const SCRIPT = /\.(?:[cm]?[jt]s|[jt]sx)$/;
/** As in `webpack://shop/./src/a.ts`, `webpack://_N_E/(rsc)/./app/a.ts` and `turbopack:///[project]/app/a.ts`. What follows starts at the project. */
const OF_BUNDLER = /^[\w-]{2,}:\/\/(?:@[^/]*\/)?[^/]*\/(?:\[project\]\/|\([\w-]+\)\/(?=\.))?/;

export interface BuildMap {
  /** The text of its file. */
  readonly json: string;
  /** For each of its sources, a path relative to the built file. Null for code of the bundler, and for a file that is missing. */
  readonly sources: readonly (string | null)[];
}

interface MapFile {
  readonly sources?: readonly (string | null)[];
  readonly sourceRoot?: string;
  readonly sections?: readonly { readonly map: MapFile }[];
}

/** Where a source may be. Bundlers write URLs, some with escapes, and some with the query of a loader. */
function candidatesOf(source: string, directory: string): readonly string[] {
  if (source.startsWith('file:')) return URL.canParse(source) && source.startsWith('file:///') ? [fileURLToPath(source)] : [];
  const bare = source.replace(OF_BUNDLER, '').replace(/\?[^/]*$/, '');
  const names = [bare, unescape(bare)];
  const starts = OF_BUNDLER.test(source) ? upwards(directory).filter((one) => existsSync(resolve(one, 'package.json'))) : [directory];
  return starts.flatMap((start) => names.map((name) => resolve(start, name)));
}

/** Packages rarely ship the sources that their own maps name, but the path still tells whose code it is. */
function fileOf(source: string, directory: string, built: string): string | undefined {
  const candidates = candidatesOf(source, directory);
  return candidates.find((path) => path !== built && SCRIPT.test(path) && existsSync(path)) ?? candidates.find(isPackaged);
}

/** The map without sections. Its sources are numbered in the order of `sourcesOf`. */
function flattened(json: string): TraceMap {
  let nth = 0;
  const numbered = (map: MapFile): object =>
    map.sections === undefined
      ? { names: [], ...map, sourceRoot: undefined, sourcesContent: undefined, sources: map.sources?.map(() => String(nth++)) }
      : { ...map, sections: map.sections.map((section) => ({ ...section, map: numbered(section.map) })) };
  return new (library('@jridgewell/trace-mapping').FlattenMap)(numbered(JSON.parse(json) as MapFile) as never);
}

function sourcesOf({ sections, sources = [], sourceRoot = '' }: MapFile): readonly string[] {
  if (sections !== undefined) return sections.flatMap(({ map }) => sourcesOf(map));
  const root = sourceRoot === '' || sourceRoot.endsWith('/') ? sourceRoot : `${sourceRoot}/`;
  return sources.map((source) => (/^(?:\/|[\w-]+:)/.test(source ?? '') ? (source ?? '') : `${root}${source ?? ''}`));
}

/** Undefined if the map is missing or leads to no file: the built file then tells a reader more. */
export function buildMapOf(real: string, source: string): BuildMap | undefined {
  const [comment, inline, url] = MAP_COMMENT.exec(source.slice(Math.max(0, source.lastIndexOf('//# sourceMappingURL=')))) ?? [];
  if (comment === undefined) return undefined;
  try {
    const file = url === undefined ? real : resolve(dirname(real), unescape(url));
    const json = (inline === undefined ? readFileSync(file) : Buffer.from(inline, 'base64')).toString();
    const paths = sourcesOf(JSON.parse(json) as MapFile).map((one) => fileOf(one, dirname(file), real));
    if (paths.every((path) => path === undefined)) return undefined;
    return { json, sources: paths.map((path) => (path === undefined ? null : relative(dirname(real), path))) };
  } catch {
    // Node runs a file with a damaged map too.
    return undefined;
  }
}

/** As a plain map in JSON. Code without a source file keeps its place in the built file. Undefined if the map is damaged. */
export function plainMapOf({ json, sources }: BuildMap, real: string): string | undefined {
  try {
    const map = flattened(json);
    const placed = (segment: SourceMapSegment, line: number): SourceMapSegment => {
      const [column, index] = segment;
      return index === undefined || sources[index] === null ? [column, sources.length, line, column] : segment;
    };
    const lines = library('@jridgewell/trace-mapping').decodedMappings(map);
    const mappings = lines.map((segments, line) => segments.map((segment) => placed(segment, line)));
    return JSON.stringify({ version: 3, sources: [...sources, null].map((one) => one ?? basename(real)), names: map.names, mappings });
  } catch {
    return undefined;
  }
}
