import { expect, test } from 'vitest';
import type { WorldEvent } from '../../core/trace.js';
import { NodeClock } from '../hosts/clock.js';
import { queuedEvent } from './event-queue.js';
import { Exploration } from './explorer.js';
import { Process, type QueuedEvent } from './process.js';

const CHAOS: WorldEvent = { type: 'phase', phase: 'chaos' };
const eventOf = (node: string, sequence: number, at: number): QueuedEvent =>
  queuedEvent(at, sequence, new Process(node, 1, sequence, new NodeClock(0)), 'timer', -1, () => {}, { cancel: () => {} });

/** Two nodes emit one event each at the same time. Returns whether the search tries both orders. */
function areEntangled(readTypes: readonly (readonly string[] | undefined)[]): boolean | undefined {
  const exploration = new Exploration({ choices: [], readyMicros: 0, depth: 1, isSearched: () => false, readTypes });
  exploration.emitted(CHAOS, 0);
  const ready = [eventOf('n1', 1, 0), eventOf('n2', 2, 0)];
  exploration.choose(ready, 0);
  for (const [index, event] of ready.entries()) {
    exploration.begins(event, 0);
    exploration.emitted({ type: index === 0 ? 'lease.renew' : 'node.stop' }, 0);
  }
  exploration.begins(eventOf('n1', 3, 1), 1);
  return exploration.points[0]?.entangled;
}

test('events of two nodes at one time are tried in both orders only if one checker reads both', () => {
  expect(areEntangled([['lease.renew'], ['node.stop'], ['kv.read']])).toBe(false);
  expect(areEntangled([['lease.renew', 'node.stop']])).toBe(true);
  expect(areEntangled([undefined])).toBe(true);
});
