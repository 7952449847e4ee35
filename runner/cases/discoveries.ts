/**
 * What simulations have learnt of themselves in the run that prepares them. That run takes seconds with a database, so one thread of a command
 * does it, and the threads and processes that start later get the result.
 */
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads';
import type { Discovered } from '../../src/core/scenario.js';

/** By project and scenario. */
export type Discoveries = ReadonlyMap<string, Discovered>;

const KEY = 'kelpie-dst discoveries';

/** Each new thread starts with a copy of those of its parent. */
const known = (getEnvironmentData(KEY) ?? new Map()) as Map<string, Discovered>;
setEnvironmentData(KEY, known);

/** For a parent thread or another process. */
export const discoveries = (): Discoveries => known;

export function adoptDiscoveries(found: Discoveries): void {
  for (const [key, discovered] of found) known.set(key, discovered);
}

/** Empty if no thread has prepared the scenario yet. */
export function discoveredFor(key: string): Discovered {
  const discovered = known.get(key) ?? {};
  known.set(key, discovered);
  return discovered;
}
