import { expect, test } from 'vitest';
import { configuredServices } from './configured-services.js';

const configured = new Map([['model', { baseUrl: '', headers: { authorization: 'Bearer sk-12/34', 'x-tier': 'a' } }]]);

test.each([
  [401, 'a bad key: sk-12/34', 'a bad key: ***'],
  [500, '"Bearer sk-12\\/34"', '"Bearer ***"'],
  [200, 'sk-12/34', 'sk-12/34'],
])('with status %i, the body %s becomes %s', async (status, body, expected) => {
  const services = configuredServices({ call: () => Promise.resolve({ status, headers: {}, body: Buffer.from(body) }) }, configured);
  expect(Buffer.from((await services.call({ service: 'model' })).body).toString()).toBe(expected);
});
