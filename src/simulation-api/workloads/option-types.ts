/** Checks the types of the options that say which nodes do what. */
import type { WorkloadOptions } from './workload-types.js';
import { UsageError } from '../../core/usage-error.js';

const isBoolean = (value: unknown): boolean => typeof value === 'boolean';
const areNames = (value: unknown): boolean => Array.isArray(value) && value.every((name) => typeof name === 'string');

const HOSTS = { wanted: 'true, false or an array of names', fits: (value: unknown) => isBoolean(value) || areNames(value) };

const TYPES = {
  workers: HOSTS,
  lateJoins: HOSTS,
  restarts: HOSTS,
  readOnlyNodes: { wanted: 'an array of names', fits: areNames },
  everyNode: { wanted: 'true or false', fits: isBoolean },
};

/** Throws UsageError. */
export function checkOptionTypes(owner: string, given: WorkloadOptions): void {
  for (const [name, { wanted, fits }] of Object.entries(TYPES)) {
    const value: unknown = Reflect.get(given, name) ?? undefined;
    if (value !== undefined && !fits(value)) throw new UsageError(`${owner}: ${name} must be ${wanted}, not ${JSON.stringify(value)}`);
  }
}
