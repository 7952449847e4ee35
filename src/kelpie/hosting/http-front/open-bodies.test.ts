import { Readable } from 'node:stream';
import Fastify from 'fastify';
import { expect, test } from 'vitest';
import { OpenBodies } from './open-bodies.js';

test('a body in chunks counts as the bytes that have come, until its request ends', async () => {
  const bodies = new OpenBodies(50_000, 100_000, { emit() {} });
  const app = Fastify().post('/', async () => 'read');
  app.addHook('onRequest', async (request, reply) => bodies.announce(request, reply));
  bodies.announce({ headers: { 'content-length': '20000' } }, { raw: { once() {} }, request: { raw: { socket: { once() {} } } } });
  const headers = { 'content-type': 'text/plain', 'transfer-encoding': 'chunked' };
  const send = (chunks) => app.inject({ method: 'POST', url: '/', headers, payload: Readable.from(Array(chunks).fill('x'.repeat(9_000))) });
  for (const chunks of [3, 4, 3]) expect((await send(chunks)).body).toMatch(chunks === 3 ? 'read' : 'no memory');
});
