/** The examples of a parameter or a body: those that it states, or one that is assembled from the examples in its schema. */
import { isObject } from '../../core/values.js';
import { type Fields, fieldsOf, listOf, stringOf, Unusable } from './document.js';
import type { References } from './references.js';

export type Example = readonly [name: string, value: unknown];

const DEPTH_MAX = 24;
/** Schemas that one example may visit, with and without its optional objects. Related schemas would otherwise take exponential time. */
const VISITS_MAX = { whole: 500, lean: 10_000 } as const;
/** Through YAML aliases, a short example can be enormous, or contain itself. */
const VALUES_MAX = 100_000;

class TooLarge extends Unusable {
  constructor() {
    super("its example is too large; give it a smaller 'example'");
  }
}

interface Place {
  /** The schemas that lead here. */
  readonly outer: readonly unknown[];
  readonly isOptional: boolean;
  /** The properties that other schemas of the same object require, as in `allOf`. */
  readonly required: readonly unknown[];
}

const isDefined = (value: unknown): boolean => value !== undefined;
const choicesOf = (schema: Fields): readonly unknown[] => listOf(schema['oneOf'] ?? schema['anyOf']);
const statedIn = (schema: Fields): unknown =>
  schema['example'] ?? listOf(schema['examples'])[0] ?? schema['const'] ?? schema['default'] ?? listOf(schema['enum'])[0];
const isNullable = (schema: Fields): boolean =>
  schema['nullable'] === true || [schema, ...choicesOf(schema)].some((one) => [fieldsOf(one)['type']].flat().includes('null'));

/** The property that tells the service which alternative of `oneOf` it has got. */
function discriminatorOf(schema: Fields, choice: unknown): Fields {
  const { propertyName, mapping } = fieldsOf(schema['discriminator']);
  const reference = stringOf(fieldsOf(choice)['$ref']);
  if (typeof propertyName !== 'string' || reference === '') return {};
  const name = reference.split('/').at(-1);
  const mapped = Object.entries(fieldsOf(mapping)).find(([, target]) => target === reference || target === name);
  return { [propertyName]: mapped?.[0] ?? name };
}

class Assembly {
  readonly #references: References;
  readonly #isLean: boolean;
  #visitsLeft: number;

  constructor(references: References, extent: keyof typeof VISITS_MAX) {
    this.#references = references;
    this.#isLean = extent === 'lean';
    this.#visitsLeft = VISITS_MAX[extent];
  }

  /** Undefined if a required part has no example. @param implied values for properties without an example */
  valueOf(given: unknown, place: Place, implied: Fields = {}): unknown {
    if (this.#visitsLeft-- === 0) throw new TooLarge();
    const target = this.#references.targetOf(given);
    if (place.outer.length > DEPTH_MAX || place.outer.includes(target)) return undefined;
    const schema = this.#references.resolved(given);
    const stated = statedIn(schema);
    if (stated !== undefined) return stated;
    if (this.#isLean && place.isOptional && schema['properties'] !== undefined) return undefined;
    const inner = { ...place, outer: [...place.outer, target] };
    if (isDefined(schema['items'] ?? schema['prefixItems'])) return this.#array(schema, inner);
    // Properties beside `$ref` add to those of its target.
    const extendsTarget = target !== given && 'properties' in fieldsOf(given);
    return this.#object(extendsTarget ? { ...fieldsOf(given), allOf: [{ ...this.#references.resolved(target) }] } : schema, inner, implied);
  }

  #array({ items, prefixItems, minItems }: Fields, place: Place): unknown {
    const lengthMin = Math.min(Number(minItems ?? 0), VALUES_MAX);
    const isRecursive = place.outer.includes(this.#references.targetOf(items));
    if (isRecursive && lengthMin === 0 && !place.isOptional) return [];
    const values = listOf(prefixItems ?? [items].flat()).map((item) => this.valueOf(item, place));
    while (values.length < lengthMin) values.push(values.at(-1));
    return values.every(isDefined) ? values : undefined;
  }

  #choice(schema: Fields, place: Place): unknown {
    for (const choice of choicesOf(schema)) {
      const value = this.valueOf(choice, place, discriminatorOf(schema, choice));
      if (value !== undefined) return value;
    }
    return undefined;
  }

  #withParts(given: unknown): readonly Fields[] {
    const schema = this.#references.resolved(given);
    return [schema, ...listOf(schema['allOf']).map((part) => this.#references.resolved(part))];
  }

  #object(schema: Fields, place: Place, implied: Fields): unknown {
    const allOf = listOf(schema['allOf']);
    const ownRequired = listOf(schema['required']);
    const required = [...place.required, ...ownRequired, ...allOf.flatMap((part) => listOf(this.#references.resolved(part)['required']))];
    const shared = { ...place, required };
    const parts = [this.#choice(schema, shared), ...allOf.map((part) => this.valueOf(part, shared, implied))].filter(isDefined);
    if (schema['properties'] === undefined && (parts.length === 1 || !parts.some(isObject))) return parts.at(-1);

    const values = new Map(parts.flatMap((part) => Object.entries(fieldsOf(part))));
    for (const [name, property] of Object.entries(fieldsOf(schema['properties']))) {
      if (this.#withParts(property).some(({ readOnly }) => readOnly === true)) continue;
      const own = this.valueOf(property, { outer: place.outer, isOptional: !required.includes(name), required: [] });
      const value = own === undefined && Object.hasOwn(implied, name) ? implied[name] : own;
      if (value !== undefined) values.set(name, value);
      if (values.has(name) || !ownRequired.includes(name)) continue;
      if (place.isOptional || !isNullable(this.#references.resolved(property))) return undefined;
      values.set(name, null);
    }
    return values.size === 0 ? undefined : Object.fromEntries(values);
  }
}

function assembled(references: References, schema: unknown): unknown {
  const root: Place = { outer: [], isOptional: false, required: [] };
  try {
    return new Assembly(references, 'whole').valueOf(schema, root);
  } catch (error) {
    if (!(error instanceof Unusable)) throw error;
    return new Assembly(references, 'lean').valueOf(schema, root);
  }
}

function checkSize(value: unknown): void {
  const all = [value];
  for (const one of all) {
    if (isObject(one)) for (const inner of Object.values(one)) all.push(inner);
    if (all.length > VALUES_MAX) throw new TooLarge();
  }
}

/** What the readers of the parts of one operation share. */
export interface Reading {
  readonly references: References;
  /** Names a part that is not sent, although the operation is. */
  leaveOut(reason: string): void;
}

function namedExamples(reading: Reading, holder: Fields): readonly Example[] {
  return Object.entries(fieldsOf(holder['examples'] ?? holder['x-examples'])).flatMap(([name, one]): readonly Example[] => {
    const { value = 'examples' in holder ? undefined : one } = reading.references.resolved(one);
    if (value !== undefined) return [[name, value]];
    reading.leaveOut(`its example '${name}' has no 'value', and 'externalValue' is not read`);
    return [];
  });
}

/** Throws Unusable. @param holder a Parameter Object or a Media Type Object */
export function examplesOf(reading: Reading, holder: Fields): readonly Example[] {
  const examples = [...namedExamples(reading, holder)];
  if (examples.length === 0) {
    const value = holder['example'] ?? holder['x-example'] ?? assembled(reading.references, holder['schema'] ?? holder);
    if (value !== undefined) examples.push(['', value]);
  }
  checkSize(examples);
  return examples;
}
