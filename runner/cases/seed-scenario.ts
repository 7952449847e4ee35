/** Which scenario a seed runs when no flag names one. */
import type { Catalogue } from '../../src/core/catalogue.js';
import type { Seed } from '../../src/core/run.js';

/** The scenarios that seeds choose from. Their order is part of the choice. */
export interface Mix {
  readonly scenarios: readonly string[];
  /** Positive integers, one for each scenario. */
  readonly weights: readonly number[];
}

const BITS = 32;
/** 2^32 divided by the golden ratio. Its multiples spread as evenly as any (Knuth, The Art of Computer Programming, section 6.4). */
const GOLDEN_STEP = 0x9e37_79b9n;

/** The first scenario of `shares` comes last, so it keeps its seeds when others change. The order of the catalogue changes no choice. */
export function mixOf({ scenarios, shares }: Pick<Catalogue, 'scenarios' | 'shares'>): Mix {
  const weightOf = (id: string): number => shares?.get(id) ?? 1;
  const listed = [...(shares?.keys() ?? [])].reverse();
  const ids = scenarios.map(({ id }) => id).sort((a, b) => listed.indexOf(a) - listed.indexOf(b) || (a < b ? -1 : 1));
  return { scenarios: ids, weights: ids.map(weightOf) };
}

/** Gives `substitute` the seeds of each scenario that this installation cannot run. All other seeds keep their scenario. */
export function availableMix(catalogue: Catalogue, substitute: string): Mix {
  const { scenarios, weights } = mixOf(catalogue);
  return { scenarios: scenarios.map((id) => (catalogue.whyUnavailable?.(id) === undefined ? id : substitute)), weights };
}

/**
 * The choice is not random: consecutive seeds give each scenario its share, give or take a few runs. A scenario with ten runs in a storm would
 * otherwise sometimes get three.
 */
export function scenarioOfSeed(seed: Seed, { scenarios, weights }: Mix): string {
  const fraction = BigInt.asUintN(BITS, BigInt(typeof seed === 'string' ? `0x${seed}` : seed) * GOLDEN_STEP);
  const total = weights.reduce((sum, weight) => sum + weight, 0);
  let left = Number((fraction * BigInt(total)) >> BigInt(BITS));
  for (const [at, scenario] of scenarios.entries()) {
    left -= weights[at] ?? 0;
    if (left < 0) return scenario;
  }
  throw new RangeError(`a mix of ${scenarios.length} scenarios has ${weights.length} weights`);
}
