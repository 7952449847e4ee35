/** Divides a logged step into its shape, which becomes a formula of the generated module, and its values, which become data. */
import type { LoggedStep } from '../../../src/core/mapping.js';
import { nearest } from '../../../src/core/nearest.js';
import { isObject } from '../../../src/core/values.js';
import type { FollowedSpec } from './followed-spec.js';
import { literalOf, patternOf, patternsOf } from './logged-values.js';
import { waysTo } from './ways.js';

/** A spec, and how a mapping's steps are read. */
export interface Follower {
  readonly spec: FollowedSpec;
  readonly hidden: readonly string[];
  /** For a `ValueMapping`: arguments are exact, and the constants are too large to enumerate `Next`. */
  readonly isExact: boolean;
}

export interface Shape {
  readonly action: string | undefined;
  /** The number of exact arguments, or `matched` for one value with their patterns. */
  readonly args: number | 'matched';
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

const reachable = new WeakMap<FollowedSpec, Map<string, boolean>>();

function hasWay(action: string, spec: FollowedSpec): boolean {
  const known = reachable.get(spec) ?? new Map<string, boolean>();
  reachable.set(spec, known);
  if (!known.has(action)) known.set(action, waysTo(action, spec, '$Way') !== undefined);
  return known.get(action) === true;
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
  if (action === undefined) {
    if (variables.length === 0 || args.length > 0) throw new RangeError('a step without an action needs a state, and takes no args');
    return { shape: { action, args: 0, variables }, values: patterns };
  }
  if (isMatched(action, args, follower)) return { shape: { action, args: 'matched', variables }, values: [patternsOf(args), ...patterns] };
  const literals = args.map((arg) => literalOf(arg, (name) => (spec.modelValues.has(name) ? modelValueName(name) : undefined)));
  return { shape: { action, args: args.length, variables }, values: [...literals, ...patterns] };
}

/** Whether the arguments come from `Next`, and are compared with the logged ones. Throws RangeError. */
function isMatched(action: string, args: readonly unknown[], { spec, isExact }: Follower): boolean {
  const { module } = spec.model;
  const count = spec.byName.get(action)?.parameters.length;
  if (count === undefined) throw new RangeError(`${module} has no action ${action}${suggestion(action, spec.byName.keys())}`);
  if (args.length === count && (isExact || !args.some(isObject))) return false;
  if (args.length <= count && hasWay(action, spec)) return true;
  if (args.length === count) return false;
  const why = args.length < count ? `, and no quantifier of ${spec.next.trim()} is known to give the others` : '';
  throw new RangeError(
    `${action} of ${module} takes ${count} ${count === 1 ? 'argument' : 'arguments'}, the step has ${args.length}${why}`,
  );
}
