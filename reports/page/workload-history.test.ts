import { expect, test } from 'vitest';
import type { Run } from '../../src/core/run.js';
import type { TraceEvent } from '../../src/core/trace.js';
import { workloadHistoryOf } from './workload-history.js';

test('the bars of the chart name operations on keys as the report does', () => {
  const trace = ['read ["x",null]', 'write ["x",20]', 'add 4'].map(
    (text, id) => ({ index: id, at: id, node: 'ann', body: { type: 'workload.call', id, text } }) as unknown as TraceEvent,
  );
  const history = workloadHistoryOf({ simMicros: 10 } as Run, trace, () => [], []);
  expect(history?.operations.map(({ text }) => text)).toEqual(['read x', 'write x 20', 'add 4']);
});
