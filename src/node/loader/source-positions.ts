/**
 * Positions of bundled programs in the stacks of errors, as the user wrote them. Node finds them itself, unless a test runner formats the stacks,
 * which knows only the files that it has loaded.
 */
import { SourceMap, type SourceMapPayload } from 'node:module';
import { dirname, resolve } from 'node:path';

type Format = (error: Error, sites: NodeJS.CallSite[]) => unknown;

const maps = new Map<string, SourceMap>();
/** Maps in base64 that nothing has needed yet, by bundle. */
const unread = new Map<string, string>();
let isFormatting = false;
const INLINE_MAP = /^\/\/# sourceMappingURL=data:application\/json;base64,(\S+)/;

/** Keeps the source map of a bundle: the comment at its end. */
export function keepPositions(bundle: string, comment: string): void {
  const { prepareStackTrace } = Error;
  const [, encoded] = INLINE_MAP.exec(comment) ?? [];
  if (encoded === undefined) return;
  unread.set(bundle, encoded);
  if (prepareStackTrace === undefined || isFormatting) return;
  isFormatting = true;
  const format: Format = prepareStackTrace;
  Error.prepareStackTrace = (error, sites) => format(error, sites.map(original));
}

export const hasPositions = (bundle: string): boolean => maps.has(bundle) || unread.has(bundle);

function mapOf(bundle: string): SourceMap | undefined {
  const encoded = unread.get(bundle);
  if (encoded !== undefined) maps.set(bundle, new SourceMap(JSON.parse(Buffer.from(encoded, 'base64').toString()) as SourceMapPayload));
  unread.delete(bundle);
  return maps.get(bundle);
}

/** By bundle. `payload` copies the whole map. */
const sources = new Map<string, readonly string[]>();

/** The files that the map of a bundle leads to. */
export function sourcesIn(bundle: string): readonly string[] {
  const known = sources.get(bundle) ?? (mapOf(bundle)?.payload.sources ?? []).map((source) => resolve(dirname(bundle), source ?? ''));
  sources.set(bundle, known);
  return known;
}

/** Where a frame is in the code as it was written, from 0. Undefined for a frame that is in no bundle. Reads the current directory. */
export function originalOf(site: NodeJS.CallSite): { file: string; originalLine: number; originalColumn: number } | undefined {
  const bundle = site.getFileName() ?? '';
  const entry = mapOf(bundle)?.findEntry((site.getLineNumber() ?? 1) - 1, (site.getColumnNumber() ?? 1) - 1);
  if (entry === undefined || !('originalSource' in entry) || entry.originalSource === undefined) return undefined;
  return { ...entry, file: resolve(dirname(bundle), entry.originalSource) };
}

function original(site: NodeJS.CallSite): NodeJS.CallSite {
  const entry = originalOf(site);
  if (entry === undefined) return site;
  const { file } = entry;
  const position: Readonly<Record<PropertyKey, () => unknown>> = {
    getFileName: () => file,
    getScriptNameOrSourceURL: () => file,
    getLineNumber: () => entry.originalLine + 1,
    getColumnNumber: () => entry.originalColumn + 1,
    toString: () => `${site.getFunctionName() ?? '<anonymous>'} (${file}:${entry.originalLine + 1}:${entry.originalColumn + 1})`,
  };
  // The methods of a call site accept no other receiver.
  return new Proxy(site, {
    get(target, key) {
      if (Object.hasOwn(position, key)) return position[key];
      const value: unknown = Reflect.get(target, key);
      return typeof value === 'function' ? (value.bind(target) as unknown) : value;
    },
  });
}
