/**
 * Finds the fields of a state that its schema leaves out, as `z.object` does with unknown ones. They are lost when the actor is activated. That
 * is a warning and no error, because removing a field from the schema is also a way to delete it.
 */
import { isObject } from '../../core/values.js';

/** What the runtime's context offers to `defineActor`, beside the public interface. */
export interface SchemaContext {
  /** Replaces the state with the output of its schema. Unlike an assignment, that is a write only if the two differ. */
  adoptState(state: unknown): void;
  /** `isLost` is false while the field is still stored. */
  reportStripped(field: string, isLost: boolean): void;
}

/** The path of the first field of `stored` that `output` lacks. */
export function strippedField(stored: unknown, output: unknown): string | undefined {
  if (stored === output || !isObject(stored) || !isObject(output)) return undefined;
  for (const [name, value] of Object.entries(stored)) {
    if (!Object.hasOwn(output, name)) return name;
    const inner = strippedField(value, Reflect.get(output, name));
    if (inner !== undefined) return `${name}.${inner}`;
  }
  return undefined;
}
