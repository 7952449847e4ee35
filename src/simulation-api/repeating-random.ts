/**
 * Random numbers that repeat. Tasks that draw their moments from 0 to 100 ms hardly ever meet, and most races need some that do. Any
 * sequence of numbers is a legal one, so repeated numbers bring tasks together and cause no failure that other numbers could not.
 */
import type { Random } from '../core/ports.js';

/** How many tenths of the numbers repeat an earlier one; drawn once a run, so that some runs stay uniform. */
const REPEATED_TENTHS: readonly number[] = [0, 3, 6];
/** Only the latest numbers repeat. */
const REMEMBERED_MAX = 8;
/** Numbers below a larger bound are ids, which programs expect to differ. */
const REPEATING_BOUND_MAX = 100_000;

export function repeatingRandom(random: Random): Random {
  const repeats = random.fork('repeats');
  const tenths = repeats.pick(REPEATED_TENTHS);
  const latest: number[] = [];
  const int = (bound: number): number => {
    if (bound > REPEATING_BOUND_MAX) return random.int(bound);
    const earlier = repeats.chance(tenths, 10) ? latest.filter((number) => number < bound) : [];
    if (earlier.length > 0) return repeats.pick(earlier);
    const number = random.int(bound);
    if (!latest.includes(number)) latest.push(number);
    if (latest.length > REMEMBERED_MAX) latest.shift();
    return number;
  };
  return {
    int,
    between(min, max) {
      if (min > max) throw new RangeError(`random range [${min}, ${max}] is empty`);
      return min + int(max - min + 1);
    },
    chance: (numerator, denominator) => random.chance(numerator, denominator),
    pick: (items) => random.pick(items),
    shuffle: (items) => random.shuffle(items),
    bytes: (length) => random.bytes(length),
    fork: (label) => random.fork(label),
  };
}
