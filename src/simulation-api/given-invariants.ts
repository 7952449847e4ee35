/** The option `invariants` of a simulation. */
import type { Invariant } from '../core/invariant.js';
import { UsageError } from '../core/usage-error.js';
import type { SimulationOptions } from './sim.js';

/** Adds the given invariants and groups to those of a scenario. Throws UsageError for anything else, and for an id that is used twice. */
export function withInvariants(owner: string, own: readonly Invariant[], given: SimulationOptions['invariants']): readonly Invariant[] {
  const added = Array.isArray(given) ? (given.flat() as readonly (Partial<Invariant> | undefined)[]) : [undefined];
  const all = [...own];
  for (const one of added) {
    if (typeof one?.start !== 'function' || typeof one.id !== 'string')
      throw new UsageError(`${owner}: invariants must be an array of invariants or groups, such as [wal] of 'kelpie-dst/invariants'`);
    if (all.some(({ id }) => id === one.id))
      throw new UsageError(`${owner} has two invariants with the id '${one.id}'; remove or rename one`);
    all.push(one as Invariant);
  }
  return all;
}
