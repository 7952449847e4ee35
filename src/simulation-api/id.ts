/** The id of a simulation, by which commands and cases name it. */
import { UsageError } from '../core/usage-error.js';

/** Letters and digits of its name. Throws UsageError for a name without any. */
export function idOf(name: string): string {
  const id =
    typeof name !== 'string'
      ? ''
      : name
          .toLowerCase()
          .replace(/[^a-z0-9]+/g, '-')
          .replace(/^-+|-+$/g, '');
  if (id === '') throw new UsageError(`a simulation needs a name with letters or digits, not '${name}'`);
  return id;
}
