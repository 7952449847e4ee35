/** The time and randomness of ordinary JavaScript, for generated actors. A scenario that uses them must adopt ambient calls. */
import { randomUUID } from 'node:crypto';
import type { PlainSource } from '../../../invariants/programs/program.js';

export { replaceOrdinaryInputs } from '../../../src/kelpie/hosting/ordinary-inputs.js';

export const PLAIN_INPUTS: Readonly<Record<PlainSource, () => number | string>> = {
  'Date.now': () => Date.now(),
  'new Date': () => new Date().getTime(),
  'Math.random': () => Math.floor(Math.random() * 1_000),
  randomUUID: () => randomUUID(),
};
