/** What the commands print before their report is complete, and what Ctrl-C keeps. */
// @module-tag slow
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { afterAll, expect, test } from 'vitest';
import { bin } from '../fixtures/built.js';
import { COUNTER_FILES, LOSING_SEED } from '../fixtures/counter-project.js';
import { UserProject } from '../fixtures/user-project.js';

const project = new UserProject({
  ...COUNTER_FILES,
  // The main thread loads it only after the run has failed in a worker.
  'interrupts.sim.js': `import { isMainThread } from 'node:worker_threads';
    import { simulation } from 'kelpie-dst';
    if (isMainThread) process.kill(process.pid, 'SIGINT');
    export default simulation('interrupts', async (sim) => sim.assert(false, 'it is wrong'));`,
  'spins.sim.js': `import { simulation } from 'kelpie-dst';
    export default simulation('spins', { faults: ['crash/kill'] }, async (sim) => {
      let starts = 0;
      sim.host('worker', async (host) => {
        if (++starts > 1) for (;;);
        for (;;) await host.sleep(500);
      });
      await sim.sleep(20_000);
    });`,
});
afterAll(() => project.remove());

/** Sends SIGINT as soon as the output has `sign`. */
async function interrupted(command, sign) {
  const env = { ...project.env, KELPIE_DST_PROGRESS: '1' };
  const child = spawn(process.execPath, [bin, ...command.split(' ')], { cwd: project.directory, env });
  const output = { stdout: '', stderr: '' };
  for (const name of ['stdout', 'stderr'])
    child[name].on('data', (text) => {
      output[name] += text;
      if (!child.killed && sign.test(output.stdout + output.stderr)) child.kill('SIGINT');
    });
  const [code] = await once(child, 'close');
  return { code, ...output };
}

test.each(['run --seed', 'replay'])('%s prints the violation before its reruns, and Ctrl-C keeps it', async (command) => {
  const { code, stdout, stderr } = await interrupted(`${command} ${LOSING_SEED} --bug no-sync --when`, /Violated/);
  expect(code).toBe(130);
  expect(stdout + stderr).toMatch(/Violated: /);
  expect(stdout).toMatch(/The reruns that explain the failure were interrupted\.[^]*verdict violation[^]*Run it again:/);
  expect(stdout.match(/Violated: /g)).toHaveLength(1);
});

test('Ctrl-C keeps the report while run loads the project to explain a failure', () => {
  expect(project.run('kelpie-dst run --scenario ./interrupts.sim.js --seed 1')).toMatchObject({
    code: 130,
    stdout: expect.stringMatching(/it is wrong[^]*were interrupted\.[^]*Run it again:/),
  });
});

test('a cancelled storm names the seed that spins, whose run shows progress', async () => {
  const { stdout } = await interrupted('storm --scenario ./spins.sim.js --from 4700 --seeds 6 --workers 1', /of 6 runs/);
  const [, command] = /still running, and have no result:\n {2}npx kelpie-dst (run .*--seed 470\d.*)/.exec(stdout) ?? [];
  expect(command).toBeDefined();
  expect(await interrupted(command, /kelpie-dst: (?:running: \d|loading)/)).toMatchObject({
    stderr: expect.stringMatching(/^kelpie-dst: (?:running: \d+ events?|loading the program)/m),
  });
});
