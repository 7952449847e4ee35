/** The spec of a mapping as TLC follows it, read once in each thread. */
import type { Mapping } from '../../../src/core/mapping.js';
import { readSpecs, type Spec } from '../model-checkers/spec-catalogue.js';
import { followedSpec } from './followed-spec.js';
import type { Follower } from './shapes.js';

const followers = new WeakMap<Mapping, Follower>();
let specs: readonly Spec[] | undefined;

/** Whether TLC gets the real values of this mapping's steps. The others have only a small model. */
export const hasValues = ({ written, withValues }: Mapping): boolean => (written ?? withValues) !== undefined;

/** Throws ModelCheckError for a configuration that has no behaviour. */
export function followerOf(mapping: Mapping): Follower {
  const follower = followers.get(mapping) ?? read(mapping);
  followers.set(mapping, follower);
  return follower;
}

function read({ module, written, hidden, withValues }: Mapping): Follower {
  if (written !== undefined) return { spec: followedSpec(written), hidden, isExact: false };
  specs ??= readSpecs();
  const model = specs.find((spec) => spec.module === module)?.[withValues === undefined ? 'good' : 'runs']?.model;
  if (model === undefined) throw new RangeError(`specs/ has no configuration with which TLC can follow ${module}; add ${module}_Runs.cfg`);
  return { spec: followedSpec(model), hidden: [], isExact: true };
}
