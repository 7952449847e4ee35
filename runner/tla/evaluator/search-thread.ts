/** The thread of one search. It has a bound on its memory and a deep stack, and can be ended at any time. */
import { parentPort, workerData } from 'node:worker_threads';
import type { Model, TlaState } from '../../../src/core/tla.js';
import { ModelCheckError, type ModelCheckErrorCode } from '../model-checkers/model-check-error.js';
import type { Bounds, SearchProgress } from '../model-checkers/model-checker.js';
import { checkModel, exploreModel, nameSteps } from './search.js';

export interface SearchOrder {
  readonly job: keyof SearchResults;
  readonly model: Model;
  readonly bounds: Bounds;
  readonly traceless: boolean;
  /** For the job `names`. */
  readonly path: readonly TlaState[];
}

export interface SearchResults {
  readonly check: ReturnType<typeof checkModel>;
  readonly graph: ReturnType<typeof exploreModel>;
  readonly names: ReturnType<typeof nameSteps>;
}

export type SearchMessage =
  | { readonly progress: SearchProgress }
  | { readonly result: SearchResults[keyof SearchResults] }
  | { readonly code: ModelCheckErrorCode; readonly message: string };

const { job, model, bounds, traceless, path } = workerData as SearchOrder;
const send = (message: SearchMessage): void => parentPort?.postMessage(message);
const options = { bounds, traceless, onProgress: (progress: SearchProgress) => send({ progress }) };
const jobs = { check: () => checkModel(model, options), graph: () => exploreModel(model, options), names: () => nameSteps(model, path) };

try {
  send({ result: jobs[job]() });
} catch (error) {
  if (!(error instanceof ModelCheckError)) throw error;
  send({ code: error.code, message: error.message });
}
