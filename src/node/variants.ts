/**
 * A simulation is loaded again by its file and id. A factory in that file can make others with the same id, as for a test with other settings,
 * and loading would silently give the exported one instead. A module runs before its importers, so that one is the first.
 */
import type { Scenario } from '../core/scenario.js';

const declared = new Set<string>();
const variants = new WeakSet<object>();

export function noteDeclared<T extends Pick<Scenario, 'id'>>(simulation: T, file: string | undefined): T {
  const key = `${file ?? ''}#${simulation.id}`;
  if (declared.has(key)) variants.add(simulation);
  declared.add(key);
  return simulation;
}

/** Whether its file has made another simulation with the same id before. */
export const isVariant = (simulation: object): boolean => variants.has(simulation);
