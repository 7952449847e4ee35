/** How the thread of a watched pool begins an order to run cases. */
import { keepAlive } from './pool-thread.js';
import type { Catalogue } from '../../src/core/catalogue.js';
import type { Progress } from './progress.js';
import { loadCatalogue, progressReporter, type Refusal, type Watching } from './simulate-case.js';

export interface Order {
  /** A module that exports `catalogue`. */
  readonly catalogueUrl: string;
}

export interface OpenOrder {
  readonly catalogue: Catalogue;
  /** What a run needs to be watched by the pool. */
  readonly watching: Required<Pick<Watching, 'onProgress' | 'keepAlive'>>;
}

/** Loads the catalogue, and tells the watchdog that the order's one run begins. */
export async function openOrder(order: Order, progress: Progress): Promise<OpenOrder | Refusal> {
  const catalogue = await loadCatalogue(order.catalogueUrl);
  if (typeof catalogue === 'string') return catalogue;
  progress.begin(0);
  return { catalogue, watching: { onProgress: progressReporter(progress), keepAlive } };
}
