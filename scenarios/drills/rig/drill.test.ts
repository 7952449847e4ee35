import { expect, test } from 'vitest';
import { idsOf } from '../../../src/core/invariant.js';
import { plainLog } from '../../../reports/plain-log.js';
import { resultOf } from '../../../runner/campaigns/storm/seed-result.js';
import { draw } from '../../../runner/cases/draw.js';
import { simulateCase } from '../../../runner/runs/simulate-case.js';
import { catalogue } from '../../kelpie-catalogue.js';
import { add, cell } from './cells.js';
import { breaking, drill, isDrill } from './drill.js';
import { mayNameGroup } from '../../../runner/stored/accepted.js';

async function played(steps, seed = 1) {
  const scenario = drill({ id: 'full-store', summary: 'A drill of this test', steps });
  const own = { ...catalogue, scenarios: [scenario] };
  const { run, trace } = await simulateCase(draw(seed, scenario, { faults: [] }), own, { record: true });
  return { run, result: resultOf(run, 0, own), log: run.verdict === 'pass' ? [] : plainLog(run, trace) };
}

const adds = async (rig) => {
  await rig.start(['n1']);
  rig.expect('the sum', await rig.call(cell('a'), add), 1);
};

test('a failed expectation says in words what was seen, and its story begins with its step', async () => {
  const wrong = async (rig) => {
    await adds(rig);
    rig.expect(['the answers', 'on a Monday'], [true, null, [], 7], [true, null, [], 8]);
  };
  for (const seed of [1, 2, 3]) {
    const { run, log } = await played({ first: adds, wrong, last: adds }, seed);
    expect(run.violations).toMatchObject([
      {
        step: { drill: 'full-store', name: 'wrong' },
        expected: 'the answers (on a Monday): yes, nothing, none, 8',
        seen: 'the answers: yes, nothing, none, 7; item 4 is 7 instead of 8',
      },
    ]);
    expect(log[log.indexOf('What led there:') + 1]).toContain("begins the step 'wrong' of the drill full-store");
  }
});

test('each expectation has its own id, which no value changes', async () => {
  const failing = (what, seen) => async (rig) => rig.expect(what, seen, 0);
  const steps = [{ a: failing('x', 1) }, { a: failing(['x', 'given'], 'other') }, { a: failing('y', 1) }, { b: failing('x', 1) }];
  const results = [];
  for (const one of steps) results.push((await played(one)).result);
  const kinds = results.map(({ kind }) => kind);
  expect(kinds.map((kind) => kinds.indexOf(kind))).toEqual([0, 0, 2, 3]);
});

test('a wait in vain is a failed expectation, and the id of the crash that it was in 0.9.0 gets a replacement', async () => {
  const { run, result } = await played({ waits: (rig) => rig.until('the node finds the other store', () => false) });
  expect(run.violations[0].seen).toBe('whether the node finds the other store: not within a minute');
  expect(mayNameGroup('kelpie/crash-f9a4fb7c@no-fault', `kelpie/${result.kind}@no-fault`)).toBe(true);
});

test('invariants judge each step on its own, except those that it breaks on purpose', async () => {
  const twice = async (rig) => {
    await rig.start(['n1'], { config: { outcomeKeptMicros: 1_000_000 } });
    await rig.call(cell('a'), add, { requestId: 'r' });
    await rig.sleep(5_000_000);
    await rig.call(cell('a'), add, { requestId: 'r' });
  };
  const excused = breaking({ 'exactly-once': 'its result has expired' }, twice);
  expect((await played({ excused, adds, again: adds })).run.verdict).toBe('pass');
  expect((await played({ excused, twice })).run.violations).toMatchObject([{ invariant: 'exactly-once', step: { name: 'twice' } }]);
});

test('steps break only invariants that exist', () => {
  const broken = catalogue.scenarios.filter(isDrill).flatMap(({ steps }) => Object.values(steps).flatMap(({ breaks = [] }) => breaks));
  const ids = catalogue.invariants.flatMap(idsOf);
  expect(broken.filter((id) => !ids.includes(id))).toEqual([]);
});
