/** A store with a limit that it admits, and a bug with the same symptom. */
// @module-tag slow
import { afterAll, expect, test } from 'vitest';
import type { StormReport } from '../../../../reports/storm-report.js';
import { UserProject } from '../../../fixtures/user-project.js';

const project = new UserProject({
  'log.sim.mjs': `import { simulation } from 'kelpie-dst';
    export default simulation('log', { faults: ['crash/kill'] }, async (sim) => {
      sim.host('store', './log.mjs', { env: { BUG: process.env.BUG ?? '' } });
      let acknowledged = 0;
      const call = (path) => fetch('http://store:3000' + path).then((response) => response.json(), () => undefined);
      for (let count = 0; count < 6; count++, await sim.sleep(200)) if ((await call('/add')) !== undefined) acknowledged++;
      let kept;
      await sim.eventually('the store responds', async () => (kept = await call('/')) !== undefined, { withinMs: 10_000, intervalMs: 500 });
      sim.assert(kept >= acknowledged, 'store has lost ' + (acknowledged - kept));
    });`,
  'log.mjs': `import { appendFileSync, fsyncSync, openSync, readFileSync } from 'node:fs';
    import { createServer } from 'node:http';
    fsyncSync(openSync('log', 'a'));
    fsyncSync(openSync('.', 'r'));
    let count = process.env.BUG ? 0 : readFileSync('log').length;
    createServer((request, response) => {
      if (request.url === '/add') appendFileSync('log', '.'), count++;
      response.end(String(count));
    }).listen(3000);`,
});
afterAll(() => project.remove());

const STORM = 'npx kelpie-dst storm --seeds 8 --workers 1 --no-shrink';
const needsIn = (command: string) => {
  const { code, output } = project.shell(`${command} --json 2>/dev/null`);
  const causes = (JSON.parse(output) as StormReport).failures.flatMap((kind) => kind.causes ?? []);
  return { code, needs: causes.map(({ needs }) => needs), id: causes[0]?.id ?? '' };
};

test('an accepted limit passes in a stored storm, and does not hide a bug with its symptom', () => {
  const { id, ...first } = needsIn(`${STORM} --out found`);
  expect(first).toEqual({ code: 1, needs: [['kill', 'unsynced-loss']] });
  project.write({ 'log.sim.accepted.json': JSON.stringify({ [id]: 'appends are not synced' }) });
  expect(project.shell('npx kelpie-dst report found')).toMatchObject({
    code: 0,
    output: expect.stringContaining('accepted: appends are not synced'),
  });
  expect(needsIn(`BUG=1 ${STORM}`)).toMatchObject({ code: 1, needs: [['kill']], id: id.replace('+unsynced-loss', '') });
});

test('shards, a resumed storm and --fail-fast accept only what they have examined', { tags: 'full' }, () => {
  project.write({ 'log.sim.accepted.json': '{}' });
  const { id } = needsIn(STORM);
  project.write({ 'log.sim.accepted.json': JSON.stringify({ [id]: 'appends are not synced' }) });
  project.shell(`${STORM} --shard 1/2 --out one --reruns 0; ${STORM} --shard 2/2 --out two --reruns 0`);
  expect(needsIn('npx kelpie-dst report one two')).toMatchObject({ code: 1, needs: [null] });
  project.shell(`${STORM} --shard 1/2 --out one --resume; ${STORM} --shard 2/2 --out two --resume`);
  expect(needsIn('npx kelpie-dst report one two')).toMatchObject({ code: 0, id });
  expect(project.shell(`${STORM} --fail-fast`)).toMatchObject({ code: 0, output: expect.stringMatching(/of 8 runs passed, \d accepted/) });
  project.write({ 'log.sim.accepted.json': JSON.stringify({ [id]: '' }) });
  expect(project.shell(STORM)).toMatchObject({ code: 2, output: expect.stringContaining('without a reason') });
});
