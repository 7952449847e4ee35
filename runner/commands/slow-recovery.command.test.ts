/** A worker that is slow after a restart, as a named export of CommonJS. */
// @module-tag slow
import { afterAll, expect, test } from 'vitest';
import { fullOnly } from '../../src/fixtures/effort.js';
import { UserProject } from '../fixtures/user-project.js';

const project = new UserProject({});
afterAll(() => project.remove());

const recoverIn = (ms: number) =>
  project.write({
    'worker.sim.cjs': `exports.worker = require('kelpie-dst').simulation('worker', async (sim) => {
      let starts = 0, isDone = false;
      sim.host('worker', async (host) => {
        host.handle(() => 1);
        await new Promise((resolve) => setTimeout(resolve, starts++ === 0 ? 800 : ${ms}));
        isDone = true;
      });
      await sim.eventually('the job is done', () => isDone, { withinMs: 1000 });
    });`,
  });

test.each([[800, 0], ...fullOnly([30_000, 1])])(
  'the limit of eventually starts after a crash point: a recovery of %i ms gives exit code %i',
  (ms, code) => {
    recoverIn(ms);
    expect(project.shell('npx kelpie-dst explore --crash-points --pairs 0 --workers 1')).toMatchObject({ code });
  },
);

test('a storm is resumed only with the code that began it', { tags: 'full' }, () => {
  const storm = 'npx kelpie-dst storm --seeds 2 --workers 1 --out results';
  recoverIn(1);
  expect(project.shell(`${storm} && ${storm} --resume`)).toMatchObject({ code: 0 });
  recoverIn(2);
  expect(project.shell(`${storm} --resume`)).toMatchObject({
    code: 2,
    output: expect.stringContaining("'worker.sim.cjs' has changed since"),
  });
});
