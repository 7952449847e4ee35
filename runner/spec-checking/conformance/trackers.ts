/** Makes a tracker for each mapping. State graphs are loaded once in each thread. */
import { readFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import type { Mapping } from '../../../src/core/mapping.js';
import { loading } from '../../../src/sim/guard/gate.js';
import { type CacheOptions, cachedGraph, graphFile, hasGraph, packagedGraphs } from '../model-checkers/graph-cache.js';
import { decodeGraph } from '../model-checkers/graph-file.js';
import { ModelCheckError } from '../model-checkers/model-check-error.js';
import { UsageError } from '../../../src/core/usage-error.js';
import { readMainSpecs, type Spec } from '../model-checkers/spec-catalogue.js';
import type { StateGraph } from '../model-checkers/state-graph.js';
import { type LateTracker, Tracker } from './tracker.js';
import type { Model } from '../../../src/core/tla.js';

const made = new WeakMap<Mapping, Promise<Tracker>>();

/** The trackers of this thread for the mappings of one run, in their order. Rejects when `trackerOf` does, and for a module that is named twice. */
export async function trackersOf(mappings: readonly Mapping[]): Promise<readonly Tracker[]> {
  const trackers: Tracker[] = [];
  for (const mapping of mappings) {
    if (trackers.some(({ module }) => module === mapping.module))
      throw new UsageError(`a scenario has the spec ${mapping.module} twice; name it only once, in the simulation, its test or the config`);
    trackers.push(await trackerOf(mapping));
  }
  return trackers;
}

/** The tracker of this thread. Rejects with UsageError when the spec has no graph, and when the mapping does not fit it. */
export function trackerOf(mapping: Mapping): Promise<Tracker> {
  const known = made.get(mapping);
  if (known !== undefined) return known;
  const making = makeTracker(mapping);
  made.set(mapping, making);
  // After an error, the next call tries again.
  making.catch(() => made.delete(mapping));
  return making;
}

async function makeTracker(mapping: Mapping): Promise<Tracker> {
  try {
    return new Tracker(await cachedGraph(modelOf(mapping)), mapping);
  } catch (error) {
    throw error instanceof ModelCheckError || error instanceof RangeError ? new UsageError(error.message) : error;
  }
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
  const models = new Map(mappings.map(modelOf).map((model) => [model.module, model])).values();
  const explore = async (): Promise<void> => {
    for (const model of models) {
      ends.throwIfAborted();
      if (await hasGraph(model, cache)) continue;
      onExplore(model.module);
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
  return mappings.map((mapping) => {
    const file = join(packagedGraphs(), graphFile(modelOf(mapping)));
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

/** Throws RangeError for a mapping without a model that names no spec of the package. */
function modelOf({ model, module }: Mapping): Model {
  if (model !== undefined) return model;
  specs ??= readMainSpecs();
  const spec = specs.find((one) => one.module === module);
  if (spec === undefined)
    throw new RangeError(`the mapping of ${module} has no module in specs/; add ${module}.tla, or remove the mapping`);
  return spec.good.model;
}
