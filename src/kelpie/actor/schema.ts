/** Checks values against schemas of any library that follows Standard Schema, such as zod, valibot and arktype. */
import type { StandardSchemaV1 } from '@standard-schema/spec';
import { KelpieError, type KelpieErrorCode } from '../values/errors.js';

export type Schema<Input = unknown, Output = Input> = StandardSchemaV1<Input, Output>;

/** Errors: `invalid-argument` for anything but a schema or undefined, such as a JSON schema. */
export function checkIsSchema(schema: Schema | undefined, what: string): void {
  if (schema === undefined || typeof (schema as Partial<Schema> | null)?.['~standard']?.validate === 'function') return;
  throw new KelpieError('invalid-argument', `${what} is not a Standard Schema; use one of zod (3.24 or later), valibot or arktype`);
}

/** More would hide the first ones. */
const ISSUES_MAX = 5;

/**
 * The value as the schema returns it, with defaults filled in. `what` names the value in errors. Errors: `code`, with a message that says where
 * the value does not fit.
 */
export async function checkedBy<Output>(
  schema: Schema<unknown, Output>,
  value: unknown,
  what: string,
  code: KelpieErrorCode,
): Promise<Output> {
  const result = await schema['~standard'].validate(value);
  if (result.issues === undefined) return result.value;
  throw misfit(result.issues, what, code);
}

/** The error that says where a value does not fit. */
export function misfit(all: readonly StandardSchemaV1.Issue[], what: string, code: KelpieErrorCode): KelpieError {
  const issues = all.slice(0, ISSUES_MAX).map(({ path = [], message }) => {
    const place = path.map((part) => String(typeof part === 'object' ? part.key : part)).join('.');
    return place === '' ? message : `${place}: ${message}`;
  });
  const more = all.length - issues.length;
  return new KelpieError(code, `${what} does not fit its schema: ${issues.join('; ')}${more > 0 ? `; and ${more} more` : ''}`);
}
