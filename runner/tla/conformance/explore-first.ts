/** Explores specs without a graph before a command starts its threads, and shows the user why it takes time. */
import { requireTlc, waysOf } from '../spec-ways.js';
import { prepareGraphs } from './trackers.js';
import { ModelCheckError } from '../model-checkers/model-check-error.js';
import { UsageError } from '../../../src/core/usage-error.js';
import { printError } from '../../output/print.js';
import type { Catalogue } from '../../../src/core/catalogue.js';

/** Rejects with UsageError for a spec that cannot be checked on this machine, and for a mapping of a user that does not fit its spec. */
export async function exploreFirst(
  signal: AbortSignal,
  { mappings = [], specified }: Partial<Pick<Catalogue, 'mappings' | 'specified'>>,
): Promise<void> {
  const onExplore = (module: string): void => printError(`exploring the spec ${module}`);
  let warned = false;
  const onUnstored = (folder: string, { message }: Error): void => {
    if (!warned)
      printError(
        `the graphs of explored specs cannot be kept in '${folder}': ${message}. Every command explores them again; set XDG_CACHE_HOME to a writable directory`,
      );
    warned = true;
  };
  try {
    await prepareGraphs(mappings, { onExplore, onUnstored, signal });
  } catch (error) {
    throw error instanceof ModelCheckError ? new UsageError(`runs cannot be checked against a spec: ${error.message}`) : error;
  }
  // In a thread, the error would look like a crash of the run.
  for (const all of specified?.values() ?? []) {
    const own = all.filter(({ model }) => model !== undefined);
    await requireTlc(await waysOf(own));
  }
}
