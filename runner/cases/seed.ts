/** Reads seeds that users type, and makes new ones. */
import { randomInt } from 'node:crypto';
import type { Seed } from '../../src/core/run.js';
import { UsageError } from '../../src/core/usage-error.js';

/** The largest range that `crypto.randomInt` takes. */
const FRESH_SEEDS = 2 ** 48 - 1;

/** Reads a seed: a decimal integer from 0 to 2^53 - 1, or the 40 hex digits of a git commit, with any white space around it. Throws UsageError for anything else. */
export function parseSeed(given: string): Seed {
  const text = given.trim();
  // First, because the forty digits of a commit may all be decimal.
  if (/^[0-9a-f]{40}$/.test(text)) return text;
  if (/^(0|[1-9][0-9]*)$/.test(text)) {
    const seed = Number(text);
    if (Number.isSafeInteger(seed)) return seed;
    throw new UsageError(`seed ${text} is too large; the largest seed is ${Number.MAX_SAFE_INTEGER}`);
  }
  const hint = /^[0-9a-fA-F]{40}$/.test(text) ? ` (write it in lower case: ${text.toLowerCase()})` : '';
  throw new UsageError(
    `'${given}' is not a seed${hint}; a seed is an integer from 0 to ${Number.MAX_SAFE_INTEGER}, or the 40 lower-case hex digits of a git commit`,
  );
}

/**
 * Whether an argument is meant as a seed and not as a file. True for a number that is too large as well: `parseSeed` then explains the
 * error.
 */
export const isWrittenAsSeed = (text: string): boolean => /^(\d+|[0-9a-f]{40})$/.test(text.trim());

/** A random seed. */
export function freshSeed(): Seed {
  return randomInt(FRESH_SEEDS);
}

/**
 * The seed `steps` after another one. Commits count as numbers of 160 bits, and continue at zero after the largest. Throws UsageError past
 * the largest integer seed.
 */
export function seedAfter(seed: Seed, steps: number): Seed {
  if (typeof seed === 'string')
    return BigInt.asUintN(COMMIT_BITS, BigInt(`0x${seed}`) + BigInt(steps))
      .toString(16)
      .padStart(COMMIT_BITS / 4, '0');
  const next = seed + steps;
  if (Number.isSafeInteger(next)) return next;
  throw new UsageError(
    `seed ${seed} has fewer than ${steps} seeds after it, because the largest is ${Number.MAX_SAFE_INTEGER}; begin with a lower seed or run fewer`,
  );
}

const COMMIT_BITS = 160;
