import { expect, onTestFinished, test, vi } from 'vitest';
import { verdictOf } from '../../runs/case-verdict.js';
import { Budgeted } from '../../runs/reruns.js';
import { explainByReruns } from './explain-by-reruns.js';

const drawn = [{ id: 'crash/kill', label: 'crash/kill', params: {}, fired: 1 }];
const run = {
  verdict: 'violation',
  violations: [{ invariant: 'own', statement: 'It holds.', seen: 'wrong', event: 0, nodes: [] }],
  faults: drawn,
  pending: [],
  case: { workload: {}, faults: drawn },
};
const failure = {
  run,
  trace: [{ index: 0, at: 0, node: '', cause: -1, body: { type: 'fault', fault: 'crash/kill', label: 'crash/kill' } }],
} as never;
const within = (work: number) => new Budgeted(async () => ({ verdict: { ...verdictOf(run as never), work: 10 }, trace: [] }), work);

test('without a budget, an explanation says nothing about faults, and why', async () => {
  const explanation = await explainByReruns(failure, within(-1));
  expect(explanation.outOfBudget).toContain('before finding which faults the failure needs');
  expect(explanation).not.toHaveProperty('neededFaults');
});

test.each([
  ['a fast machine', 1, 7],
  ['a slow machine', 30_000, 7],
  ['a program that computes for minutes', 400_000, 2],
])('the reruns of %s', async (_name, runMs, expected) => {
  vi.useFakeTimers({ toFake: ['performance'] });
  onTestFinished(() => void vi.useRealTimers());
  const runs = within(90);
  let count = 0;
  while ((await runs.verdict({ disabled: [String(count)] })) !== undefined) {
    vi.advanceTimersByTime(runMs);
    count++;
  }
  expect(count).toBe(expected);
});

test.each([
  ['work', 'The budget of reruns for explaining ran out'],
  ['time', 's of CPU time for explaining ran out'],
] as const)('a rerun that its limit of %s has ended gives no verdict, and no other follows', async (limited, text) => {
  const limits: number[] = [];
  const runs = new Budgeted(async (_variation, _isRecorded, { work }) => {
    limits.push(work);
    return { verdict: { ...verdictOf(run as never), work: 10 }, trace: [], limited: limits.length > 1 ? limited : undefined };
  }, 100);
  await runs.verdict({});
  expect((await explainByReruns(failure, runs)).outOfBudget).toContain(text);
  expect(await runs.verdict({ disabled: ['another'] })).toBeUndefined();
  expect(limits).toEqual([100, 90]);
});
