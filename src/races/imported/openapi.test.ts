import { join } from 'node:path';
import { expect, test } from 'vitest';
import { projectWith } from '../../node/loader/fixtures/projects.js';
import { readDocument } from './document.js';
import { openApiRequests } from './openapi.js';

function imported(post: object, root: object = {}, path = '/') {
  const { requests, unusable } = openApiRequests('api', { openapi: '3.1.0', paths: { [path]: { post } }, ...root }, {});
  const [, target, body, headers] = requests[0]?.[1] ?? [];
  return { target, body, headers, unusable };
}

function fromFiles(files: Record<string, string>) {
  const path = join(projectWith(files), 'api');
  return openApiRequests('api', readDocument(path), {}, path);
}

const withBody = (media: object, type = 'application/json') => ({ requestBody: { required: true, content: { [type]: media } } });

test.each([
  ['path', 'matrix', false, ';c=x ;c=x,y ;c=R,1,G,2'],
  ['path', 'matrix', true, ';c=x ;c=x;c=y ;R=1;G=2'],
  ['path', 'label', false, '.x .x,y .R,1,G,2'],
  ['path', 'label', true, '.x .x.y .R=1.G=2'],
  ['path', undefined, undefined, 'x x,y R,1,G,2'],
  ['path', 'simple', true, 'x x,y R=1,G=2'],
  ['query', 'form', false, '?c=x ?c=x,y ?c=R,1,G,2'],
  ['query', undefined, undefined, '?c=x ?c=x&c=y ?R=1&G=2'],
  ['query', 'spaceDelimited', undefined, '?c=x ?c=x%20y ?c=R%201%20G%202'],
  ['query', 'pipeDelimited', undefined, '?c=x ?c=x%7Cy ?c=R%7C1%7CG%7C2'],
  ['query', 'deepObject', true, '?c=x ?c%5B0%5D=x&c%5B1%5D=y ?c%5BR%5D=1&c%5BG%5D=2'],
])('a %s parameter with style %s and explode %s', (place, style, explode, expected) => {
  const written = (example: unknown) =>
    imported({ parameters: [{ name: 'c', in: place, style, explode, example }] }, {}, place === 'path' ? '/{c}' : '/').target?.slice(1);
  expect(['x', ['x', 'y'], { R: 1, G: 2 }].map(written).join(' ')).toBe(expected);
});

test('content, allowReserved, serialized examples, headers, cookies and the servers of an operation', () => {
  const parameters = [
    { name: 'a', in: 'query', content: { 'application/json': { example: [1] } } },
    { name: 'b', in: 'query', allowReserved: true, example: 'x/y z' },
    { name: 'c', in: 'query', example: '?c=1,2' },
    { name: 'd', in: 'header', explode: true, example: { R: 1, G: 2 } },
    { name: 'Content-Type', in: 'header', example: 'text/xml' },
    { name: 'e', in: 'cookie', explode: false, example: [1, 2] },
  ];
  const { target, headers } = imported({ parameters, servers: [{ url: '/v2' }] }, { servers: [{ url: '/v1' }] });
  expect([target, headers]).toEqual(['/v2/?a=%5B1%5D&b=x/y%20z&c=1,2', { d: 'R=1,G=2', cookie: 'e=1,2' }]);
});

test('Swagger 2 separates items with commas by default', () => {
  const parameters = [
    { name: 'a', in: 'query', default: [1, 2] },
    { name: 'b', in: 'formData', collectionFormat: 'multi', default: [1, 2] },
  ];
  expect(imported({ parameters }, { swagger: '2.0' })).toMatchObject({ target: '/?a=1,2', body: 'b=1&b=2' });
});

