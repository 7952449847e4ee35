// @module-tag slow
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { tlcPlace } from '../../runner/fixtures/installed-tlc.js';
import { lineOf } from '../../runner/tla/follow/follow.js';
import { judgeAll } from '../../runner/tla/follow/judge.js';
import { followedOf } from '../../runner/tla/follow/judgement.js';
import { readModel } from '../../runner/tla/model-checkers/model-file.js';

const module = 'KelpieSingleActivation';

test.skipIf(tlcPlace === undefined)('a read with the current version of the lease is stale after a sweep, and only then', async () => {
  const claimed = [
    ['ClaimRead', 'n1', 0, 0],
    ['ClaimCommit', 'n1', 1, 0],
  ];
  const runs = [[...claimed, ['Sweep', 'n1', 0]], claimed].map((before) => {
    const steps = [...before, ['StaleRead', 1, 1]].map(([action, ...args]) => lineOf([{ action, args }]));
    return [{ module, instances: [{ instance: 'it', lines: steps.join('\n') }], names: [], actions: steps.length, steps: steps.length }];
  });
  const written = readModel(join(import.meta.dirname, `${module}.tla`));
  const [swept, held] = (await judgeAll(runs, [{ module, hidden: [], written }], { explains: true })).map(([one]) => followedOf(one));
  expect(swept.result).toBe('accepted');
  expect(held.reason).toContain('StaleRead(1, 1)');
});
