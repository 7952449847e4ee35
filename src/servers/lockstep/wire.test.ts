import fc from 'fast-check';
import { expect, test } from 'vitest';
import { Messages } from './wire.js';

const lengthOf = (bytes) => (bytes.length > 0 && bytes[0] < bytes.length ? bytes[0] + 1 : undefined);

test('messages come out whole, however their bytes are divided', () => {
  const bodies = fc.array(fc.uint8Array({ maxLength: 200, size: 'max' }));
  const property = fc.property(bodies, fc.infiniteStream(fc.integer({ min: 1, max: 40 })), (all, sizes) => {
    const sent = all.map((body) => Buffer.of(body.length, ...body));
    const bytes = Buffer.concat(sent);
    const messages = new Messages(lengthOf);
    const received = [];
    for (let at = 0; at < bytes.length; ) received.push(...messages.in(Buffer.from(bytes.subarray(at, (at += sizes.next().value)))));
    expect(received).toEqual(sent);
  });
  fc.assert(property, { seed: 1 });
});
