import { expect, test } from 'vitest';
import { meaningOf } from '../../src/core/event-descriptions.js';
import type { TraceEvent } from '../../src/core/trace.js';
import { kelpieEvents } from '../../src/kelpie/events/descriptions.js';
import { writesOf } from './writes.js';

/** Each event is caused by the one before it. */
const traceOf = (...bodies: readonly Record<string, string>[]): readonly TraceEvent[] =>
  bodies.map((fields, index) => {
    const body = { type: '', ...fields };
    return { index, at: index, node: 'n1', incarnation: 1, cause: index - 1, body, meaning: meaningOf(kelpieEvents, body) };
  });

const charge = (request: string, commit: string, actor = 'card') => [
  { type: 'request.accept', actor, request },
  { type: 'invoke.start', actor, request },
  { type: 'kv.read', actor },
  { type: 'commit.start', actor, request, commit },
  { type: 'commit.done', actor, commit },
];

test('a write that is retried under another name is shown with the failed attempt, back to the client', () => {
  const trace = traceOf(
    ...charge('other', '1', 'bystander'),
    { type: 'client.invoke', actor: 'order', request: 'r' },
    { type: 'invoke.start', actor: 'order', request: 'r' },
    { type: 'call.start', actor: 'order', request: 'r/0' },
    ...charge('r/0', '1'),
    { type: 'forward.fail', actor: 'card', request: 'r/0' },
    { type: 'request.answer', actor: 'card', request: 'r/0', outcome: 'node-unavailable' },
    ...charge('r/0.2', '2'),
  );
  const shown = writesOf(trace, new Set(['card'])).map((events) => [...new Set(events.map(({ index }) => index))].sort((a, b) => a - b));
  expect(shown).toEqual([
    [5, 6, 7, 9, 13, 14, 15, 16, 18, 19],
    [5, 6, 7, 9, 11, 12],
  ]);
});
