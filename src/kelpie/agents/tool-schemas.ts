/** What models learn of tools: a description, and a JSON schema of the arguments. */
import { Validator } from '@cfworker/json-schema';
import type { Clock, Micros } from '../../core/ports.js';
import { KelpieError } from '../values/errors.js';
import { checkTextBytes, type Json } from '../values/json.js';
import { messageOf } from '../../core/values.js';

/** A tool as the model sees it. */
export type ModelTool = {
  readonly name: string;
  readonly description?: string;
  /** JSON schema of the arguments, which are an object. */
  readonly parameters?: JsonSchema;
};

export type JsonSchema = { readonly [keyword: string]: Json };

const SCHEMA_BYTES_MAX = 8_192;
const DIALECT = '2020-12';
/** Problems that the model gets to see at once. */
const PROBLEMS_SHOWN = 3;
const CHECK_MICROS_MAX: Micros = 100_000;
const TOO_SLOW = 'they take too long to check; probably a string does not match its pattern or format';

/** A schema for an object with these fields. Those in `optional` may be left out. */
export const objectSchema = (properties: Readonly<Record<string, JsonSchema>>, ...optional: readonly string[]): JsonSchema => ({
  type: 'object',
  properties,
  required: Object.keys(properties).filter((name) => !optional.includes(name)),
  additionalProperties: false,
});

export const text = (description: string): JsonSchema => ({ type: 'string', description });
export const integer = (description: string, minimum: number, maximum: number): JsonSchema => ({
  type: 'integer',
  description,
  minimum,
  maximum,
});

/** Errors: `invalid-argument`, `too-large`. */
export function checkSchema(schema: Json, tool: string): JsonSchema {
  const what = `the parameters of tool ${tool}`;
  if (typeof schema !== 'object' || schema === null || Array.isArray(schema) || (schema as JsonSchema)['type'] !== 'object') {
    throw new KelpieError('invalid-argument', `${what} must be a JSON schema with type object`);
  }
  checkTextBytes(JSON.stringify(schema), SCHEMA_BYTES_MAX, what);
  try {
    new Validator(schema, DIALECT).validate({});
  } catch (error) {
    throw new KelpieError('invalid-argument', `${what} are not a JSON schema: ${messageOf(error)}`);
  }
  return schema as JsonSchema;
}

/** Why the arguments do not fit the schema; undefined when they do. */
export function misfit(schema: JsonSchema, given: Json): string | undefined {
  try {
    const { valid, errors } = new Validator(schema, DIALECT, false).validate(given);
    if (valid) return undefined;
    // The last errors are about the innermost values.
    const problems = errors.slice(-PROBLEMS_SHOWN);
    return problems.map(({ instanceLocation, error }) => `${instanceLocation.replace(/^#\/?/, '') || 'arguments'}: ${error}`).join(' ');
  } catch (error) {
    // Such as a reference to nothing, which shows only when a value leads there.
    return `the schema is wrong: ${messageOf(error)}`;
  }
}

/** Like `misfit`. A pattern, a format or a recursive schema can take exponential time on what a model writes, and would block the node. */
export function misfitInTime(schema: JsonSchema, given: Json, clock: Clock): string | undefined {
  if (clock.computeWithin === undefined) return misfit(schema, given);
  const checked = clock.computeWithin(CHECK_MICROS_MAX, () => ({ problem: misfit(schema, given) }));
  return checked === undefined ? TOO_SLOW : checked.problem;
}
