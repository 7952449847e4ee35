/**
 * Keeps bundles of edited sources for other threads and later commands. A bundle replaces the one with the same name, so a change
 * of the sources does not make the cache grow.
 */
import { hash } from 'node:crypto';
import { accessSync, constants, mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { up as findUp } from 'empathic/find';
import { cacheFolder } from '../../files/cache-folder.js';
import { writeWhole } from '../../files/write-whole.js';
import { packageRoot } from '../../tla/model-checkers/package-root.js';

export interface Bundle {
  readonly code: string;
  readonly map: string;
  /** Its source files, relative to the root of the package. */
  readonly inputs: readonly string[];
}

/** The first line of a cached file, as JSON. The code follows. */
interface Header {
  readonly inputs: readonly string[];
  readonly digest: string;
}

/** What decides the code of a bundle besides its inputs. The manifest has the version of the bundler. */
const TOOLING = ['package.json', ...['assertion-values', 'edited-bundle', 'edited-source'].map((name) => `runner/cases/edits/${name}.ts`)];
const ADDRESS = /\/dist\/edited-(\w+)\.js$/;

/** By path. A thread reads each source once, since its own code does not change either. */
const sourceDigests = new Map<string, string>();
/** The source maps of the bundles that could not be cached, by name. */
const uncachedMaps = new Map<string, string>();

let chosenDirectory: string | undefined;

function isWritable(path: string): boolean {
  try {
    mkdirSync(path, { recursive: true });
    accessSync(path, constants.W_OK);
    return true;
  } catch {
    return false;
  }
}

/** In the `node_modules` of the installation, or in the user's cache if that is read-only. Throws if both are. */
function directory(): string {
  if (chosenDirectory !== undefined) return chosenDirectory;
  const packages = findUp('node_modules', { cwd: packageRoot() });
  const caches = [...(packages === undefined ? [] : [join(packages, '.cache', 'kelpie-dst')]), cacheFolder()];
  chosenDirectory = caches.map((cache) => join(cache, 'edited')).find(isWritable);
  if (chosenDirectory === undefined) throw new Error(`none of ${caches.join(', ')} is writable`);
  return chosenDirectory;
}

const digestOfSource = (path: string): string =>
  sourceDigests.getOrInsertComputed(path, () => hash('sha1', readFileSync(join(packageRoot(), path))));

/** It covers the code too, because a restored cache may have a damaged file. */
const digestOf = (inputs: readonly string[], code: string): string =>
  hash('sha1', [...TOOLING, ...inputs].map(digestOfSource).join() + code);

/** The address of a bundle in stack traces. No file is there, but its frames count as those of the build. */
export const addressOfBundle = (name: string): string => pathToFileURL(join(packageRoot(), 'dist', `edited-${name}.js`)).href;

/** Undefined unless the cache has this bundle, made from today's sources. */
export function cachedCode(name: string): string | undefined {
  try {
    const text = readFileSync(join(directory(), `${name}.js`), 'utf8');
    const end = text.indexOf('\n');
    const { inputs, digest } = JSON.parse(text.slice(0, end)) as Header;
    const code = text.slice(end + 1);
    return digest === digestOf(inputs, code) ? code : undefined;
  } catch {
    // The file or one of its inputs is missing, or the header is damaged.
    return undefined;
  }
}

/** Never rejects: without a writable cache, each thread makes its own bundle. */
export async function cacheBundle(name: string, { code, map, inputs }: Bundle): Promise<void> {
  try {
    const header: Header = { inputs, digest: digestOf(inputs, code) };
    await writeWhole(join(directory(), `${name}.map`), map);
    await writeWhole(join(directory(), `${name}.js`), `${JSON.stringify(header)}\n${code}`);
  } catch {
    uncachedMaps.set(name, map);
  }
}

/** Undefined if the address is not that of such a bundle. Throws if its map is missing. */
export function editedSourceMap(address: string): string | undefined {
  const [, name] = ADDRESS.exec(address) ?? [];
  return name === undefined ? undefined : (uncachedMaps.get(name) ?? readFileSync(join(directory(), `${name}.map`), 'utf8'));
}
