import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { harRequests } from './har.js';
import { openApiRequests } from './openapi.js';

const JSON_TYPE = { 'content-type': 'application/json' };

test('the examples of an OpenAPI document become requests, and the rest is named', () => {
  const document = parse(`
openapi: 3.1.0
servers: [{ url: 'https://{region}.example.com/{version}/', variables: { version: { default: v1 } } }]
paths:
  /users/{id}/orders:
    parameters: [{ $ref: '#/components/parameters/id' }]
    get: { parameters: [{ name: tag, in: query, example: [a, b] }, { name: page, in: query, schema: { type: integer } }] }
    post:
      operationId: order
      requestBody: { content: { application/json: { examples: { mug: { value: { sku: mug } }, cup: { $ref: '#/components/examples/cup' } } } } }
  /nodes: { put: { requestBody: { content: { application/json: { schema: { $ref: '#/components/schemas/Node' } } } } } }
  /login: { post: { requestBody: { content: { application/x-www-form-urlencoded: { example: { name: a b } } } } } }
  /bare: { post: { requestBody: { required: true, content: { application/json: { schema: { required: [a], properties: { a: { type: string } } } } } } } }
  /files/{name}: { delete: {} }
  /upload: { post: { requestBody: { required: true, content: { multipart/form-data: {} } } } }
  /other: { $ref: './other.yaml' }
components:
  parameters: { id: { name: id, in: path, required: true, schema: { example: 1 } } }
  examples: { cup: { value: { sku: cup } } }
  schemas:
    Node:
      allOf: [{ properties: { kind: { enum: [leaf] } } }]
      properties: { id: { readOnly: true, example: 1 }, size: { default: 0 }, parent: { $ref: '#/components/schemas/Node' } }
`);
  const { requests, unusable } = openApiRequests('api.yaml', document, { id: 'a/b' });
  expect(requests).toEqual([
    ['GET /users/{id}/orders', ['GET', '/v1/users/a%2Fb/orders?tag=a&tag=b', undefined, {}]],
    ['order (mug)', ['POST', '/v1/users/a%2Fb/orders', { sku: 'mug' }, JSON_TYPE]],
    ['order (cup)', ['POST', '/v1/users/a%2Fb/orders', { sku: 'cup' }, JSON_TYPE]],
    ['PUT /nodes', ['PUT', '/v1/nodes', { kind: 'leaf', size: 0 }, JSON_TYPE]],
    ['POST /login', ['POST', '/v1/login', 'name=a+b', { 'content-type': 'application/x-www-form-urlencoded' }]],
  ]);
  const reasons = [/\/bare: its body has no example/, /parameter 'name' has no example/, /multipart/, /another file/];
  expect(unusable).toEqual(reasons.map((reason) => expect.stringMatching(reason)));
});

test('Swagger 2 has its body among the parameters', () => {
  const post = {
    parameters: [{ name: 'pet', in: 'body', schema: { type: 'array', items: { properties: { name: { example: 'Rex' } } } } }],
  };
  const { requests } = openApiRequests('api.json', { swagger: '2.0', basePath: '/v2', paths: { '/pets': { post } } }, {});
  expect(requests).toEqual([['POST /pets', ['POST', '/v2/pets', [{ name: 'Rex' }], JSON_TYPE]]]);
});

test('a HAR file gives the distinct requests to the service, without what describes the recording', () => {
  const entry = (method: string, url: string, more = {}) => ({ request: { method, url, ...more } });
  const headers = [':authority', 'Content-Length', 'Cookie', 'cookie', 'If-None-Match'].map((name, at) => ({ name, value: `v${at}` }));
  const order = entry('POST', 'http://localhost:3000/orders?a=1', {
    headers,
    postData: { mimeType: 'application/json', text: '{"id":9007199254740993}' },
  });
  const entries = [
    entry('GET', 'http://localhost:3000/app.js'),
    entry('OPTIONS', 'http://localhost:3000/orders'),
    entry('GET', 'data:image/png;base64,'),
    entry('POST', 'https://tracker.example.com/hit'),
    order,
    order,
    entry('POST', 'http://localhost:3000/login', { postData: { params: [{ name: 'a', value: 'b c' }] } }),
    entry('POST', 'http://localhost:3000/upload', { postData: { mimeType: 'multipart/form-data; boundary=x' } }),
    entry('GET', 'ws://localhost:3000/live'),
  ];
  const { requests, unusable } = harRequests('a.har', { log: { entries } }, new URL('http://app:3000'));
  expect(requests).toEqual([
    ['POST /orders', ['POST', '/orders?a=1', '{"id":9007199254740993}', { cookie: 'v2; v3', ...JSON_TYPE }]],
    ['POST /login', ['POST', '/login', new URLSearchParams('a=b+c'), {}]],
  ]);
  expect(unusable).toEqual(
    [/tracker\.example\.com/, /3 of its entries/, /upload was not recorded/, /WebSocket/].map((reason) => expect.stringMatching(reason)),
  );
});

test('another file is a usage error', () => {
  expect(() => harRequests('a.har', {}, new URL('http://app'))).toThrow("'a.har' is no HAR file");
  expect(() => openApiRequests('a.json', [], {})).toThrow("'a.json' is no OpenAPI document");
});

test.each([
  ['the host of url', 'http://shop.example.com:3000', []],
  ['the site of the page', 'http://app:3000', [{ name: 'Origin', value: 'https://www.example.com' }]],
])('%s counts more than the number of requests in a HAR file', (_clue, service, headers) => {
  const urls = [...Array(5).fill('https://analytics.example.net/hit'), 'https://shop.example.com/a', 'http://shop.example.com/b'];
  const entries = urls.map((url) => ({ request: { method: 'POST', url, headers } }));
  expect(harRequests('a.har', { log: { entries } }, new URL(service)).requests.map(([name]) => name)).toEqual(['POST /a', 'POST /b']);
});
