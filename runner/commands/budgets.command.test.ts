/** What the commands pay once, and what they print and leave out when runs are slow. */
// @module-tag slow
import { afterAll, expect, test } from 'vitest';
import { UserProject } from '../fixtures/user-project.js';

const noted = (holds: boolean) => `import { appendFileSync } from 'node:fs';
    import { simulation } from 'kelpie-dst';
    const noted = simulation('noted', { faults: 'swarm' }, async (sim) => {
      sim.host('server', async (host) => { for (;;) await host.sleep(100); });
      await sim.sleep(1_000);
      sim.assert(${holds}, 'it is wrong');
    });
    const { prepare } = noted;
    noted.prepare = async function (watching, discovered) {
      let hasRun = false;
      await prepare.call(this, { ...watching, onProgress: () => void (hasRun = true) }, discovered);
      appendFileSync('prepared.txt', hasRun ? 'ran ' : 'given ');
    };
    export default noted;`;

const project = new UserProject({
  'noted.sim.js': noted(true),
  'noted-failure.sim.js': noted(false),
  'short.sim.js': `import { simulation } from 'kelpie-dst';
    export default simulation('short', { faults: 'swarm' }, async (sim) => {
      sim.host('server', async (host) => { for (;;) await host.sleep(100); });
      await sim.sleep(10_000);
      sim.assert(false, 'it is wrong');
    });`,
  'long.sim.js': `import { simulation } from 'kelpie-dst';
    export default simulation('long', async (sim) => {
      for (let nth = 0; nth < 50_000; nth++) await sim.sleep(1);
      sim.assert(false, 'it is wrong');
    });`,
});
afterAll(() => project.remove());

test('a slow failure prints its story once, before the reruns', { tags: 'full' }, () => {
  const { code, output } = project.shell('KELPIE_DST_PROGRESS=1 kelpie-dst run --scenario ./long.sim.js --seed 3 2>&1');
  expect(code).toBe(1);
  expect(output).toMatch(
    /\nit is wrong\nkelpie-dst: the report follows. Run it again: npx kelpie-dst run .*--seed 3\n[^]*verdict violation/,
  );
  expect(output.match(/What led there|fails: it is wrong/g)).toHaveLength(2);
});

test('shrink without time left makes no optional run, and still saves and reports the failure', () => {
  const { code, output } = project.shell('kelpie-dst shrink 3 --scenario ./short.sim.js --budget 1ms --out small.json 2>&1');
  expect(code).toBe(1);
  expect(output).toMatch(/Run it again: npx kelpie-dst replay 3[^]*--budget ran out[^]*a bound was reached[^]*not tried without each/);
  expect(JSON.parse(project.read('small.json'))).toMatchObject({ expected: { verdict: 'violation' } });
});

test('shrink without time left runs the case once', () => {
  project.write({ 'prepared.txt': '' });
  expect(project.shell('kelpie-dst shrink 3 --scenario ./noted-failure.sim.js --budget 1ms --out once.json').code).toBe(1);
  // A second recording would take another thread.
  expect(project.read('prepared.txt')).toBe('ran given ');
});

test.each([
  ['storm --seeds 2 --workers 1', 'ran given given '],
  ['run --seed 1 --check-determinism', 'ran given given '],
])('%s prepares in one of its threads and processes', (command, expected) => {
  project.write({ 'prepared.txt': '' });
  expect(project.shell(`kelpie-dst ${command} --scenario ./noted.sim.js`)).toMatchObject({ code: 0 });
  expect(project.read('prepared.txt')).toBe(expected);
});
