import { expect, onTestFinished, test, vi } from 'vitest';
import { faultsSentence } from '../../../reports/explanation-text.js';
import { verdictOf } from '../../runs/case-verdict.js';
import { explainFaults } from './explain-by-reruns.js';
import { Budgeted } from '../../runs/reruns.js';

const drawn = ['network/delay', 'crash/kill'].map((id) => ({ id, label: id, params: {}, fired: 1 }));
const run = {
  verdict: 'violation',
  violations: [{ invariant: 'own', seen: 'wrong' }],
  faults: drawn,
  case: { workload: {}, faults: drawn },
};
const failure = { run, trace: drawn.map(({ id, label }, index) => ({ index, body: { type: 'fault', fault: id, label } })) } as never;
const within = (work: number) =>
  new Budgeted(async ({ disabled = [] }) => {
    const again = disabled.includes('crash/kill') ? { ...run, verdict: 'pass', violations: [] } : run;
    return { verdict: { ...verdictOf(again as never), work: 10 }, trace: [] };
  }, work);

test("the failure of a user's invariant gets its faults within the budget, or says that it ran out", async () => {
  expect(await explainFaults(failure, within(Infinity))).toEqual({
    neededFaults: {
      labels: ['crash/kill'],
      names: ['crash/kill'],
      others: 1,
      isSmallest: true,
      confirmed: ['crash/kill'],
      confirmedNames: ['crash/kill'],
    },
    failsWithoutFaults: false,
  });
  expect(await explainFaults(failure, within(-1))).toEqual({ outOfBudget: expect.stringContaining('the smallest set of faults') });
});

test.each([
  ['needs it in every schedule', (hasKill: boolean) => hasKill, ['crash/kill']],
  ['needs it in every second schedule', (hasKill: boolean, nth: number) => hasKill && nth % 2 === 0, ['crash/kill']],
  ['does not recur in other schedules', () => false, []],
  ['recurs only once', (hasKill: boolean, nth: number) => hasKill && nth === 0, []],
  ['also happens without it in another schedule', (hasKill: boolean, nth: number) => hasKill || nth === 3, []],
])('a failure that is gone without a fault, and %s', async (_, failsIn, confirmed) => {
  const runs = new Budgeted(async ({ disabled = [], redraw }) => {
    const hasKill = !disabled.includes('crash/kill');
    const fails = redraw === undefined ? hasKill : failsIn(hasKill, redraw.nth);
    return { verdict: { ...verdictOf((fails ? run : { ...run, verdict: 'pass', violations: [] }) as never), work: 10 }, trace: [] };
  });
  expect((await explainFaults(failure, runs)).neededFaults).toMatchObject({ labels: ['crash/kill'], confirmed });
});

test('a failure without faults names the absence that it needs', async () => {
  const operations = [{ kind: 'node-joins' }, { kind: 'node-restarts' }];
  const late = { ...run, faults: [], case: { faults: [], workload: { operations } } };
  const runs = new Budgeted(async ({ disabled = [] }) => {
    const again = disabled.includes('late-join') ? { ...late, verdict: 'pass', violations: [] } : late;
    return { verdict: { ...verdictOf(again as never), work: 10 }, trace: [] };
  });
  const findings = await explainFaults({ run: late, trace: [] } as never, runs);
  expect(faultsSentence({ headline: '', events: [], related: [], ...findings })).toBe(
    'it needs a node that joins late, but no injected fault',
  );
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
  expect(await explainFaults(failure, runs)).toEqual({ outOfBudget: expect.stringContaining(text) });
  expect(await runs.verdict({ disabled: ['another'] })).toBeUndefined();
  expect(limits).toEqual([100, 90]);
});
