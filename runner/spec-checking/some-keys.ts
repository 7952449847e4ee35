/** Before the defaults of 0.10, a logged `{}`, `$fn` or `Map` names only some keys of a function. Such steps get a mark, which both judges read. */
import { behaves, type Switches } from '../../src/core/defaults.js';
import type { LoggedStep, Mapping } from '../../src/core/mapping.js';
import { isObject } from '../../src/core/values.js';
import type { ReadStep } from './follow/follow.js';
import { isWhole } from './follow/logged-values.js';
import type { WatchfulInstances } from './logged-steps.js';

function hasFunction(value: unknown): boolean {
  if (!isObject(value)) return false;
  if (value instanceof Set || Array.isArray(value)) return [...(value as Iterable<unknown>)].some(hasFunction);
  return value instanceof Map || isWhole(value) || Object.values(value).some(hasFunction);
}

const marked = (step: LoggedStep): ReadStep =>
  hasFunction(step.args) || Object.values(step.state ?? {}).some(hasFunction) ? { ...step, hasSomeKeys: true } : step;

const withMarks = (mapping: Mapping): Mapping => ({
  ...mapping,
  start(instances: WatchfulInstances) {
    const marking: WatchfulInstances = {
      see: (instance, observation) => instances.see(instance, { ...observation, steps: observation.steps.map(marked) }),
      leave: (instance, why) => instances.leave(instance, why),
      foreignState: (why) => instances.foreignState?.(why),
      unreadLine: () => instances.unreadLine?.(),
    };
    return mapping.start(marking);
  },
});

/** Trackers are kept for each mapping, so a spec must always give the same one. */
const known = new WeakMap<Mapping, Mapping>();

/** The mapping as these defaults read it. */
export function readWith(mapping: Mapping, switches: Pick<Switches, 'defaults'>): Mapping {
  if (mapping.written === undefined || behaves(switches, 'logsWholeFunctions')) return mapping;
  const read = known.get(mapping) ?? withMarks(mapping);
  known.set(mapping, read).set(read, read);
  return read;
}
