/** A program that dies of a function which cannot be simulated shows no bug. `run` and `storm` treat it as bad input. */
import type { Run } from '../../src/core/run.js';

const FIRST_FRAME = /^\s+at (?!.*[\\/]kelpie-dst[\\/]|.*node:)(.+)$/m;

export function refusedRunText({ scenario, seed, reason = '' }: Run, refusal: string): string {
  const place = FIRST_FRAME.exec(reason)?.[1];
  return `seed ${seed} of '${scenario}' cannot run: ${refusal}${place === undefined ? '' : ` (at ${place})`}`;
}
