import { expect, test } from 'vitest';
import { RealClock } from '../../real/clock.js';
import type { Json } from '../values/json.js';
import { BUILT_IN_TOOLS, described } from './built-in-tools.js';
import { MEMORY_TOOL_NAMES } from './memory-tools.js';
import { checkSchema, misfit, misfitInTime, objectSchema } from './tool-schemas.js';

test('models learn what each tool of an agent does and takes', () => {
  const names = BUILT_IN_TOOLS.map(({ name }) => name);
  expect(names).toEqual([...new Set([...MEMORY_TOOL_NAMES, ...names])]);
  for (const tool of BUILT_IN_TOOLS) expect(checkSchema(tool.parameters, tool.name)).toBe(tool.parameters);
  expect(described({ name: 'memory_set' }).parameters).toMatchObject({ required: ['label', 'text'] });
  expect(described({ name: 'own' })).toEqual({ name: 'own' });
});

test('arguments that do not fit are explained', () => {
  const schema = objectSchema({ city: { type: 'string' }, days: { type: 'integer', maximum: 7 } }, 'days');
  expect(misfit(schema, { city: 'Bern' })).toBeUndefined();
  expect(misfit(schema, { city: 'Bern', days: 9 })).toMatch(/days: 9 is greater than 7/);
  expect(misfit(schema, {})).toMatch(/city/);
});

test('a schema that refers to nothing is explained where a value leads there', () => {
  const schema = checkSchema({ type: 'object', properties: { a: { $ref: '#/nowhere' } } }, 'own');
  expect(misfit(schema, {})).toBeUndefined();
  expect(misfit(schema, { a: 1 })).toMatch(/the schema is wrong: .*#\/nowhere/);
});

test.each<[string, Json]>([
  ['a text', 'string'],
  ['a schema for no object', { type: 'string' }],
])('%s is refused as parameters', (_, schema) => {
  expect(() => checkSchema(schema, 'own')).toThrow('the parameters of tool own must be a JSON schema with type object');
});

const list = { type: 'array', items: { $ref: '#/properties/a' } };

test.each([
  [{ format: 'url' }, 'https://example.com/report', `http://${'a'.repeat(60)}:8080/report`],
  [{ pattern: '^(a+)+$' }, 'aaa', `${'a'.repeat(60)}!`],
  [{ anyOf: [list, { ...list }] }, [[]], JSON.parse('['.repeat(60) + ']'.repeat(60))],
])('no argument blocks the check of %j', (a, harmless, exponential) => {
  expect(misfitInTime(objectSchema({ a }), { a: exponential }, new RealClock())).toMatch(/too long to check/);
  expect(misfitInTime(objectSchema({ a }), { a: harmless }, new RealClock())).toBeUndefined();
});
