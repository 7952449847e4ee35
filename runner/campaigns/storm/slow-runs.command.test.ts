/** Seed 2 fails, and seed 3 never ends. */
// @module-tag slow
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { afterAll, expect, test } from 'vitest';
import { UserProject } from '../../fixtures/user-project.js';

const project = new UserProject({
  'slow.sim.js': `import { simulation } from 'kelpie-dst';
export default simulation('slow', { faults: 'none', timeoutMs: 1e9 }, async (sim) => {
  const lot = sim.random.int(1000);
  sim.assert(lot !== 759, 'the tally is wrong');
  if (lot === 202) for (;;) await sim.sleep(1).then(() => Buffer.alloc(1_000_000, 1));
});`,
  'wrong.sim.js': `import { simulation } from 'kelpie-dst';
export default simulation('wrong', async (sim) => sim.assert(false, 'it is wrong'));`,
});
afterAll(() => project.remove());

const STORM = 'storm --scenario ./slow.sim.js --seeds 8 --workers 1 --reruns 0';

/** Sends the signal when the log has the failing seed. Resolves to that log. */
async function signalled(signal, out) {
  const env = { ...project.env, KELPIE_DST_PROGRESS: '1' };
  const child = spawn('kelpie-dst', `${STORM} --out ${out}`.split(' '), {
    cwd: project.directory,
    env,
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  let log = '';
  const stop = (text) => (log += text).includes('--seed 2') && !child.killed && setTimeout(() => child.kill(signal), 200);
  child.stderr.on('data', stop);
  await once(child, 'exit');
  return log;
}

const reportOf = (out) => JSON.parse(project.shell(`kelpie-dst report ${out} --json 2>/dev/null`).output);

test.each(['SIGINT', 'SIGKILL'])('the log has a failing seed at once, and %s does not lose it', async (signal) => {
  expect(await signalled(signal, signal)).toMatch(/seed 2 failed: .*the tally is wrong\n {2}npx kelpie-dst run .*--seed 2\n/);
  const { failed, passed } = reportOf(signal);
  // A kill may come before the determinism check of seed 0.
  expect([failed, signal === 'SIGINT' ? [2] : [1, 2]]).toEqual([1, expect.arrayContaining([passed])]);
});

test('the budget ends a seed that is under way, and names it', () => {
  const { output } = project.shell(`kelpie-dst ${STORM.replace('8', '1')} --from 3 --budget 2s --out bounded`);
  expect(output).toMatch(/still running.*\n.*--seed 3\n/);
  expect(JSON.parse(project.read('bounded/report.json'))).toMatchObject({ stopped: 'budget', seeds: 0 });
});

test('a logged command needs only another verb', () => {
  const flags = '--scenario ./wrong.sim.js --seed 2 --profile all --strategy pos --sim-time 3s --hang-timeout 30s';
  const ran = project.shell(`kelpie-dst run ${flags} --no-explain`).output;
  const [, hash] = /\b([\da-f]{16})\b/.exec(project.shell(`kelpie-dst run ${flags} --json`).output.split('"traceHash"')[1]);
  expect(ran).toMatch(/shrink 2 --scenario .* --profile all --strategy pos --sim-time 3s/);
  expect(ran).toContain('were skipped, because of --no-explain');
  expect(project.shell(`kelpie-dst replay ${flags} --hash ${hash} --check-determinism`).output).toContain('This is the logged run');
  const shrunk = project.shell(`kelpie-dst shrink ${flags} --hash ${hash} --runs 5 --workers 1 --out small.json 2>&1`);
  expect([shrunk.code, shrunk.output]).toEqual([1, expect.not.stringContaining('not the logged run')]);
  expect(JSON.parse(project.read('small.json')).case.profile).toBe('all');
});

test('results that wait for TLC outlast a kill, but pass only when they have run again', () => {
  const storm = 'kelpie-dst storm --scenario ./slow.sim.js --seeds 2 --workers 1 --out waiting';
  project.shell(`${storm} && rm waiting/report.json`);
  const lines = project.read('waiting/results.jsonl').trim().split('\n');
  const unconfirmed = lines.flatMap((line) => JSON.parse(line).results);
  project.write({ 'waiting/results.jsonl': `${JSON.stringify({ results: [], visits: [], unconfirmed })}\n` });
  const { code, output } = project.shell('kelpie-dst report waiting');
  expect([code, output]).toEqual([3, expect.stringMatching(/^2 of 2 runs passed, but.*TLC has not judged/s)]);
  expect(project.shell(`${storm} --resume && kelpie-dst report waiting`).code).toBe(0);
});
