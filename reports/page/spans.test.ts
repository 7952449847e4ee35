import { expect, test } from 'vitest';
import type { TraceEvent } from '../../src/core/trace.js';
import { spansOf } from './spans.js';
import { meaningOf } from '../../src/core/event-descriptions.js';
import { kelpieEvents } from '../../src/kelpie/events/descriptions.js';

const traceOf = (
  ...rows: readonly (readonly [node: string, type: string, fields?: Readonly<Record<string, string>>])[]
): readonly TraceEvent[] =>
  rows.map(([node, type, fields], index) => ({
    index,
    at: index,
    node,
    incarnation: 1,
    life: 1,
    cause: -1,
    body: { type, ...fields },
    meaning: meaningOf(kelpieEvents, { type, ...fields }),
  }));

test('a kill ends everything on its host', () => {
  const trace = traceOf(
    ['n1', 'boot'],
    ['n2', 'boot'],
    ['n1', 'claim.commit', { actor: 'a' }],
    ['n1', 'pause'],
    ['n1', 'kill'],
    ['n2', 'exit'],
    ['n1', 'boot'],
  );
  expect(spansOf(trace, 'a')).toEqual([
    { kind: 'runs', host: 'n1', from: 0, to: 4, killed: true },
    { kind: 'runs', host: 'n2', from: 1, to: 5, killed: false },
    { kind: 'owns', host: 'n1', from: 2, to: 4 },
    { kind: 'paused', host: 'n1', from: 3, to: 4 },
    { kind: 'runs', host: 'n1', from: 6, to: -1 },
  ]);
});

test('two hosts can own one actor, and only the actor of the failure counts', () => {
  const trace = traceOf(
    ['n1', 'claim.commit', { actor: 'a' }],
    ['n2', 'claim.commit', { actor: 'a' }],
    ['n2', 'claim.commit', { actor: 'b' }],
    ['n1', 'claim.release', { actor: 'b' }],
    ['n1', 'claim.release', { actor: 'a' }],
  );
  expect(spansOf(trace, 'a')).toEqual([
    { kind: 'owns', host: 'n1', from: 0, to: 4 },
    { kind: 'owns', host: 'n2', from: 1, to: -1 },
  ]);
  expect(spansOf(trace, undefined)).toEqual([]);
});

test('calls of one client that overlap are separate', () => {
  const trace = traceOf(['c1', 'op.invoke', { op: 'x' }], ['c1', 'op.invoke', { op: 'y' }], ['c1', 'op.info', { op: 'x' }]);
  expect(spansOf(trace, undefined)).toEqual([
    { kind: 'waits', host: 'c1', from: 0, to: 2 },
    { kind: 'waits', host: 'c1', from: 1, to: -1 },
  ]);
});
