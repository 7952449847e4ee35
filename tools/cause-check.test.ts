import { expect, test } from 'vitest';
import { find } from '../runner/cases/catalogue.js';
import { draw } from '../runner/cases/draw.js';
import { catalogue } from '../scenarios/kelpie-catalogue.js';
import { causeShown } from './cause-check.js';

const drawn = draw(5, find('scenario', catalogue.scenarios, 'wal-recovery'), { faults: catalogue.faults, bug: 'wal-no-fsync' });

test('the confirmation without a sync is a step of the bug, and the report shows it', async () => {
  expect(await causeShown(drawn, catalogue)).toMatchObject({ isShown: true, isShownEarlier: true });
});

test('a case that passes is not judged', async () => {
  await expect(causeShown({ ...drawn, faults: [] }, catalogue)).rejects.toThrow('does not fail');
});
