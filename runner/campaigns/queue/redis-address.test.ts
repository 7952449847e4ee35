import { expect, test } from 'vitest';
import { redisAddress } from './redis-address.js';

test.each([
  ['redis://localhost:6379', 'redis://localhost:6379'],
  ['redis://10.0.0.7:6379/3', 'redis://10.0.0.7:6379/3'],
  ['rediss://me:s3cret@redis.example:6380/0', 'rediss://me:***@redis.example:6380/0'],
  ['redis://:s3cret@[::1]:6379/', 'redis://:***@[::1]:6379/'],
  ['redis://s3cret@host', 'redis://***@host'],
])('reads %s', (text, shown) => {
  expect(redisAddress(text)).toEqual({ url: text, shown });
});

test.each([
  ['localhost:6379', 'begins with localhost:, which is not Redis'],
  ['http://me:s3cret@host', 'begins with http:, which is not Redis'],
  ['redis:///2', 'names no host'],
  ['redis://me:s3cret@host/first', "has the database 'first'"],
  ['redis://me@host/0?password=s3cret', "has a part after '?'"],
  ['redis://me:s3cret@host:port', 'has no valid address'],
  ['redis://me:12/s3cret@host', "write '/' as %2F"],
])('rejects %s', (text, reason) => {
  expect(() => redisAddress(text)).toThrow(reason);
  expect(() => redisAddress(text)).not.toThrow('s3cret');
});
