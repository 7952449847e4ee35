/**
 * Positions of bundled programs in the stacks of errors, as the user wrote them. Node finds them itself, unless a test runner formats the stacks,
 * which knows only the files that it has loaded.
 */
import { SourceMap, type SourceMapPayload } from 'node:module';
import { dirname, resolve } from 'node:path';

type Format = (error: Error, sites: NodeJS.CallSite[]) => unknown;

const maps = new Map<string, SourceMap>();
const INLINE_MAP = /^\/\/# sourceMappingURL=data:application\/json;base64,(\S+)/;

/** Keeps the source map of a bundle: the comment at its end. */
export function keepPositions(bundle: string, comment: string): void {
  const { prepareStackTrace } = Error;
  const [, encoded] = INLINE_MAP.exec(comment) ?? [];
  if (prepareStackTrace === undefined || encoded === undefined) return;
  maps.set(bundle, new SourceMap(JSON.parse(Buffer.from(encoded, 'base64').toString()) as SourceMapPayload));
  if (maps.size > 1) return;
  const format: Format = prepareStackTrace;
  Error.prepareStackTrace = (error, sites) => format(error, sites.map(original));
}

function original(site: NodeJS.CallSite): NodeJS.CallSite {
  const bundle = site.getFileName() ?? '';
  const entry = maps.get(bundle)?.findEntry((site.getLineNumber() ?? 1) - 1, (site.getColumnNumber() ?? 1) - 1);
  if (entry === undefined || !('originalSource' in entry)) return site;
  const file = resolve(dirname(bundle), entry.originalSource);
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
