/** Divides a logged step into its shape, which becomes a formula of the generated module, and its values, which become data. */
import { nearest } from '../../../src/core/nearest.js';
import { isObject } from '../../../src/core/values.js';
import { NO_STEP } from './follow.js';
import type { FollowedSpec } from './followed-spec.js';
import { literalOf, patternOf, patternsOf } from './logged-values.js';
import { type Ways, waysTo } from './ways.js';
import type { LoggedStep } from '../../../src/core/mapping.js';

/** A spec, and how a mapping's steps are read. */
export interface Follower {
  readonly spec: FollowedSpec;
  readonly hidden: readonly string[];
  /** For a `ValueMapping`: arguments are exact, and the constants are too large to enumerate `Next`. */
  readonly isExact: boolean;
  /** Set if TLC cannot read the copies of `ways.ts`, which are then used only for arguments that are not logged exactly. */
  readonly avoidsCopies?: true;
}

export interface Shape {
  readonly action: string | undefined;
  /** The number of exact arguments, or `matched` for one value with their patterns. */
  readonly args: number | 'matched';
  /** False if the formula of the action already is a step of `Next`. */
  readonly needsNext: boolean;
  /** The variables that have a pattern, each in one value behind the arguments. */
  readonly variables: readonly string[];
}

export interface ShapedStep {
  readonly shape: Shape;
  /** In TLA+. */
  readonly values: readonly string[];
}

export const valueCount = ({ args, variables }: Shape): number => (args === 'matched' ? 1 : args) + variables.length;

/** The name of a model value in the generated module. The spec need not declare it. */
export const modelValueName = (name: string): string => `$Model_${name}`;

const suggestion = (wrong: string, names: Iterable<string>): string => {
  const near = nearest(wrong, [...names]);
  return near === '' ? '' : `; did you mean ${near}?`;
};

const found = new WeakMap<FollowedSpec, Map<string, Ways | undefined>>();

function knownWays(action: string, spec: FollowedSpec): Ways | undefined {
  const known = found.get(spec) ?? new Map<string, Ways | undefined>();
  found.set(spec, known);
  if (!known.has(action)) known.set(action, waysTo(action, spec, '$Way'));
  return known.get(action);
}

/** Throws RangeError for a step that does not fit the spec. */
export function shapedStep({ action, args = [], state = {} }: LoggedStep, follower: Follower): ShapedStep {
  const { spec } = follower;
  const { module } = spec.model;
  if (!Array.isArray(args) || !isObject(state) || Array.isArray(state))
    throw new RangeError('the args of a step must be an array, and its state an object');
  const variables = Object.keys(state).sort();
  const unknown = variables.find((name) => !spec.variables.includes(name));
  if (unknown !== undefined) throw new RangeError(`${module} has no variable ${unknown}${suggestion(unknown, spec.variables)}`);
  const patterns = variables.map((name) => patternOf(state[name]));
  if (action === NO_STEP) return { shape: { action, args: 0, needsNext: false, variables }, values: patterns };
  if (action === undefined) {
    if (variables.length === 0 || args.length > 0) throw new RangeError('a step without an action needs a state, and takes no args');
    return { shape: { action, args: 0, needsNext: false, variables }, values: patterns };
  }
  if (isMatched(action, args, follower))
    return {
      shape: { action, args: 'matched', needsNext: false, variables },
      values: [patternsOf(args), ...patterns],
    };
  const literals = args.map((arg) => literalOf(arg, (name) => modelValueOf(name, spec)));
  return { shape: { action, args: args.length, needsNext: !follower.isExact, variables }, values: [...literals, ...patterns] };
}

/** Throws RangeError for a `null` that could be several values, or none. */
function modelValueOf(name: string | null, { modelValues, nulls, model }: FollowedSpec): string | undefined {
  if (name !== null) return modelValues.has(name) ? modelValueName(name) : undefined;
  const [only, other] = nulls.filter((one) => modelValues.has(one));
  if (only !== undefined && other === undefined) return modelValueName(only);
  throw new RangeError(
    `${model.module} has no single model value that the argument null stands for; log the name that the spec has for it`,
  );
}

/** Whether the arguments come from `Next`, and are compared with the logged ones. Throws RangeError. */
function isMatched(action: string, args: readonly unknown[], { spec, isExact, avoidsCopies }: Follower): boolean {
  const { module } = spec.model;
  const count = spec.byName.get(action)?.parameters.length;
  if (count === undefined) throw new RangeError(`${module} has no action ${action}${suggestion(action, spec.byName.keys())}`);
  if (args.length === count && isExact) return false;
  const ways = args.length <= count ? knownWays(action, spec) : undefined;
  const needsWays = args.length < count || args.some(isObject);
  if (ways !== undefined && (needsWays || (ways.isComplete && !avoidsCopies))) return true;
  if (args.length === count) return false;
  const why = args.length < count ? `, and no quantifier of ${spec.next.trim()} is known to give the others` : '';
  throw new RangeError(
    `${action} of ${module} takes ${count} ${count === 1 ? 'argument' : 'arguments'}, the step has ${args.length}${why}`,
  );
}
