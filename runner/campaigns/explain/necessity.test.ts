import { expect, test } from 'vitest';
import { verdictOf } from '../../runs/case-verdict.js';
import { Budgeted } from '../../runs/reruns.js';
import { faultImpacts, needsOf } from './necessity.js';

const drawn = ['a', 'b', 'c'].map((id) => ({ id, label: id, params: {}, fired: 1 }));
const violation = (seen: string, invariant = 'own') => ({ verdict: 'violation', violations: [{ invariant, seen }] });
const FAILS = violation('1 is lost');
const PASSES = { verdict: 'pass', violations: [] };
const run = { ...FAILS, faults: drawn, case: { workload: {}, faults: drawn } };

/** @param outcome gets the faults that are left, such as `ac`, and the number of another schedule. */
function needs(outcome: (left: string, schedule?: number) => object) {
  const runs = new Budgeted(async ({ disabled = [], redraw }) => {
    const left = [...'abc'].filter((id) => !disabled.includes(id)).join('');
    return { verdict: { ...verdictOf({ ...run, ...outcome(left, redraw?.nth) }), work: 10 }, trace: [] };
  });
  return needsOf(run, drawn, runs);
}

test('a fault is needed if the run passes without it', async () => {
  expect(await needs((left) => (left.includes('b') ? FAILS : PASSES))).toMatchObject({
    neededFaults: { labels: ['b'], confirmed: ['b'], others: 2, areEnough: true },
    failsWithoutFaults: false,
  });
});

test('a fault that is only enough to break the same check elsewhere is not needed, and the cause is not called needless', async () => {
  const { neededFaults } = await needs((left) => (left.includes('a') ? FAILS : left.includes('c') ? violation('9 is lost') : PASSES));
  expect(neededFaults).toMatchObject({ labels: [], areEnough: false });
  expect(neededFaults.trials.map(({ result }) => result)).toEqual(['fails alike', 'fails the same', 'fails the same']);
});

test('the others are called needless only if the run keeps its failure without all of them', async () => {
  const { neededFaults } = await needs((left) => (left.includes('a') && left.length > 1 ? FAILS : PASSES));
  expect(neededFaults).toMatchObject({ labels: ['a'], areEnough: false });
});

test('another failure in its place is named', async () => {
  const { neededFaults } = await needs((left) => (left.includes('a') ? FAILS : violation('it is late', 'other')));
  expect(neededFaults.trials[0]).toMatchObject({ label: 'a', result: 'fails differently', failure: 'other: it is late' });
});

test('other words in the message of the same named check show no need', async () => {
  const named = (seen: string) => ({ verdict: 'violation', violations: [{ invariant: 'own', seen, place: { id: 'here', wording: '' } }] });
  const failure = { ...run, ...named('done: red, blue') };
  const runs = new Budgeted(async ({ disabled = [] }) => ({
    verdict: { ...verdictOf({ ...run, ...(disabled.includes('b') ? PASSES : named('done: blue, red')) }), work: 10 },
    trace: [],
  }));
  expect((await needsOf(failure, drawn, runs)).neededFaults.labels).toEqual(['b']);
});

test('a run without a verdict shows no need', async () => {
  const { neededFaults } = await needs((left) => (left === '' ? PASSES : left === 'bc' ? { verdict: 'unknown', violations: [] } : FAILS));
  expect(neededFaults).toMatchObject({ labels: [], isSmallest: false });
});

test.each([
  ['recurs in every second schedule', (hasFault: boolean, nth: number) => hasFault && nth % 2 === 0, ['a'], undefined],
  ['recurs only once', (hasFault: boolean, nth: number) => hasFault && nth === 0, [], undefined],
  ['also happens without it in another schedule', (hasFault: boolean, nth: number) => hasFault || nth === 3, [], true],
])('a failure that needs a fault, and %s', async (_, failsIn, confirmed, isIncidental) => {
  const { neededFaults } = await needs((left, nth) =>
    (nth === undefined ? left.includes('a') : failsIn(left.includes('a'), nth)) ? FAILS : PASSES,
  );
  expect(neededFaults).toMatchObject({ labels: ['a'], confirmed });
  expect(neededFaults.trials[0].isIncidental).toBe(isIncidental);
});

test('a failure without faults names the absence that it needs', async () => {
  const late = { ...run, faults: [], case: { faults: [], workload: { operations: [{ kind: 'node-joins' }, { kind: 'node-restarts' }] } } };
  const runs = new Budgeted(async ({ disabled = [] }) => ({
    verdict: { ...verdictOf(disabled.includes('late-join') ? { ...late, ...PASSES } : late), work: 10 },
    trace: [],
  }));
  expect(await needsOf(late, [], runs)).toEqual({ neededAbsences: ['late-join'], areAbsencesConfirmed: true });
});

test('the impacts say what each kind of fault changes, or nothing if a run has no verdict', async () => {
  const effectsWithout = (disabled: readonly string[]): string => (disabled.includes('b') ? 'other' : 'same');
  const judge = async (disabled: readonly string[]) =>
    disabled.includes('a') ? verdictOf({ ...run, ...PASSES }, 'fewer') : verdictOf(run, effectsWithout(disabled));
  const { faultEffects, failsWithoutFaults } = await faultImpacts(run, judge);
  expect([faultEffects.map(({ effect }) => effect), failsWithoutFaults]).toEqual([['verdict', 'events', 'none'], false]);
  expect(await faultImpacts(run, async (disabled) => (disabled.length === 1 ? undefined : judge(disabled)))).toEqual({});
});