test.each([
  [
    'application/x-www-form-urlencoded',
    { example: { a: [1, 2], b: { c: 3 }, d: {} }, encoding: { b: { style: 'deepObject' } } },
    'a=1&a=2&b%5Bc%5D=3&d=%7B%7D',
  ],
  ['application/json', { example: 'mug' }, '"mug"'],
  ['application/json', { example: '{"a":1}' }, '{"a":1}'],
  ['application/xml', { example: '<a/>' }, '<a/>'],
  ['*/*', { schema: { minItems: 2, items: { example: 1 } } }, [1, 1]],
  ['application/json', { schema: { prefixItems: [{ const: 1 }, { examples: ['a'] }] } }, [1, 'a']],
  ['application/json', { schema: { required: ['a'], properties: { a: { type: ['string', 'null'] } } } }, { a: null }],
  ['application/json', { schema: { oneOf: [{ $ref: '#/Cat' }], discriminator: { propertyName: 'kind' } } }, { kind: 'Cat' }],
  ['application/json', { schema: { $ref: '#/Tree', properties: { a: { example: 1 } } } }, { children: [], a: 1 }],
])('a body in %s: %j', (type, media, expected) => {
  const schemas = {
    Cat: { required: ['kind'], properties: { kind: {} } },
    Tree: { required: ['children'], properties: { children: { items: { $ref: '#/Tree' } } } },
  };
  expect(imported(withBody(media, type), schemas).body).toEqual(expected);
});

test('Node reads a multipart body', async () => {
  const properties = { tags: { example: ['a', 'b'] }, file: { format: 'binary', example: 'abc' } };
  const { body, headers } = imported(withBody({ schema: { properties } }, 'multipart/form-data'));
  const form = await new Response(body, { headers }).formData();
  expect([form.getAll('tags'), form.get('file').size]).toEqual([['a', 'b'], 3]);
});

test('an optional body without an example is left out and named', () => {
  const result = imported({ requestBody: { content: { 'application/json': {} } } });
  expect(result).toEqual({ target: '/', headers: {}, unusable: [expect.stringContaining('without a body')] });
});

test('of many related schemas, only the required objects are sent', () => {
  const schemas = Array.from({ length: 40 }, (_, at) => {
    const relations = [1, 2, 3, 7].map((step) => [`list${step}`, { items: { $ref: `#/schemas/${(at + step) % 40}` } }]);
    return {
      required: ['price'],
      properties: { name: { example: 'mug' }, price: { properties: { cents: { example: 5 } } }, ...Object.fromEntries(relations) },
    };
  });
  expect(imported(withBody({ schema: { $ref: '#/schemas/0' } }), { schemas }).body).toEqual({ name: 'mug', price: { cents: 5 } });
});

test.each(['', '# YAML\n'])('64-bit numbers stay exact in a file that begins with %j', (head) => {
  const id = '1234567890123456789';
  const post = { parameters: [{ name: 'id', in: 'query', example: 'ID' }], ...withBody({ example: { id: 'ID', text: `: ${id}` } }) };
  const { requests } = fromFiles({ api: head + JSON.stringify({ openapi: '3.0.3', paths: { '/': { post } } }).replaceAll('"ID"', id) });
  expect(requests[0]?.[1].slice(1, 3)).toEqual([`/?id=${id}`, `{"id":${id},"text":": ${id}"}`]);
});

test('aliases, merge keys and other files are followed, and an endless example is named', () => {
  const { requests, unusable } = fromFiles({
    api: `openapi: 3.0.3
x-shared: [&query { in: query, example: 1 }, ${'*query, '.repeat(200)}]
paths:
  /a: { post: { parameters: [{ name: a, example: 2, <<: *query }] } }
  /b: { $ref: paths/b.yaml }
  /c: { post: { parameters: [{ <<: *query, name: c, example: &self [*self] }] }, head: {} }`,
    'paths/b.yaml': "post: { parameters: [{ $ref: '../shared.yaml#/b' }] }",
    'shared.yaml': "b: { name: b, in: query, schema: { $ref: '#/Day' } }\nDay: { example: 2020-01-02 }",
  });
  expect(requests.map(([, [, target]]) => target)).toEqual(['/a?a=2', '/b?b=2020-01-02']);
  expect(unusable).toEqual([expect.stringMatching(/POST \/c: .* too large/), expect.stringContaining('HEAD /c')]);
});
