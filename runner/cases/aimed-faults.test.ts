import { expect, test } from 'vitest';
import { faults } from '../../faults/index.js';
import { snapshotDisks as scenario } from '../../scenarios/sandboxes/snapshot-disks.js';
import { simulate } from '../../src/sim/simulate.js';
import { CASE_SCHEMA } from './case-file.js';
import { draw } from './draw.js';

const aimedIn = (drawn) => drawn.faults.filter(({ once }) => once);
const cases = Array.from({ length: 30 }, (_, seed) => draw(seed, scenario, { faults }));

test('thirty seeds aim every fault of the injection point, and change no other fault', () => {
  const wanted = faults.filter(({ seam }) => seam === 'sandbox').map(({ id }) => id);
  expect(new Set(cases.flatMap(aimedIn).map(({ id }) => id))).toEqual(new Set(wanted));
  for (const drawn of cases) {
    expect(CASE_SCHEMA.parse(drawn)).toEqual(drawn);
    expect(drawn.faults.filter(({ once }) => !once)).toEqual(draw(drawn.seed, { ...scenario, aimsAt: [] }, { faults }).faults);
    expect(aimedIn(draw(drawn.seed, scenario, { faults, only: ['sandbox/crash'] }))).toEqual([]);
  }
});

test('an aimed fault fires once', async () => {
  const aimed = cases.flatMap(aimedIn).find(({ id }) => id === 'sandbox/boot-fail');
  const fired = async (fault) => (await simulate({ ...cases[0], faults: [fault] }, { scenario, faults })).run.faults[0].fired;
  expect(await fired(aimed)).toBe(1);
  expect(await fired({ ...aimed, once: undefined })).toBeGreaterThan(1);
});

test('a misspelled injection point is refused', () => {
  expect(() => draw(0, { ...scenario, aimsAt: ['sandboxes'] }, { faults })).toThrow(/'sandboxes' .* choose from .*sandbox/);
});
