/** The moments of earlier runs that are worth branching from. The fewer plain seeds showed a feature, the likelier its moments are picked. */
import type { Micros, Random } from '../../../src/core/ports.js';
import { FEATURE_KINDS, type FeatureKind, type Moment, type Signal } from './signal.js';

/** A run up to a moment. */
export type Prefix = Moment & Pick<Signal, 'case' | 'begun'>;

interface Feature {
  /** The runs that showed it, without those that only repeated a prefix with it. */
  runs: number;
  /** The plain seeds among them. Branches make a feature frequent without making it easy to reach. */
  seeds: number;
  picks: number;
  /** The latest of these runs. */
  readonly prefixes: Prefix[];
}

const PREFIXES_MAX = 6;
/** Of each kind. Bounds the memory of a long storm. */
const FEATURES_MAX = 5_000;
/** A feature is rare if at most one seed in so many shows it. */
const RARE_ONE_IN: Readonly<Record<FeatureKind, number>> = { goal: 3, step: 8, pair: 8 };
/** So many branches from a feature make it as common as one more seed does. */
const PICKS_PER_SEED = 4;
const WEIGHT_MAX = 2 ** 30;
/** A goal is the user's own word on what matters. Many rare pairs are only coincidences. */
const SHARES: readonly FeatureKind[] = ['goal', 'goal', 'goal', 'goal', 'step', 'pair'];

export class Corpus {
  readonly #features = { goal: new Map<string, Feature>(), step: new Map<string, Feature>(), pair: new Map<string, Feature>() };
  #seeds = 0;

  /** @param branchMicros the moment up to which the run repeated an earlier one; undefined for a plain seed. */
  add({ features, ...run }: Signal, branchMicros: Micros | undefined): void {
    const seeds = branchMicros === undefined ? 1 : 0;
    this.#seeds += seeds;
    for (const kind of FEATURE_KINDS) {
      const known = this.#features[kind];
      for (const [name, moment] of features[kind]) {
        if (moment.atMicros <= (branchMicros ?? -1) || (known.size >= FEATURES_MAX && !known.has(name))) continue;
        const feature = known.get(name) ?? { runs: 0, seeds: 0, picks: 0, prefixes: [] };
        known.set(name, feature);
        feature.seeds += seeds;
        feature.prefixes[feature.runs++ % PREFIXES_MAX] = { ...run, ...moment };
      }
    }
  }

  /** Undefined while no feature is rare. */
  pick(random: Random): Prefix | undefined {
    for (const kind of new Set(random.shuffle(SHARES))) {
      const rare = [...this.#features[kind].values()].filter(({ seeds }) => seeds * RARE_ONE_IN[kind] <= this.#seeds);
      if (rare.length === 0) continue;
      let drawn = random.int(rare.reduce((sum, feature) => sum + weightOf(feature), 0));
      const feature = rare.find((one) => (drawn -= weightOf(one)) < 0) as Feature; // `drawn` is below the sum
      feature.picks++;
      // An early moment is cheap to reach, and more of the workload follows it.
      const [one, other] = [random.pick(feature.prefixes), random.pick(feature.prefixes)];
      return one.atMicros <= other.atMicros ? one : other;
    }
    return undefined;
  }
}

const weightOf = ({ seeds, picks }: Feature): number => Math.ceil(WEIGHT_MAX / (1 + seeds * PICKS_PER_SEED + picks));
