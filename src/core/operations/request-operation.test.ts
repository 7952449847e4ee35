import { expect, test } from 'vitest';
import { operationBegunBy, withOperation, withoutOperations } from './request-operation.js';

function read(line: string, headers: Record<string, string>, body: unknown = '') {
  const head = Object.entries({ Host: 'api', ...headers }).map(([name, value]) => `${name}: ${value}\r\n`);
  const operation = operationBegunBy(`${line} HTTP/1.1\r\n${head.join('')}\r\n${typeof body === 'string' ? body : JSON.stringify(body)}`);
  return operation && `${operation.isRead ? 'reads' : 'writes'} ${operation.name}`;
}

const FORM = { 'Content-Type': 'application/x-www-form-urlencoded' };
const S3 = { Authorization: 'AWS4-HMAC-SHA256 Credential=key/20260101/us-east-1/s3/aws4_request' };

test.each([
  ['POST /', { 'X-Amz-Target': 'AmazonSQS.SendMessage' }, '', 'writes SendMessage'],
  ['POST /', { 'x-amz-target': 'AmazonSQS.ReceiveMessage' }, '', 'reads ReceiveMessage'],
  ['POST /', { 'x-amz-target': 'DynamoDB_20120810.BatchGetItem' }, '', 'reads BatchGetItem'],
  ['POST /', FORM, 'Message=a&Action=Publish&Version=2010-03-31', 'writes Publish'],
  ['POST /', FORM, 'Action=save', undefined],
  ['PUT /files/a', S3, '', 'writes PutObject'],
  ['PUT /files/a', { ...S3, 'x-amz-copy-source': 'files/b' }, '', 'writes CopyObject'],
  ['PUT /files/a?tagging', S3, '', 'writes PutObjectTagging'],
  ['HEAD /a', { ...S3, Host: 'files.s3.eu-west-1.amazonaws.com' }, '', 'reads HeadObject'],
  ['HEAD /a', { ...S3, Host: 'files.storage' }, '', undefined],
  ['POST /a?uploads', { ...S3, Host: 'files.storage' }, '', 'writes CreateMultipartUpload'],
  ['PUT /files/a', {}, '', undefined],
  ['POST /', { 'Content-Type': 'application/graphql' }, '{ rate }', 'reads rate'],
  ['POST /', { 'Transfer-Encoding': 'chunked' }, '1e\r\n{"jsonrpc":"2.0","method":"a"}\r\n0\r\n\r\n', 'writes a'],
])('%s with %j and %j is %s', (line, headers, body, expected) => expect(read(line, headers, body)).toBe(expected));

test.each([
  [{ query: 'mutation Pay($to: To = { id: 1 }) { pay(to: $to) { id } }' }, 'writes Pay'],
  [{ query: '# mutation {\n{ mine: orders(note: "mutation {") { id } }' }, 'reads orders'],
  [{ query: 'fragment F on Order { id } query Orders { orders { ...F } }' }, 'reads Orders'],
  [{ query: 'query A { a } mutation B { b }', operationName: 'A' }, 'reads A'],
  [{ query: 'query A { a } mutation B { b }', operationName: 'B' }, 'writes B'],
  [{ operationName: 'Pay', extensions: { persistedQuery: {} } }, 'writes Pay'],
  [[{ query: '{ b }' }, { query: 'mutation { a }' }], 'writes a+b'],
  [{ query: 'select * from t where tags = {a}' }, undefined],
  [{ query: { match: 'a' } }, undefined],
  [{ jsonrpc: '2.0', id: 1, method: 'tools/call' }, 'writes tools/call'],
  [{ jsonrpc: '2.0', method: 'a (b)' }, 'writes a__b_'],
  [{ method: 'card' }, undefined],
  ['{"jsonrpc":"2.0","method":"a","params":["cut', undefined],
])('the body %j is %s', (body, expected) => expect(read('POST /', {}, body)).toBe(expected));

test('a name follows the path, and can be taken out again', () => {
  const named = withOperation('POST api/rpc {"a":"f (x)"}', 'order.create');
  expect([named, withoutOperations(named)]).toEqual(['POST api/rpc (order.create) {"a":"f (x)"}', 'POST api/rpc {"a":"f (x)"}']);
});
