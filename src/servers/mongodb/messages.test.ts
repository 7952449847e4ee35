import { expect, test } from 'vitest';
import { commandMessage, withoutClient } from './messages.js';

test('a hello is the same on every machine', () => {
  const helloOn = (platform: string) => withoutClient(commandMessage({ hello: 1, client: { platform }, $db: 'admin' }));
  expect(helloOn('Node.js v22.14.0')).toEqual(commandMessage({ hello: 1, $db: 'admin' }));
});
