import { expect, test } from 'vitest';
import { meaningOf } from '../../src/core/event-descriptions.js';
import type { Run } from '../../src/core/run.js';
import { describedCall } from '../../src/simulation-api/workloads/workload-events.js';
import { workloadHistoryOf } from './workload-history.js';

test('the bars of the chart name operations on keys as the report does', () => {
  const trace = [['read ["x",null]', 'read x'], ['write ["x",20]', 'write x 20'], ['add 4']].map(([text, shown], id) => {
    const body = { type: 'workload.call', id, text };
    return { index: id, at: id, node: 'ann', body, meaning: meaningOf({ 'workload.call': describedCall(shown) }, body) };
  });
  const history = workloadHistoryOf({ simMicros: 10 } as Run, trace, () => [], []);
  expect(history?.operations.map(({ text }) => text)).toEqual(['read x', 'write x 20', 'add 4']);
});
