/** Explores specs without a graph before a command starts its threads, and shows the user why it takes time. */
import { prepareGraphs } from './trackers.js';
import { printError } from '../../output/print.js';
import type { Catalogue } from '../../../src/core/catalogue.js';

/** Rejects as `ModelChecker.graph` does. */
export function exploreFirst(signal: AbortSignal, { mappings = [] }: Pick<Catalogue, 'mappings'>): Promise<void> {
  const onExplore = (module: string): void => printError(`exploring the spec ${module}`);
  let warned = false;
  const onUnstored = (folder: string, { message }: Error): void => {
    if (!warned)
      printError(
        `the graphs of explored specs cannot be kept in '${folder}': ${message}. Every command explores them again; set XDG_CACHE_HOME to a writable folder`,
      );
    warned = true;
  };
  return prepareGraphs(mappings, { onExplore, onUnstored, signal });
}
