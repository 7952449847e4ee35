/**
 * Rewrites stack frames in the bundled code of this package to its source files. Node does that only for modules that are loaded after source
 * maps were enabled, and then parses every map at the start, which adds a tenth to a small run.
 */
import { readFileSync } from 'node:fs';
import { SourceMap, type SourceMapPayload, type SourceMapping } from 'node:module';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { packageRoot } from '../tla/model-checkers/package-root.js';
import { editedSourceMap } from '../cases/edits/bundle-cache.js';

const OWN = packageRoot();
const BUILT = `${pathToFileURL(OWN).href}/dist/`;
/** Vitest names files by their paths. */
const PLACE = /(?<=\(|at (?:async )?)((?:file:\/\/|\/|[a-z]:[\\/]).*?\.js)(?:\?\S*?)?:(\d+):(\d+)(?=\)?$)/gim;

/** By the address of a bundled file. The build and the known bugs have a fixed number of them. */
const maps = new Map<string, SourceMap | undefined>();

function mapOf(url: string): SourceMap | undefined {
  if (!maps.has(url)) {
    try {
      maps.set(url, new SourceMap(JSON.parse(editedSourceMap(url) ?? readFileSync(new URL(`${url}.map`), 'utf8')) as SourceMapPayload));
    } catch {
      // The frame is still of use as it is.
      maps.set(url, undefined);
    }
  }
  return maps.get(url);
}

/** Code that the bundler added has an empty entry. */
const isMapping = (entry: Partial<SourceMapping> | undefined): entry is SourceMapping => entry?.originalSource !== undefined;

/** @param text has lines of a stack trace. In a simulated process, call this `unguarded`: it reads files. */
export const withSourceFiles = (text: string): string =>
  text.replace(PLACE, (place, address: string, line: string, column: string) => {
    const url = address.startsWith('file:') ? address : pathToFileURL(address).href;
    const entry = url.startsWith(BUILT) ? mapOf(url)?.findEntry(Number(line) - 1, Number(column) - 1) : undefined;
    if (!isMapping(entry)) return place;
    return `${fileURLToPath(new URL(entry.originalSource, url))}:${entry.originalLine + 1}:${entry.originalColumn + 1}`;
  });
