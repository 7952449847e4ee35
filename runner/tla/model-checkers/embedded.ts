/** The embedded model checker, which needs no installation. Each search runs the evaluator in a thread of its own. */
import { Worker } from 'node:worker_threads';
import type { ActionCall, Model, TlaState } from '../../../src/core/tla.js';
import type { SearchMessage, SearchOrder, SearchResults } from '../evaluator/search-thread.js';
import { memoryBound, ModelCheckError } from './model-check-error.js';
import { type CheckOptions, DEFAULT_BOUNDS, type GraphExplorer } from './model-checker.js';
import { StateGraph } from './state-graph.js';

/** Recursive operators may go tens of thousands of calls deep. */
const STACK_MEGABYTES = 32;

export const embeddedChecker: GraphExplorer = {
  name: 'embedded',
  async check(model, options = {}) {
    const begun = performance.now();
    const found = await inThread('check', model, options);
    return { ...found, seconds: (performance.now() - begun) / 1_000 };
  },
  graph: async (model, options = {}) => StateGraph.fromStored(await inThread('graph', model, options)),
};

/** The action that leads to each state of a path, as far as the evaluator can follow it. Rejects with ModelCheckError. */
export const actionsAlong = (model: Model, path: readonly TlaState[], options: CheckOptions): Promise<readonly (ActionCall | null)[]> =>
  inThread('names', model, options, path);

async function inThread<Job extends keyof SearchResults>(
  job: Job,
  model: Model,
  { bounds = DEFAULT_BOUNDS, signal, traceless = false, onProgress }: CheckOptions,
  path: readonly TlaState[] = [],
): Promise<SearchResults[Job]> {
  signal?.throwIfAborted();
  const thread = new Worker(new URL('../evaluator/search-thread.js', import.meta.url), {
    workerData: { job, model, bounds, traceless, path } satisfies SearchOrder,
    execArgv: [],
    resourceLimits: { maxOldGenerationSizeMb: bounds.megabytes, stackSizeMb: STACK_MEGABYTES },
  });
  const { promise, resolve, reject } = Promise.withResolvers<SearchResults[Job]>();
  const failed = (why: string): ModelCheckError => new ModelCheckError('engine-failed', `the embedded model checker failed: ${why}`);
  const late = `the embedded model checker did not finish within ${bounds.seconds} s; allow more time, or check a smaller model`;
  const deadline = setTimeout(() => reject(new ModelCheckError('time-bound', late)), bounds.seconds * 1_000);
  const abort = (): void => reject(signal?.reason);
  signal?.addEventListener('abort', abort);
  thread.on('message', (message: SearchMessage) => {
    if ('progress' in message) onProgress?.(message.progress);
    else if ('result' in message) resolve(message.result as SearchResults[Job]);
    else reject(new ModelCheckError(message.code, message.message));
  });
  thread.on('error', (error: NodeJS.ErrnoException) =>
    reject(error.code === 'ERR_WORKER_OUT_OF_MEMORY' ? memoryBound(bounds.megabytes) : failed(error.stack ?? error.message)),
  );
  thread.on('exit', (code) => reject(failed(`its thread ended with code ${code}`)));
  try {
    return await promise;
  } finally {
    clearTimeout(deadline);
    signal?.removeEventListener('abort', abort);
    await thread.terminate();
  }
}
