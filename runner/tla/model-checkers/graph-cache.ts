/**
 * Finds the state graph of a model. The graphs of the specs of this package come with it. Others are explored once and kept on disk, so that
 * all threads and commands share them; where no folder is writable, the threads of one process share them in memory. A graph is found by the
 * digest of its model, so a changed spec never meets an old graph.
 */
import { createHash } from 'node:crypto';
import { mkdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads';
import { cacheFolder } from '../../files/cache-folder.js';
import { writeWhole } from '../../files/write-whole.js';
import { decodeGraph, encodeGraph } from './graph-file.js';
import type { CheckOptions, GraphExplorer } from './model-checker.js';
import { packageRoot } from './package-root.js';
import type { StateGraph } from './state-graph.js';
import type { Model } from '../../../src/core/tla.js';

/** Must change with the format of the file, and with what a graph has for the same model. */
const FORMAT = 7;

export interface CacheOptions extends CheckOptions {
  /** Folder for the graphs that are explored here; in the cache of the user when absent. */
  readonly folder?: string;
  /** Folder of the graphs that come with the package. It is never written. */
  readonly packaged?: string;
  /** Explores a graph that is not stored yet; the embedded engine when absent. Both engines number states and steps in the same way. */
  readonly checker?: GraphExplorer;
  /** Called when a graph was explored and cannot be kept on disk. */
  readonly onUnstored?: (folder: string, error: Error) => void;
}

/** Where `npm run generate -- graphs` writes the graphs of the specs of this package. */
export const packagedGraphs = (): string => join(packageRoot(), 'specs', 'graphs');

/** Digest of the model, without regard to line endings. */
export function graphDigest({ module, source, config, others = [] }: Model): string {
  return createHash('sha256')
    .update(JSON.stringify([FORMAT, module, source, config, ...others]).replaceAll('\\r\\n', '\\n'))
    .digest('hex');
}

export const graphFile = (model: Model): string => `${graphDigest(model)}.gz`;

/** Whether there is a graph that can be read. Otherwise, `cachedGraph` explores it. */
export async function hasGraph(model: Model, options: Pick<CacheOptions, 'folder' | 'packaged'> = {}): Promise<boolean> {
  return (await readGraph(model, options)) !== undefined;
}

/** Reads the graph, or explores and keeps it. Rejects when `GraphExplorer.graph` does. */
export async function cachedGraph(model: Model, options: CacheOptions = {}): Promise<StateGraph> {
  const stored = await readGraph(model, options);
  if (stored !== undefined) return stored;
  const checker = options.checker ?? (await import('./embedded.js')).embeddedChecker;
  const graph = await checker.graph(model, options);
  await keep(model, encodeGraph(graph), options);
  return graph;
}

/** What `find` says about a model, which takes an exploration. It is kept like a graph, under the name `subject`. */
export async function cachedFinding(model: Model, subject: string, find: () => Promise<string>): Promise<string> {
  const file = `${graphDigest(model)}.${subject}`;
  const known = getEnvironmentData(file) ?? (await readFile(join(ownFolder({}), file), 'utf8').catch(() => undefined));
  if (typeof known === 'string') return known;
  const finding = await find();
  setEnvironmentData(file, finding);
  await mkdir(ownFolder({}), { recursive: true })
    .then(() => writeWhole(join(ownFolder({}), file), finding))
    .catch(() => undefined);
  return finding;
}

const ownFolder = ({ folder }: Pick<CacheOptions, 'folder'>): string => folder ?? join(cacheFolder(), 'graphs');

/** The first readable copy. */
async function readGraph(model: Model, options: Pick<CacheOptions, 'folder' | 'packaged'>): Promise<StateGraph | undefined> {
  const file = graphFile(model);
  for (const folder of [options.packaged ?? packagedGraphs(), ownFolder(options)]) {
    try {
      return decodeGraph(await readFile(join(folder, file)));
    } catch {
      // Missing or damaged: the next one.
    }
  }
  const shared = getEnvironmentData(file);
  return shared instanceof SharedArrayBuffer ? decodeGraph(new Uint8Array(shared)) : undefined;
}

async function keep(model: Model, bytes: Buffer, options: CacheOptions): Promise<void> {
  const folder = ownFolder(options);
  try {
    await mkdir(folder, { recursive: true });
    await writeWhole(join(folder, graphFile(model)), bytes);
  } catch (error) {
    // Threads that start later inherit it. They would take so long to explore it that their runs would count as hung.
    const shared = new SharedArrayBuffer(bytes.length);
    new Uint8Array(shared).set(bytes);
    setEnvironmentData(graphFile(model), shared);
    options.onUnstored?.(folder, error as Error);
  }
}
