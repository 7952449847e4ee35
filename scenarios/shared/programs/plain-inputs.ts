/** The time, timers and randomness of ordinary JavaScript, for generated actors. A scenario that uses them must adopt ambient calls. */
import { randomUUID } from 'node:crypto';
import timerPromises from 'node:timers/promises';
import type { PlainSource, TimerKind } from '../../../invariants/clients/programs/program.js';
import type { Micros } from '../../../src/core/ports.js';

export { replaceOrdinaryInputs } from '../../../src/kelpie/hosting/ordinary-inputs.js';

export const PLAIN_INPUTS: Readonly<Record<PlainSource, () => number | string>> = {
  'Date.now': () => Date.now(),
  'new Date': () => new Date().getTime(),
  'Math.random': () => Math.floor(Math.random() * 1_000),
  randomUUID: () => randomUUID(),
};

export const PLAIN_SLEEPS: Readonly<Record<TimerKind, (micros: Micros) => Promise<void>>> = {
  callback: (micros) => new Promise((resolve) => void setTimeout(resolve, micros / 1_000)),
  promise: (micros) => timerPromises.setTimeout(micros / 1_000),
};

/** Runs the work beside a timer that does nothing. */
export function besideTimer<T>(micros: Micros, work: () => Promise<T>): Promise<T> {
  const timer = setTimeout(() => undefined, micros / 1_000);
  return work().finally(() => clearTimeout(timer));
}
