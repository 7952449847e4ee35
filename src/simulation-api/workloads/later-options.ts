/** Programs of 0.5.0 may keep their own data under the names of later options, as in `workers: 2`. A value of another type is therefore ignored. */
import { type Ignored, ignoredField } from '../../core/ignored-input.js';
import type { WorkloadOptions } from './workload-types.js';

const isBoolean = (value: unknown): boolean => typeof value === 'boolean';
const areNames = (value: unknown): boolean => Array.isArray(value) && value.every((name) => typeof name === 'string');

const HOSTS = { wanted: 'true, false or an array of names', fits: (value: unknown) => isBoolean(value) || areNames(value) };

const TYPES = {
  workers: HOSTS,
  lateJoins: HOSTS,
  restarts: HOSTS,
  readOnlyNodes: { wanted: 'an array of names', fits: areNames },
  everyNode: { wanted: 'true or false', fits: isBoolean },
  idleMs: { wanted: 'a number from 0', fits: (value: unknown) => typeof value === 'number' },
};

export function usableOptions<Options extends WorkloadOptions>(
  owner: string,
  given: Options,
): { options: Options; unusable: readonly Ignored[] } {
  const wrong = Object.entries(TYPES).filter(([name, { fits }]) => {
    const value: unknown = Reflect.get(given, name);
    return value !== undefined && value !== null && !fits(value);
  });
  return {
    options: { ...given, ...Object.fromEntries(wrong.map(([name]) => [name, undefined])) },
    unusable: wrong.map(([name, { wanted }]) =>
      ignoredField(owner, name, `${owner}: ${name} must be ${wanted}, so its value has no effect`),
    ),
  };
}
