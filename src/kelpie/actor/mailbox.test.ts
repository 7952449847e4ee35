import { expect, test } from 'vitest';
import { Mailbox } from './mailbox.js';

test('a call that has turned out to write goes back before those that arrived later', () => {
  let tickets = 0;
  const runtime = {
    platform: { clock: { monotonicMicros: () => 0 } },
    deadlines: { at: () => undefined },
    emitter: { assert: (holds) => expect(holds).toBe(true), emit: () => undefined, nextTicket: () => ++tickets },
  };
  const mailbox = new Mailbox(runtime, 'lab:a', {});
  for (const request of ['first', 'second', 'third']) void mailbox.add({ request, deadlineMicros: 1_000 });
  mailbox.putBack(mailbox.take(mailbox.waiting[1]));
  expect(mailbox.waiting.map(({ key }) => key)).toEqual(['first', 'second', 'third']);
});
