import { expect, test } from 'vitest';
import type { TraceEvent } from '../../core/trace.js';
import { correctCauses } from './causes.js';

type Line = readonly [node: string, type: string, cause: number, more?: object];

const causesOf = (...lines: readonly Line[]): readonly number[] =>
  correctCauses(
    lines.map(([node, type, cause, more = {}], index): TraceEvent => {
      const { details, ...fields } = more as { readonly details?: NonNullable<TraceEvent['details']> };
      const body = { type, ...fields };
      return { index, at: index, node, incarnation: 1, life: 1, cause, body, ...(details === undefined ? {} : { details }) };
    }),
  ).map(({ cause }) => cause);

const a = { actor: 'bank:a' };
const b = { actor: 'bank:b' };

test('an event follows from the last one of its own actor, and not from another actor of the same step', () => {
  expect(causesOf(['n1', 'claim.commit', -1, b], ['n1', 'lease.renew', -1, a], ['n1', 'lease.renew', 1, b])).toEqual([-1, -1, 0]);
});

test('without an earlier event of its actor, it follows from what began the step', () => {
  expect(causesOf(['n1', 'deliver', -1], ['n1', 'claim.commit', 0, a], ['n1', 'claim.commit', 1, b])).toEqual([-1, 0, 0]);
});

test('a call to another actor, and a message from another node, stay causes', () => {
  const call = { ...a, request: 'r', target: 'bank:b' };
  expect(causesOf(['n1', 'call.start', -1, call], ['n1', 'request.accept', 0, { ...b, request: 'r' }])).toEqual([-1, 0]);
  expect(causesOf(['n1', 'claim.commit', -1, a], ['n2', 'claim.commit', 0, b])).toEqual([-1, 0]);
});

test('a node starts again because it ended', () => {
  expect(causesOf(['n1', 'kill', -1], ['n2', 'log', -1], ['n1', 'boot', 1, { reason: 'restart' }])).toEqual([-1, -1, 0]);
});

test('a database commit belongs to the actor whose name is in its keys', () => {
  const keys = ['actors/bank:b/state'];
  const trace = [
    ['n1', 'claim.read', -1, b],
    ['n1', 'claim.read', 0, a],
    ['n1', 'database', 1, { details: { keys } }],
  ] as const;
  expect(causesOf(...trace)).toEqual([-1, -1, 0]);
});
