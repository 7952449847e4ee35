/** Steps in their plain form: `{ action, args, state }`. */
import type { Instances, LoggedStep, SpecMapping } from '../../src/core/mapping.js';
import { type TraceEvent, WORLD_SENTENCES } from '../../src/core/trace.js';
import { isObject } from '../../src/core/values.js';
import type { Definitions } from './follow/definitions.js';
import { stepText } from './follow/follow.js';

type Logged = LoggedStep & { readonly instance?: unknown; readonly spec?: unknown };

/** Of the steps that name none. */
const ONLY_INSTANCE = 'the run';

/** These read broken JSON, and objects as `console.log` prints them. */
const BEGINS_LIKE_STEP = /^\s*\{\s*["']?(?:action|args|state|instance|spec)["']?\s*:/;
const NAMED_ACTION = /\baction\W{1,6}([\w!]+)/;
const NAMED_VARIABLE = /\bstate["']?\s*:\s*\{\s*["']?(\w+)/;
/** Whatever its action is, the whole line would have been a step. */
const BEGINS_AS_STEP = /^\s*\{\s*"action"/;
const STEP_FIELDS: ReadonlySet<string> = new Set(['args', 'instance', 'spec']);

/** The fields of a printed line of JSON, or of an event that a program has emitted. */
function fieldsOf({ body, text = '' }: TraceEvent): Logged | undefined {
  if (body.type !== 'log') return Object.hasOwn(WORLD_SENTENCES, body.type) ? undefined : (body as Logged);
  if (!text.trimStart().startsWith('{')) return undefined;
  try {
    return JSON.parse(text) as Logged;
  } catch {
    return undefined;
  }
}

const isStep = (fields: Logged | undefined): fields is Logged =>
  fields !== undefined && (fields.action !== undefined || isObject(fields.state));

/** The field `spec` of a step. */
export function specNamedBy(event: TraceEvent): unknown {
  if (event.body.type === 'log' && event.text?.includes('"spec"') !== true) return undefined;
  const fields = fieldsOf(event);
  return isStep(fields) ? fields.spec : undefined;
}

type Names = Pick<Definitions, 'byName' | 'variables'>;

/** Throws RangeError for a broken step: a line that is not JSON, begins with a field of a step, and has a name from the spec. */
function resemblesStep(text: string, fields: Logged | undefined, { byName, variables }: Names): boolean {
  // `JSON.stringify` leaves out an undefined action.
  const names = Object.keys(fields ?? {});
  if (names.includes('args') && names.every((name) => STEP_FIELDS.has(name))) return true;
  const hasName = byName.has(NAMED_ACTION.exec(text)?.[1] ?? '') || variables.includes(NAMED_VARIABLE.exec(text)?.[1] ?? '');
  if (fields === undefined && (BEGINS_AS_STEP.test(text) || (hasName && BEGINS_LIKE_STEP.test(text))))
    throw new RangeError('it is not JSON; print a step with JSON.stringify');
  // It may be a step behind a prefix, or only quote a request.
  return hasName;
}

/** The mapping of a `LoggedSpec`. */
export const loggedSteps = (module: string, names: Names): SpecMapping => ({
  start: (instances: WatchfulInstances) => ({
    observe(event) {
      const fields = fieldsOf(event);
      if (!isStep(fields)) {
        if (resemblesStep(event.text ?? '', fields, names)) instances.unreadLine?.();
        return;
      }
      const { action, args, state, instance = ONLY_INSTANCE, spec = module } = fields;
      if (spec !== module) return;
      if (action !== undefined && typeof action !== 'string') throw new RangeError('the action of a step must be a string');
      if (args !== undefined && !Array.isArray(args)) throw new RangeError('the args of a step must be an array');
      const steps = [{ ...(action !== undefined && { action }), ...(args && { args }), ...(state !== undefined && { state }) }];
      instances.see(typeof instance === 'string' ? instance : JSON.stringify(instance), { key: stepText(steps), steps });
    },
  }),
});

/** Instances that want to know of a line that resembles a step. */
export interface WatchfulInstances extends Instances {
  unreadLine?(): void;
}

/** Throws RangeError for a step whose `state` has anything but variables of the spec. */
export function withCheckedState(mapping: SpecMapping, variables: readonly string[]): SpecMapping {
  const check = ({ state }: LoggedStep): void => {
    if (state === undefined) return;
    if (!isObject(state) || Array.isArray(state)) throw new RangeError('the state of a step is not an object');
    const other = Object.keys(state).find((name) => !variables.includes(name));
    if (other !== undefined)
      throw new RangeError(`the state of a step has ${other}, and the variables of the spec are ${variables.join(', ')}`);
  };
  return {
    ...mapping,
    start: (instances) =>
      mapping.start({
        leave: (instance, why) => instances.leave(instance, why),
        see(instance, observation) {
          observation.steps.forEach(check);
          instances.see(instance, observation);
        },
      }),
  };
}
