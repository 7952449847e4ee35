/** How many things of one kind a seed has. Most seeds have few, and some have more than any page or batch of the runtime takes. */
import type { Random } from '../../../src/core/ports.js';

export interface Scale {
  /** A number above every page, batch and limit for this kind of thing. */
  readonly large: number;
  /** One seed in so many has that number or a little more. The more CPU time the things take, the rarer it is. */
  readonly oneIn: number;
}

/** So many times as many seeds have a size in between, whose order of magnitude is uniform. */
const MEDIUM_FACTOR = 4;

/** 0 in most seeds. */
export function drawSize(random: Random, { large, oneIn }: Scale): number {
  if (random.chance(1, oneIn)) return random.between(large, Math.ceil(large * 1.1));
  if (!random.chance(Math.min(MEDIUM_FACTOR, oneIn), oneIn)) return 0;
  // Halving keeps the draw in integers, which are the same on every platform.
  const magnitudes = Math.max(1, large.toString(2).length - 3);
  const most = Math.ceil(large / 2 ** random.between(1, magnitudes));
  return random.between(Math.ceil(most / 2), most);
}
