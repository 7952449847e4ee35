/** `simTest` in a user's project, whose printed commands are pasted into a real shell. */
// @module-tag slow
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { UserProject } from '../fixtures/user-project.js';

const TESTS = "ann's old tests";
const project = new UserProject();
afterAll(() => project.remove());

const write = (name: string, text: string): void => project.write({ [join(TESTS, name)]: text });
const shell = (command: string) => project.shell(command);
const after = (label: string, output: string): string => new RegExp(`^${label}: (.*)$`, 'm').exec(output)?.[1] ?? expect.fail(output);

test('the command of a failure runs that test alone', () => {
  write(
    'names.test.ts',
    `import { simTest } from 'kelpie-dst/vitest';
import { describe } from 'vitest';
const name = "-transfer() keeps $sum + [fees]? (it's a|b \\\\d)";
describe('bank (v2)', () => describe('*', () => {
  simTest(name, { seeds: 1 }, (sim) => (console.log('from the program'), sim.assert(false, 'always fails')));
  simTest(name + ' too', { seeds: 1 }, () => undefined);
}));
simTest(name, { seeds: 1 }, () => undefined);
`,
  );
  const { code, output } = shell(after('Run it again', shell('npx vitest run names').output));
  // A single seed prints what its programs print.
  expect(output).toMatch(/^\[test\] from the program$/m);
  expect(output).toMatch(/Tests +1 failed \| 2 skipped/);
  expect(code).toBe(1);
});

test('a malformed KELPIE_SEED fails, even if the filter matches no test', { tags: 'full' }, () => {
  write('passing.test.ts', "import { simTest } from 'kelpie-dst/vitest';\nsimTest('passes', () => undefined);");
  const { code, output } = shell('KELPIE_SEED=7x npx vitest run passing -t nothing');
  expect(output).toContain("KELPIE_SEED: '7x' is not a seed");
  expect(code).toBe(1);
});

describe('the case of a failure', () => {
  const bank = ({ server = 'bank', isFixed = false, startMs = 0 }): void =>
    write(
      'bank.sim.ts',
      `import { simulation } from 'kelpie-dst';
export default simulation('starts once', { faults: ['crash/kill'] }, async (sim) => {
  let starts = 0;
  await sim.sleep(${startMs});
  sim.host('${server}', (host) => (starts++, host.handle(() => 'ok')));
  await sim.sleep(1_000);
  sim.assert(starts < 2 || ${isFixed}, 'the server started twice');
});`,
    );
  const tested = (options: string) => {
    write('bank.test.ts', `import { simTest } from 'kelpie-dst/vitest';\nimport bank from './bank.sim.js';\nsimTest(bank, ${options});`);
    return shell('npx vitest run bank.test');
  };
  let first: string;
  let keeping: string;
  beforeAll(() => {
    bank({});
    first = tested('{}').output;
    shell(after('Keep it', first));
    keeping = `{ seeds: 1, faults: 'none', ${/keep: \[.*\]/.exec(first)?.[0]} }`;
  });

  test('opens in replay', () => {
    const { code, output } = shell(after('Replay it', first));
    const [saved = ''] = readdirSync(join(project.directory, TESTS)).filter((name) => name.endsWith('.case.json'));
    expect(project.read(join(TESTS, saved))).toContain('bank.sim.ts');
    expect(output).toContain('the server started twice');
    expect(output).not.toMatch(/differ/);
    expect(code).toBe(1);
  });

  test('fails the test while the bug is there, whatever seeds generate', { tags: 'full' }, () => {
    const { code, output } = tested(keeping);
    expect(output).toMatch(/starts once fails with the kept case \.\/starts-once-\w+\.case\.json/);
    expect(after('Run it again', output)).not.toContain('KELPIE_SEED');
    expect(code).toBe(1);
  });

  test.each([
    [{ isFixed: true }, 0, '1 passed'],
    [{ server: 'vault' }, 1, "no longer fits its simulation: it has the server 'bank', and the simulation has vault"],
    [{ startMs: 5_000 }, 1, 'no longer fits its simulation: none of its faults (crash/kill) fires any more'],
  ])('after the change %j ends with %d', { tags: 'full' }, (change, code, message) => {
    bank(change);
    expect(tested(keeping)).toEqual({ code, output: expect.stringContaining(message) });
  });
});

test('a caveat is in the report of a run, a storm and a passing test', { tags: 'full' }, () => {
  write(
    'locks.sim.ts',
    `import { simulation } from 'kelpie-dst';
export default simulation('locks', { failsOnCrash: false }, async (sim) => {
  let starts = 0;
  const app = () => {
    if (starts++ === 0) throw new Error('locked');
  };
  await sim.host('app', app, { restart: 'on-failure' }).finished;
});`,
  );
  write(
    'locks.test.ts',
    "import { simTest } from 'kelpie-dst/vitest';\nimport locks from './locks.sim.js';\nsimTest(locks, { seeds: 2 });",
  );
  const scenario = `--scenario "./${TESTS}/locks.sim.ts"`;
  expect(shell('npx vitest run locks.test')).toEqual({
    code: 0,
    output: expect.stringContaining('locks: caveat in 2 runs: The program of'),
  });
  expect(shell(`npx kelpie-dst run ${scenario} --seed 0`).output).toMatch(/caveat +The program of/);
  expect(shell(`npx kelpie-dst run ${scenario} --seed 0 --json`).output).toContain('"restarted/app"');
  expect(shell(`npx kelpie-dst storm ${scenario} --seeds 2 --workers 1 --out storm`).output).toMatch(/caveat +in 2 runs: The program of/);
  expect(shell('npx kelpie-dst report storm').output).toMatch(/caveat +in 2 runs: The program of/);
});
