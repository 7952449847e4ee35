/**
 * Notices assignments to the fields of a state that is not stored in this form: an initial or a migrated one. Assigning the value that a field
 * has already is a write there, because later code may have another default. It uses accessors, since `structuredClone` refuses a proxy.
 */
import { WATCHED_FIELDS_MAX } from '../settings/limits.js';

interface WatchedField {
  readonly owner: object;
  readonly name: string;
}

export class AssignmentWatch {
  isAssigned = false;
  readonly #fields: WatchedField[] = [];

  /** Watches the outer fields first. */
  constructor(state: unknown) {
    const values = [state];
    for (const owner of values) {
      if (!isPlain(owner)) continue;
      for (const name of Object.keys(owner)) {
        if (this.#fields.length === WATCHED_FIELDS_MAX) return;
        const field = Object.getOwnPropertyDescriptor(owner, name);
        if (field?.writable !== true || field.configurable !== true) continue;
        values.push(field.value);
        this.#watch(owner, name, field.value);
      }
    }
  }

  /** Makes the fields ordinary again, unless the code has deleted or frozen them. */
  end(): void {
    for (const { owner, name } of this.#fields) {
      if (Object.hasOwn(owner, name)) Reflect.defineProperty(owner, name, { value: Reflect.get(owner, name), writable: true });
    }
  }

  #watch(owner: object, name: string, initial: unknown): void {
    let value = initial;
    const get = (): unknown => value;
    const set = (assigned: unknown): void => {
      value = assigned;
      this.isAssigned = true;
    };
    Object.defineProperty(owner, name, { get, set });
    this.#fields.push({ owner, name });
  }
}

export type WatchAssignments = (state: unknown) => AssignmentWatch | undefined;

export const watchAssignments: WatchAssignments = (state) => new AssignmentWatch(state);

const isPlain = (value: unknown): value is object =>
  Array.isArray(value) || (typeof value === 'object' && value !== null && Object.getPrototypeOf(value) === Object.prototype);
