/**
 * What the values of a workload look like, learned from the workloads that seeds draw. Scenarios have no schema for them, and a case with a
 * value that its scenario does not know would run, do something else, and look as if its failure were gone.
 */
import type { TraceValue } from '../../src/core/ports.js';
import { counted } from '../../reports/text.js';

/** A number may be this many times larger than any that was drawn. Smaller ones are right, because shrinking reduces them. */
const LARGER_MAX = 10;
/** A field with more different texts than this has no fixed set of them. */
const NAMES_MAX = 32;
/** How often each name must have been drawn on average, for a set of names to count as complete. */
const DRAWS_PER_NAME_MIN = 8;
const NAME = /^[a-z][\w:/-]*$/i;
const NAMES_SHOWN_MAX = 12;

export interface WrongValue {
  /** Such as `path.0`; empty for the value itself. */
  readonly field: string;
  readonly problem: string;
}

type Kind = 'null' | 'boolean' | 'number' | 'string' | 'list' | 'object';

const KINDS: Readonly<Record<Kind, string>> = {
  null: 'null',
  boolean: 'true or false',
  number: 'a number',
  string: 'a string',
  list: 'a list',
  object: 'an object',
};

function kindOf(value: TraceValue): Kind {
  if (value === null) return 'null';
  return Array.isArray(value) ? 'list' : (typeof value as Kind); // JSON has no other types
}

/** The shape of all values that were drawn at one place. */
export class DrawnShape {
  #count = 0;
  readonly #kinds = new Set<Kind>();
  #min = 0;
  #max = 1;
  #isInteger = true;
  #lengthMin = Number.POSITIVE_INFINITY;
  readonly #texts = new Set<string>();
  #items: DrawnShape | undefined;
  readonly #fields = new Map<string, DrawnShape>();

  learn(value: TraceValue): void {
    this.#count++;
    this.#kinds.add(kindOf(value));
    if (typeof value === 'number') {
      this.#min = Math.min(this.#min, value);
      this.#max = Math.max(this.#max, value);
      this.#isInteger &&= Number.isInteger(value);
    } else if (typeof value === 'string') {
      if (this.#texts.size <= NAMES_MAX) this.#texts.add(value);
    } else if (isList(value)) {
      this.#lengthMin = Math.min(this.#lengthMin, value.length);
      this.#items ??= new DrawnShape();
      for (const item of value) this.#items.learn(item);
    } else if (typeof value === 'object' && value !== null) {
      for (const [name, field] of Object.entries(value)) {
        const shape = this.#fields.get(name) ?? new DrawnShape();
        shape.learn(field);
        this.#fields.set(name, shape);
      }
    }
  }

  get #names(): readonly string[] | undefined {
    const names = [...this.#texts].sort();
    const isSet =
      names.length > 0 &&
      names.length <= NAMES_MAX &&
      names.every((name) => NAME.test(name)) &&
      this.#count >= DRAWS_PER_NAME_MIN * names.length;
    return isSet ? names : undefined;
  }

  /** The names that were drawn for a field, if it has a fixed set of them. */
  namesOf(field: string): readonly string[] | undefined {
    const shape = this.#fields.get(field);
    return shape === undefined ? undefined : shape.#names;
  }

  /** The first value that a seed does not draw, and that shrinking does not make of a drawn one. Fields that no seed draws are right. */
  wrongIn(value: TraceValue): WrongValue | undefined {
    if (this.#count === 0) return undefined;
    const kind = kindOf(value);
    if (!this.#kinds.has(kind)) return itself(`must be ${[...this.#kinds].map((one) => KINDS[one]).join(' or ')}, not ${KINDS[kind]}`);
    if (typeof value === 'number') return this.#wrongNumber(value);
    if (typeof value === 'string') return this.#wrongText(value);
    if (isList(value)) {
      if (value.length < Math.min(this.#lengthMin, 1)) return itself('must not be empty');
      return within(value.entries(), () => this.#items);
    }
    if (typeof value !== 'object' || value === null) return undefined;
    const missing = [...this.#fields].find(([name, shape]) => shape.#count === this.#count && !Object.hasOwn(value, name));
    if (missing !== undefined) return { field: missing[0], problem: 'is missing' };
    return within(Object.entries(value), (name) => this.#fields.get(String(name)));
  }

  #wrongNumber(value: number): WrongValue | undefined {
    const max = LARGER_MAX * this.#max;
    if (value >= this.#min && value <= max && (!this.#isInteger || Number.isInteger(value))) return undefined;
    return itself(`must be ${this.#isInteger ? 'an integer' : 'a number'} from ${this.#min} to ${max}, not ${value}`);
  }

  #wrongText(value: string): WrongValue | undefined {
    const names = this.#names;
    if (names === undefined || names.includes(value)) return undefined;
    const others = names.length - NAMES_SHOWN_MAX;
    const shown = `${names.slice(0, NAMES_SHOWN_MAX).join(', ')}${others > 0 ? ` and ${counted(others, 'other')}` : ''}`;
    return itself(`must be ${names.length === 1 ? '' : 'one of '}${shown}, not ${JSON.stringify(value)}`);
  }
}

const isList = (value: TraceValue): value is readonly TraceValue[] => Array.isArray(value);
const itself = (problem: string): WrongValue => ({ field: '', problem });

function within(
  entries: Iterable<readonly [string | number, TraceValue]>,
  shapeOf: (name: string | number) => DrawnShape | undefined,
): WrongValue | undefined {
  for (const [name, value] of entries) {
    const wrong = shapeOf(name)?.wrongIn(value);
    if (wrong !== undefined) return { field: wrong.field === '' ? String(name) : `${name}.${wrong.field}`, problem: wrong.problem };
  }
  return undefined;
}
