/**
 * Applies `stateSchema` on activation and after each run, so that a state is the same before and after a reload. The schema may fill in defaults
 * and convert values, but it deletes no field: a stored field that it lacks stays, since another version of the code may need it.
 */
import { isDate } from '../../core/dates.js';
import { KelpieError } from '../values/errors.js';
import { fromStoredText, hasDates, isPlainObject, notKept, toStoredText } from '../values/stored-values.js';
import { unshared } from '../values/unshared.js';
import type { ActorContext } from './actor.js';
import { misfit, type Schema } from './schema.js';

/** What the runtime's context offers to `defineActor`, beside the public interface. */
export interface SchemaContext {
  /** Replaces the state with the output of its schema. Before the actor's code has run, that is a write only if the two differ. */
  adoptState(state: unknown, when: 'before' | 'after'): void;
}

type StateContext = ActorContext<unknown> & Partial<SchemaContext>;

const isInstance = (value: unknown): value is object =>
  typeof value === 'object' &&
  value !== null &&
  !Array.isArray(value) &&
  !isDate(value) &&
  (!isPlainObject(value) || typeof value['toJSON'] === 'function');
const jsonOf = (value: unknown): unknown => (isDate(value) ? value.toJSON() : value);

/** The output of a schema, with the fields that it has left out. */
class Merge {
  readonly state: unknown;
  /** The first path of each name that the schema lacks. */
  readonly unknownFields = new Map<string, string>();
  /** The path of the first value that the schema has replaced with another one. */
  changed: string | undefined;
  hasInstances = false;
  readonly #what: string;

  /** Errors: `invalid-argument` for an instance that the schema does not create again. */
  constructor(what: string, written: unknown, output: unknown) {
    this.#what = what;
    this.state = this.#merged(written, output, '');
  }

  #merged(written: unknown, output: unknown, path: string): unknown {
    if (isInstance(written) && !(isInstance(output) && output.constructor === written.constructor))
      throw notKept(this.#what, written, path);
    if (isInstance(output)) {
      this.hasInstances = true;
      return output;
    }
    if (Array.isArray(written) && Array.isArray(output) && written.length === output.length) {
      return written.map((item, at) => this.#merged(item, output[at], `${path}[${at}]`));
    }
    if (isPlainObject(written) && isPlainObject(output)) {
      const fields: Record<string, unknown> = { ...written, ...output };
      for (const [name, value] of Object.entries(written)) {
        if (value === undefined) continue;
        if (Object.hasOwn(output, name)) fields[name] = this.#merged(value, output[name], `${path}.${name}`);
        else if (!this.unknownFields.has(name)) this.unknownFields.set(name, `${path}.${name}`.replace(/^\./, ''));
      }
      return fields;
    }
    if (jsonOf(written) === jsonOf(output)) return isDate(written) ? written : output;
    this.changed ??= path.replace(/^\./, '');
    return output;
  }
}

/** Code has written a field that its own schema lacks. Unlike a value that the schema rejects, that is never a check on purpose. */
export class UnknownFieldError extends KelpieError {}

/** The schema of one activation. */
export class StateSchema {
  readonly #schema: Schema;
  /** The names of the fields that the activation has found, and that the schema lacks. A row may move, so their paths do not count. */
  #storedFields: ReadonlyMap<string, string> = new Map();
  #hasInstances = false;

  constructor(schema: Schema) {
    this.#schema = schema;
  }

  /** Errors: `actor-error`, `invalid-argument`. */
  async onActivate(ctx: StateContext): Promise<void> {
    const merge = await this.#merge(ctx);
    this.#storedFields = merge.unknownFields;
    this.#adopt(ctx, merge, 'before');
  }

  /** A rollback leaves the JSON of the instances that the schema creates. */
  beforeRun(ctx: StateContext): Promise<void> | undefined {
    return this.#hasInstances ? this.#merge(ctx).then((merge) => this.#adopt(ctx, merge, 'before')) : undefined;
  }

  /** Errors: `actor-error`, `invalid-argument`. */
  async afterRun(ctx: StateContext): Promise<void> {
    const merge = await this.#merge(ctx);
    const state = `the state of ${ctx.actor.key}`;
    for (const [name, path] of merge.unknownFields) {
      if (!this.#storedFields.has(name)) {
        throw new UnknownFieldError('actor-error', `${state} has the field ${path}, which stateSchema lacks; add it to the schema`);
      }
      // A schema that renames the field would replace every later write with its stored value.
      if (merge.changed !== undefined) {
        const problem = `stateSchema changes ${merge.changed} in ${state}, which has the stored field ${path} that the schema lacks`;
        throw new KelpieError('actor-error', `${problem}; raise version, and convert or remove that field in migrate`);
      }
    }
    this.#adopt(ctx, merge, 'after');
  }

  #adopt(ctx: StateContext, { state, hasInstances }: Merge, when: 'before' | 'after'): void {
    this.#hasInstances ||= hasInstances;
    // The runtime copies the state after each run.
    const own = when === 'before' ? unshared(state) : state;
    if (ctx.adoptState === undefined) ctx.state = own;
    else ctx.adoptState(own, when);
  }

  /** A schema may describe a `Date` as a date or as its string. */
  async #merge({ actor, state }: StateContext): Promise<Merge> {
    const what = `the state of ${actor.key}`;
    const text = toStoredText(state, what, true);
    const readers: readonly ((stored: string) => unknown)[] = hasDates(text) ? [fromStoredText, JSON.parse] : [JSON.parse];
    let changing: Merge | undefined;
    const failures: Parameters<typeof misfit>[0][] = [];
    for (const read of readers) {
      const result = await this.#schema['~standard'].validate(state === undefined ? undefined : read(text));
      if (result.issues !== undefined) {
        failures.push(result.issues);
        continue;
      }
      const merge = new Merge(what, state, result.value);
      if (merge.changed === undefined) return merge;
      changing ??= merge;
    }
    if (changing !== undefined) return changing;
    const [fewest = []] = failures.sort((a, b) => a.length - b.length);
    throw misfit(fewest, what, 'actor-error');
  }
}
