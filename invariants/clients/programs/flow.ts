/**
 * The loops, branches and variables of a program, which the interpreter and the model share. A run holds what its calls, records, joins and
 * `take` steps have observed, in the form of `shown`, and later steps depend on the latest of those values.
 */
import type { Program, Step, Value } from './program.js';
import { codeIn } from './values.js';

/** The copy of a step for one pass of its loop. */
export function inPass(step: Step, pass: number | string): Step {
  if ('key' in step && typeof step.key === 'string') return { ...step, key: `${step.key}/${pass}` };
  return step.do === 'reminders.set' || step.do === 'reminders.cancel' ? { ...step, name: `${step.name}-${pass}` } : step;
}

/** The program without loops. Each of its steps reports one `program.step`. */
export const unrolled = (steps: Program): Program =>
  steps.flatMap((step) => (step.times === undefined ? step : Array.from({ length: step.times }, (_, pass) => inPass(step, pass))));

/** Whether the run holds what this step observes. The model cannot predict most of these values, and results leave them out. */
export const isHeld = (step: Step): boolean => ['call', 'record', 'join', 'take'].includes(step.do) && step.awaits === undefined;

/** The step with another argument or value, if it has one. */
export function withValue(step: Step, value: Value): Step {
  if (step.do === 'call') return { ...step, argument: value };
  return 'value' in step ? { ...step, value } : step;
}

const isOdd = (text: string): boolean => new TextEncoder().encode(text).reduce((sum, byte) => sum + byte, 0) % 2 === 1;

function isMet(when: NonNullable<Step['when']>, latest = ''): boolean {
  return when === 'odd' ? isOdd(latest) : (codeIn(latest) !== undefined) === (when === 'failed');
}

/**
 * The step with the held values that it uses; undefined if the run skips it.
 * @param repeats how many runs have served the same request, due time or hook before this one.
 */
export function resolved(step: Step, held: readonly string[], repeats: number): Step | undefined {
  if (step.when !== undefined && !isMet(step.when, held.at(-1))) return undefined;
  if (step.cached === (repeats % 2 === 0 ? 'even' : 'odd')) return undefined;
  if (step.do === 'throw' && repeats >= (step.runs ?? Number.POSITIVE_INFINITY)) return undefined;
  return step.uses === undefined ? step : withValue(step, held.slice(-step.uses));
}

/** A call that has had no effect may get a new id, which ends with a counter. So do the calls that it makes. */
export const firstIdOf = (request: string): string => request.replaceAll(/(\/\d+)\.\d+(?=\/|$)/g, '$1');
