/** Makes a tracker for each mapping. State graphs are loaded once in each thread. */
import { readFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import type { Mapping } from '../../../src/core/mapping.js';
import { loading } from '../../../src/sim/guard/gate.js';
import { type CacheOptions, cachedGraph, graphFile, hasGraph, packagedGraphs } from '../model-checkers/graph-cache.js';
import { decodeGraph } from '../model-checkers/graph-file.js';
import { readMainSpecs, type Spec } from '../model-checkers/spec-catalogue.js';
import type { StateGraph } from '../model-checkers/state-graph.js';
import { type LateTracker, Tracker } from './tracker.js';
import type { Model } from '../../../src/core/tla.js';

const made = new WeakMap<readonly Mapping[], Promise<readonly Tracker[]>>();

/**
 * The trackers of this thread, in the order of the mappings. Rejects when `ModelChecker.graph` does, and with a RangeError when a mapping
 * does not fit its spec.
 */
export function trackersOf(mappings: readonly Mapping[]): Promise<readonly Tracker[]> {
  const known = made.get(mappings);
  if (known !== undefined) return known;
  const making = makeTrackers(mappings);
  made.set(mappings, making);
  // After an error, the next call tries again.
  making.catch(() => made.delete(mappings));
  return making;
}

async function makeTrackers(mappings: readonly Mapping[]): Promise<readonly Tracker[]> {
  const trackers: Tracker[] = [];
  for (const { mapping, model } of withModels(mappings)) trackers.push(new Tracker(await cachedGraph(model), mapping));
  return trackers;
}

/** The tracker of one mapping. Rejects when `trackersOf` does. */
export async function trackerOf(mapping: Mapping): Promise<Tracker> {
  const [only] = await makeTrackers([mapping]);
  return only as Tracker; // one for each mapping
}

/**
 * Explores the state graphs that neither the package nor this machine has, one on each processor. A command calls this before it starts threads, so
 * that they do not all explore the same graphs. `onExplore` is called before each. Rejects when `ModelChecker.graph` does, after all have
 * ended.
 */
export async function prepareGraphs(
  mappings: readonly Mapping[],
  {
    onExplore,
    signal,
    ...cache
  }: { readonly onExplore: (module: string) => void } & Pick<CacheOptions, 'checker' | 'folder' | 'packaged' | 'onUnstored' | 'signal'>,
): Promise<void> {
  const failing = new AbortController();
  const ends = signal === undefined ? failing.signal : AbortSignal.any([signal, failing.signal]);
  const models = withModels(mappings).values();
  const explore = async (): Promise<void> => {
    for (const { mapping, model } of models) {
      ends.throwIfAborted();
      if (await hasGraph(model, cache)) continue;
      onExplore(mapping.module);
      await cachedGraph(model, { ...cache, signal: ends });
    }
  };
  const workers = Array.from({ length: availableParallelism() }, () => explore());
  for (const worker of workers) worker.catch((error: unknown) => failing.abort(error));
  await Promise.allSettled(workers);
  await Promise.all(workers);
}

export class DamagedGraph extends Error {}

/**
 * For a thread with one run, which needs few of the graphs: each is unpacked at its first use. Throws if the package lacks a graph, as it does
 * for a spec that was changed. `make` throws DamagedGraph for one that cannot be read.
 */
export function packagedTrackers(mappings: readonly Mapping[]): readonly LateTracker[] {
  return withModels(mappings).map(({ mapping, model }) => {
    const file = join(packagedGraphs(), graphFile(model));
    const bytes = readFileSync(file);
    const unpack = (): StateGraph => {
      try {
        return decodeGraph(bytes);
      } catch {
        throw new DamagedGraph(`'${file}' is damaged; delete it, or install kelpie-dst again`);
      }
    };
    return { mapping, make: () => new Tracker(loading(unpack), mapping) };
  });
}

/** Of this thread. */
let specs: readonly Spec[] | undefined;

function withModels(mappings: readonly Mapping[]): readonly { readonly mapping: Mapping; readonly model: Model }[] {
  return mappings.map((mapping) => {
    if (mapping.model !== undefined) return { mapping, model: mapping.model };
    specs ??= readMainSpecs();
    const spec = specs.find(({ module }) => module === mapping.module);
    if (spec === undefined)
      throw new RangeError(`the mapping of ${mapping.module} has no module in specs/; add ${mapping.module}.tla, or remove the mapping`);
    return { mapping, model: spec.good.model };
  });
}
