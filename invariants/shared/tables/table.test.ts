import { expect, test } from 'vitest';
import { violationAt } from '../../../src/core/invariant.js';
import type { TraceEvent } from '../../../src/core/trace.js';
import type { EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import type { Row } from './row.js';
import { table } from './table.js';

const row: Row = {
  statement: 'Something happens in time, and no node is killed.',
  start: () => ({
    on: { kill: (_, event) => violationAt(event, 'no kill', 'a kill') },
    tick: (now) => violationAt(now, 'progress', 'no progress'),
  }),
};
const invariant = table({ id: 'rows', statement: row.statement, rows: [row], names: {} });
const killed = { index: 0, at: 0, node: 'n1', incarnation: 1, body: { type: 'kill', reason: 'a test' } } as TraceEvent<EventBody>;

test.each([
  [true, 'no progress'],
  [false, 'a kill'],
])('a table looks for a lack of progress only within the fault budget (%s)', (withinBudget, seen) => {
  expect(invariant.start({}, 1_000, withinBudget).observe(killed)?.seen).toBe(seen);
});
