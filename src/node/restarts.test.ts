/** What a run says about a program that dies and is restarted. */
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { faults } from '../../faults/index.js';
import { draw } from '../../runner/cases/draw.js';
import { prepareHere, runHere } from '../../runner/testing/run-here.js';
import { projectWith } from './loader/fixtures/projects.js';
import { simulation } from './simulation.js';

/** Runs the program beside a peer, under connection resets. */
async function runsOf(program, options = {}, seeds = 1, durationMs = 10_000) {
  const entry = join(projectWith({ 'main.cjs': program }), 'main.cjs');
  const peer = join(projectWith({ 'peer.cjs': PEER }), 'peer.cjs');
  const scenario = simulation('restarts', { faults: ['network/connection-reset'], ...options }, async (sim) => {
    await sim.host('peer', peer).listening();
    sim.host('node', entry, { restart: 'always' });
    await sim.sleep(durationMs);
  });
  await prepareHere(scenario);
  const results = [];
  for (let seed = 0; seed < seeds; seed++)
    results.push(await runHere(draw(seed, scenario, { faults }), { scenario, faults, record: true }));
  return results;
}

const PEER = "require('net').createServer((socket) => socket.on('error', () => {}).resume()).listen(7000)";
const client = (onError) => `require('http').createServer().listen(80);
const peer = require('net').connect(7000, 'peer').on('error', ${onError});
setInterval(() => peer.write('ping'), 200);`;
const THROWS = client('() => { throw new Error(`lost the peer at ${Date.now()}`); }');
const crashesOf = ({ trace }) => trace.filter(({ body }) => body.type === 'crash').length;
const idsOf = ({ run }) => (run.caveats ?? []).map(({ id }) => id);

test('with failsOnCrash: false, an uncaught error after a fault is one caveat that names it, in every run that has one', async () => {
  const results = await runsOf(THROWS, { failsOnCrash: false }, 4);
  expect(results.some(crashesOf)).toBe(true);
  for (const result of results) {
    expect(result.run.verdict).toBe('pass');
    expect(idsOf(result)).toEqual(crashesOf(result) === 0 ? [] : ['uncaught/node/Error: lost the peer at N']);
  }
});

test('where the test allows crashes, a caveat names the error, and asks for no change', async () => {
  const program = "setTimeout(() => { throw new Error('late') }, 4000)";
  const [result] = await runsOf(program, { faults: [], failsOnCrash: false });
  const uncaught = result.run.caveats.filter(({ id }) => id.startsWith('uncaught/'));
  expect(uncaught).toEqual([{ id: expect.stringMatching(/late$/), text: expect.stringMatching(/restarted: .*late\.$/) }]);
});

test('by default, it fails the run', async () => {
  const failed = (await runsOf(THROWS, {}, 4)).filter(crashesOf);
  expect(failed.length).toBeGreaterThan(0);
  for (const { run } of failed) expect(run).toMatchObject({ verdict: 'crash', reason: expect.stringContaining('lost the peer') });
});

test.each([1, 0])('a handler that logs the error and exits with %d does not hide it', async (code) => {
  const program = `process.on('uncaughtException', () => setTimeout(process.exit, 5, ${code}));
    setTimeout(() => { throw new Error("no key 'correct-horse-9', port 80.") }, 4000)`;
  const [[plain], [failed]] = [await runsOf(program, { faults: [], failsOnCrash: false }), await runsOf(program, { faults: [] })];
  expect(plain.run.verdict).toBe('pass');
  expect(idsOf(plain)).toContain("uncaught/node/Error: no key 'N', port N.");
  expect(failed.run).toMatchObject({ verdict: 'crash', reason: expect.stringContaining('no key') });
});

test('an error that a program has survived is not the cause of a much later exit', async () => {
  const program = `process.on('uncaughtException', () => {}); setTimeout(() => missing(), 10); setTimeout(process.exit, 40000, 1)`;
  const [result] = await runsOf(program, { faults: [] }, 1, 60_000);
  expect(result.run.verdict).toBe('pass');
  expect(idsOf(result)).toEqual(['restarted/node']);
});

test('a program that exits on purpose after a fault has no caveat', async () => {
  const results = await runsOf(client('() => process.exit(1)'), {}, 4);
  expect(results.some(({ trace }) => trace.filter(({ node, body }) => node === 'node' && body.type === 'boot').length > 1)).toBe(true);
  expect(results.flatMap(idsOf)).toEqual([]);
});

const REFUSED = "require('child_process').execSync('hostname')";

test.each([
  ['throws it', `setTimeout(() => ${REFUSED}, 10)`],
  ['wraps it', `setTimeout(() => { try { ${REFUSED} } catch (cause) { throw new Error('no start', { cause }) } }, 10)`],
  ['prints it and exits', `setTimeout(() => { try { ${REFUSED} } catch (error) { console.error(error); process.exit(1) } }, 10)`],
  ['exits in its handler', `process.on('uncaughtException', () => process.exit(1)); setTimeout(() => ${REFUSED}, 10)`],
])('a program that gets a refusal and %s starts once', async (_name, program) => {
  const [{ run, trace, refusal }] = await runsOf(program);
  expect(run.verdict).toBe('crash');
  expect(refusal).toContain('used child_process.execSync');
  expect(trace.filter(({ node, body }) => node === 'node' && body.type === 'boot')).toHaveLength(1);
});

test('a program that does without a refused function, and exits later, is restarted', async () => {
  const [{ refusal, trace }] = await runsOf(`try { ${REFUSED} } catch (error) { console.error(error) } setTimeout(process.exit, 3000, 1)`);
  expect(refusal).toBeUndefined();
  expect(trace.filter(({ node, body }) => node === 'node' && body.type === 'boot').length).toBeGreaterThan(1);
});
