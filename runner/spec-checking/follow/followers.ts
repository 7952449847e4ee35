/** The spec of a mapping as TLC follows it, read once in each thread. */
import type { Mapping } from '../../../src/core/mapping.js';
import { readSpecs } from '../model-checkers/spec-catalogue.js';
import { followedSpec } from './followed-spec.js';
import type { Follower } from './shapes.js';

const followers = new WeakMap<Mapping, Follower>();

/** Whether TLC can follow all steps of this mapping. For the others, it replays a path through their graph. */
export const isFollowable = ({ written, withValues }: Mapping): boolean => (written ?? withValues) !== undefined;

/** Throws ModelCheckError for a configuration that has no behaviour. */
export function followerOf(mapping: Mapping): Follower {
  const follower = followers.get(mapping) ?? read(mapping);
  followers.set(mapping, follower);
  return follower;
}

function read({ module, written, hidden }: Mapping): Follower {
  if (written !== undefined) return { spec: followedSpec(written), hidden, isExact: false };
  const model = readSpecs().find((spec) => spec.module === module)?.runs?.model;
  if (model === undefined) throw new RangeError(`the mapping of ${module} has values, and specs/ has no ${module}_Runs.cfg; add it`);
  return { spec: followedSpec(model), hidden: [], isExact: true };
}
