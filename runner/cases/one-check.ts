/** Takes from a catalogue all checks but one. Checks only read events, so a run stays the same for as long as it lasted with all of them. */
import type { Catalogue } from '../../src/core/catalogue.js';
import { idsOf, invariantsWith } from '../../src/core/invariant.js';
import { VERDICTS } from '../../src/core/run.js';

/** @param check the id of an invariant, or a verdict. For other names, such as checks that a simulation states, all checks stay. */
export function judgedOnlyBy(check: string, whole: Catalogue): Catalogue {
  const isVerdict = check !== 'violation' && VERDICTS.some((verdict) => verdict === check);
  if (!isVerdict && !whole.scenarios.some(({ invariants }) => invariants.flatMap(idsOf).includes(check))) return whole;
  const scenarios = whole.scenarios.map((scenario) => ({
    ...scenario,
    invariants: invariantsWith(scenario.invariants, (id) => id === check),
  }));
  return check === 'spec-divergence' ? { ...whole, scenarios } : { ...whole, scenarios, mappings: [], specified: new Map() };
}

/** The address of such a catalogue, for threads. */
export function urlOfOneCheck(check: string, whole: URL): URL {
  const url = new URL('./one-check-catalogue.js', import.meta.url);
  url.searchParams.set('of', whole.href);
  url.searchParams.set('check', check);
  return url;
}
