import { expect, test } from 'vitest';
import type { RaceRequest } from './definition.js';
import { checkDefinition } from './definition.js';
import { operationOf } from './named-requests.js';

const check = (more: object) => () => checkDefinition({ app: './app.js', hosts: { github: './fake.js' }, requests: {}, ...more });

test.each([
  [{ redelivers: false }, "'redelivers' must be like { github: false }"],
  [{ redelivers: { github: 'no' } }, "'redelivers' must be like"],
  [{ redelivers: { gitlab: false } }, "names 'gitlab', which is no host and no event; choose from github"],
  [{ gracePeriodMs: '30s' }, "'gracePeriodMs' must be a number"],
  [{ gracePeriodMs: 0 }, 'above 0'],
  [{ gracePeriodMs: Number.POSITIVE_INFINITY }, 'up to 3600000'],
])('%j is refused', (more, message) => expect(check(more)).toThrow(message));

test('a host and an event can be declared as sent once', () => {
  expect(check({ events: [['push']], redelivers: { github: false, push: false } })).not.toThrow();
});

test.each<[RaceRequest, string]>([
  [['POST', '/token', new URLSearchParams({ grant_type: 'refresh_token', token: 'a' })], 'grant_type=refresh_token'],
  [['POST', '/rpc', '{"method":"send","id":1}'], 'method=send'],
  [['POST', '/ajax?action=like&post=7'], 'action=like'],
  [['POST', '/hook', {}, { 'x-github-event': 'push' }], 'x-github-event=push'],
  [['POST', '/orders', { sku: 'mug', amount: 2 }], ''],
])('the operation of %j is %j', (request, operation) => expect(operationOf(request)).toBe(operation));

test('a worker may have any number of instances', () => {
  expect(check({ hosts: { host: { program: './worker.js', instances: 3 } } })).not.toThrow();
});

test.each([
  [{ program: './worker.js', instances: 0 }, 'it must be a whole number from 1, not 0'],
  [{ program: './fake.js', outside: true, instances: 2 }, 'only a worker has it'],
  [{ program: () => {}, instances: 2 }, 'only a worker has it'],
])('the instances of %j are rejected', (host, message) => expect(check({ hosts: { host } })).toThrow(message));
