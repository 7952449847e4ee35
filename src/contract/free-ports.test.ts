import { once } from 'node:events';
import { createServer } from 'node:net';
import { expect, test } from 'vitest';
import { freePort } from './free-ports.js';

test('searches that begin at the same port find different ones, which the system never assigns', async () => {
  const ports = await Promise.all([freePort(0), freePort(0), freePort(0)]);
  expect(new Set(ports).size).toBe(3);
  expect(Math.max(...ports)).toBeLessThan(32_768);
});

test('a server can listen at a free port', async () => {
  const server = createServer().listen(await freePort(), '127.0.0.1');
  await once(server, 'listening');
  expect(server.listening).toBe(true);
  server.close();
});
