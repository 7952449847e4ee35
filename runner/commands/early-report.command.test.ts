/** What the commands print before their report is complete, and what Ctrl-C keeps. */
// @module-tag slow
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { afterAll, expect, test } from 'vitest';
import { bin } from '../fixtures/built.js';
import { UserProject } from '../fixtures/user-project.js';

const project = new UserProject({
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
  const flags = '--scenario kv-state-atomicity --bug kv-write-through';
  const { stdout: found } = await interrupted(`storm ${flags} --seeds 20 --fail-fast --reruns 0 --workers 1 --json`, /(?!)/);
  const [{ smallest }] = JSON.parse(found).failures;
  const { code, stdout, stderr } = await interrupted(`${command} ${smallest.seed} ${flags} --when`, /Violated/);
  expect(code).toBe(130);
  expect(stdout + stderr).toMatch(/Violated: /);
  expect(stdout).toMatch(/The reruns that explain the failure were interrupted\.[^]*verdict violation[^]*Run it again:/);
  expect(stdout.match(/Violated: /g)).toHaveLength(1);
});

test('a cancelled storm names the seed that spins, whose run shows progress', async () => {
  const { stdout } = await interrupted('storm --scenario ./spins.sim.js --from 4700 --seeds 6 --workers 1', /of 6 runs/);
  const [, command] = /still running, and have no result:\n {2}npx kelpie-dst (run .*--seed 470\d.*)/.exec(stdout) ?? [];
  expect(command).toBeDefined();
  expect(await interrupted(command, /kelpie-dst: (?:running: \d|loading)/)).toMatchObject({
    stderr: expect.stringMatching(/^kelpie-dst: (?:running: \d+ events?|loading the program)/m),
  });
});
