import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { scriptsOf } from './schema.js';

function read(files: Readonly<Record<string, string>>): readonly unknown[] {
  const directory = mkdtempSync(join(tmpdir(), 'schema-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  for (const [name, text] of Object.entries(files)) writeFileSync(join(directory, name), text);
  return scriptsOf({ files: '.' }, { maker: 'mongodb', directory }).map(({ sql }) => JSON.parse(sql) as unknown);
}

test('a file has a whole schema, or the documents of the collection with its name', () => {
  const whole = { database: 'shop', collections: { a: { indexes: [{ key: { k: 1 } }] } } };
  expect(
    read({ 'all.json': JSON.stringify(whole, null, 2), 'b.json': '[\n{"n":1}]', 'c.json': '{"n":1}\n{"n":2}\n', 'README.md': '' }),
  ).toEqual([whole, { collections: { b: { documents: [{ n: 1 }] } } }, { collections: { c: { documents: [{ n: 1 }, { n: 2 }] } } }]);
});

test.each([
  [{ 'init.js': '' }, 'init.js of mongodb() is code'],
  [{ 'a.bson': '' }, 'a.bson of mongodb() is part of a dump'],
  [{ 'a.json': '{ n: 1 }' }, 'a.json of mongodb() is not JSON'],
  [{ 'a.json': '{"collections":{"a":{"indexes":[{"k":1}]}}}' }, "is wrong at 'collections.a.indexes.0.key'"],
  [{}, 'a directory without .json files'],
])('%j is refused', (files, message) => {
  expect(() => read(files)).toThrow(message);
});

test('a 64-bit integer keeps its digits', () => {
  const documents = '[{ "id": 1234567890123456789, "text": "1234567890123456789", "ratio": 0.12345678901234567 }]';
  const [script] = scriptsOf(`{ "collections": { "users": { "documents": ${documents} } } }`, { maker: 'mongodb', directory: '.' });
  expect(script?.sql).toContain('{"id":{"$numberLong":"1234567890123456789"},"text":"1234567890123456789","ratio":0.1234567890123456');
});
