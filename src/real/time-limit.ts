/** Stops synchronous work that takes too long. Nothing but the timeout of `node:vm` interrupts a regular expression. */
import { type Context, createContext, runInContext } from 'node:vm';
import type { Micros } from '../core/ports.js';
import { isObject } from '../core/values.js';

/** The timeout counts wall time, so work that hardly got the CPU is started again. */
const TRIES_MAX = 3;

let context: Context | undefined;

/** Undefined if the work was stopped. */
export function computeWithin<T>(micros: Micros, work: () => T): T | undefined {
  context ??= createContext();
  const before = process.cpuUsage();
  for (let tries = 1; ; tries++) {
    context['work'] = work;
    try {
      return runInContext('work()', context, { timeout: Math.ceil(micros / 1_000) }) as T;
    } catch (error) {
      if (!isObject(error) || !('code' in error) || error.code !== 'ERR_SCRIPT_EXECUTION_TIMEOUT') throw error;
      if (tries === TRIES_MAX || process.cpuUsage(before).user > micros / 2) return undefined;
    } finally {
      context['work'] = undefined;
    }
  }
}
