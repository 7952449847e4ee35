/** The parts that a run may name, and look-ups by id. */
import { UsageError } from '../../src/core/usage-error.js';
import { nearest } from '../../src/core/nearest.js';

/** The part with this id. Throws UsageError, which names similar ids, if there is none. `kind` is a singular noun. */
export function find<Part extends { readonly id: string }>(kind: string, parts: readonly Part[], id: string): Part {
  const part = parts.find((one) => one.id === id);
  if (part !== undefined) return part;
  const near = nearest(
    id,
    parts.map((one) => one.id),
  );
  throw new UsageError(
    `there is no ${kind} '${id}'${near === '' ? '' : `; did you mean ${near}?`}\n'kelpie-dst list ${kind}s' shows all of them`,
  );
}
