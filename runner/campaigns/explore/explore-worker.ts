/** Thread of a search: does one run for each order. */
import { startOrder } from '../../runs/pool-thread.js';
import { loadCatalogue, type Refusal, progressReporter } from '../../runs/simulate-case.js';
import type { BatchProgressBuffers } from '../../runs/batch-progress.js';
import { type Explored, exploreRun } from './explored-run.js';
import type { Route } from './odometer.js';
import { StateTable } from './state-table.js';
import type { Search } from './search.js';

export interface ExploreOrder {
  readonly search: Search;
  readonly route: Route;
  readonly batchProgress: BatchProgressBuffers;
  /** Buffer of the table of states that were searched. */
  readonly table: SharedArrayBuffer;
  /** A module that exports `catalogue`. */
  readonly catalogueUrl: string;
}

export type ExploreAnswer = { readonly kind: 'done'; readonly explored: Explored } | { readonly kind: 'refused'; readonly reason: Refusal };

/** Rejects when an assertion of the simulator fails. */
export default async function runRoute({
  search,
  route,
  batchProgress: buffers,
  table,
  catalogueUrl,
}: ExploreOrder): Promise<ExploreAnswer> {
  const batchProgress = startOrder(buffers);
  const catalogue = await loadCatalogue(catalogueUrl);
  if (typeof catalogue === 'string') return { kind: 'refused', reason: catalogue };
  batchProgress.begin(0);
  const watching = { onProgress: progressReporter(batchProgress.progress) };
  const explored = await exploreRun(search, route, catalogue, new StateTable(table), watching);
  return typeof explored === 'string' ? { kind: 'refused', reason: explored } : { kind: 'done', explored };
}
