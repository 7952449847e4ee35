/** The fields of a request's JSON body, from which other requests are derived. */
import { isObject } from '../../../core/values.js';
import type { JsonValue } from '../../../simulation-api/sim.js';
import type { Profile } from '../../profile.js';
import { structured } from '../../sources.js';

export type Fields = Readonly<Record<string, JsonValue>>;

export const isFields = (value: unknown): value is Fields => isObject(value) && !Array.isArray(value);

/** Some APIs want the fields in an envelope, such as `data`. `wrap` puts others into the same. */
export function bodyOf({ content }: Profile): { readonly fields: Fields; wrap(fields: object): object } | undefined {
  const parsed = structured(content);
  const body: unknown = Array.isArray(parsed) ? parsed[0] : undefined;
  if (!isFields(body)) return undefined;
  const [[key, inner] = [], another] = Object.entries(body);
  if (key !== undefined && another === undefined && isFields(inner)) return { fields: inner, wrap: (fields) => ({ [key]: fields }) };
  return { fields: body, wrap: (fields) => fields };
}
