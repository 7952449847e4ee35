/** Describes tools so that providers accept them. The agent still checks arguments against the schema as its user wrote it. */
import { shortDigest } from '../core/failure-identity.js';
import { type Fields, isFields, type PlainTool } from './plain-protocol.js';

const LEGAL_NAME = /^[\w-]{1,64}$/;
/** Leaves room for the digest. */
const STEM_CHARACTERS_MAX = 55;
const WITH_SCHEMAS: readonly string[] = ['items', 'prefixItems', 'additionalProperties', 'anyOf', 'oneOf', 'allOf'];
const WITH_NAMED_SCHEMAS: readonly string[] = ['properties', '$defs', 'definitions'];

/** The digest keeps `a.b` and `a/b` apart. */
export const chatName = (name: string): string =>
  LEGAL_NAME.test(name) ? name : `${name.replace(/[^\w-]/g, '_').slice(0, STEM_CHARACTERS_MAX)}_${shortDigest([name])}`;

export const chatTool = ({ name, description, parameters }: PlainTool): object => ({
  type: 'function',
  function: { name: chatName(name), description, parameters: spelledOut(parameters) },
});

const mapFields = (fields: Fields, change: (value: unknown, name: string) => unknown): Fields =>
  Object.fromEntries(Object.entries(fields).map(([name, value]) => [name, change(value, name)]));

/** A schema with the same meaning, in which objects have `properties` and arrays have `items`. */
function spelledOut(schema: unknown): unknown {
  if (Array.isArray(schema)) return schema.map(spelledOut);
  if (!isFields(schema)) return schema;
  const types = [schema['type']].flat();
  return {
    ...(types.includes('object') && schema['properties'] === undefined ? { properties: {}, additionalProperties: true } : {}),
    ...(types.includes('array') ? { items: {} } : {}),
    ...mapFields(schema, (value, keyword) => {
      if (WITH_SCHEMAS.includes(keyword)) return spelledOut(value);
      return WITH_NAMED_SCHEMAS.includes(keyword) && isFields(value) ? mapFields(value, spelledOut) : value;
    }),
  };
}
