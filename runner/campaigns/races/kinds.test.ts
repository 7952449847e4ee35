import { expect, test } from 'vitest';
import { diagnose, remedyOf } from './kinds.js';

function kindOfBody(statuses: number[], ...writes: string[][]) {
  const experiment = { trial: { kind: 'concurrent' }, profiles: writes.map((sources) => ({ writes: new Set(sources) })) };
  const objection = { problem: 'body', outcome: { state: [], results: statuses.map((status) => ({ status })) }, expected: [] };
  return diagnose(experiment as never, objection as never, { rules: { journals: [] } } as never).kind;
}

test('a body that fits no serial order is named by who writes and who succeeds', () => {
  expect(kindOfBody([200, 200], [], ['links'])).toBe('inconsistent read');
  expect(kindOfBody([200, 200], ['links'], [])).toBe('visible intermediate state');
  expect(kindOfBody([200, 200], ['links'], ['links'])).toBe('overwritten value');
  expect(kindOfBody([404, 200], ['links'], ['links'])).toBe('different response');
});

test('the remedy fits the store that has the gap', () => {
  const touch = (protocol: string, source: string, isWrite: boolean) => ({
    message: { protocol, isWrite, text: '' },
    reads: new Set([source]),
  });
  const remedy = (kind: string, ...touches: ReturnType<typeof touch>[]) => {
    const writes = new Set(touches.filter(({ message }) => message.isWrite).flatMap(({ reads }) => [...reads]));
    return remedyOf({ kind, culprit: { touches, writes } } as never);
  };
  const [get, del] = [touch('redis', 'redis coupon', false), touch('redis', 'redis coupon', true)];
  const [select, update] = [touch('sql', 'accounts', false), touch('sql', 'accounts', true)];
  expect(remedy('check then update', get, del, update)).toContain('GETDEL');
  expect(remedy('check then update', select, del, update)).toContain('for update');
  expect(remedy('partial write', get, del, update)).toContain('share no transaction');
  expect(remedy('partial write', get, update, update)).toContain('one transaction');
  expect(remedy('partial write', select, del, del)).toContain('MULTI');
  expect(remedy('partial write', del, touch('call', 'host bank', true))).toContain('outbox');
});
