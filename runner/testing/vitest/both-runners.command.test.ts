/** `simTest` and Vitest's own `test` give the same tests the same verdicts. */
// @module-tag slow
import { readFileSync } from 'node:fs';
import { afterAll, expect, test } from 'vitest';
import { UserProject } from '../../fixtures/user-project.js';

const fixture = (name: string): string => readFileSync(new URL(`./fixtures/${name}`, import.meta.url), 'utf8');

const project = new UserProject({
  'kelpie-dst.config.js': 'export default {};',
  'wrong.test.js': fixture('wrong.js'),
  'kept.test.js': fixture('kept.js'),
  'hidden.test.js': `import { simTest } from 'kelpie-dst/vitest';
    import { afterEach, describe, vi } from 'vitest';
    const tax = { percent: () => 19, name: () => 'VAT', rate: () => 1 };
    simTest('spy', () => void vi.spyOn(tax, 'percent').mockReturnValue(0));
    simTest('variable', () => void vi.stubEnv('REGION', 'north'));
    simTest('global', () => void vi.stubGlobal('region', 'north'));
    simTest('timers', () => void vi.useFakeTimers());
    simTest('own object', () => void vi.spyOn({ ...tax }, 'name').mockReturnValue(''));
    simTest('restored', () => vi.spyOn(tax, 'name').mockReturnValue('').mockRestore());
    simTest.concurrent('alone', () => {});
    describe('suite', () => {
      afterEach(() => vi.restoreAllMocks());
      simTest('restored by a hook', () => void vi.spyOn(tax, 'name').mockReturnValue(''));
    });
    describe.concurrent('suite', () => simTest.each(['first', 'second'])('%s', () => {}));
    simTest('last', () => void vi.spyOn(tax, 'rate').mockReturnValue(0));`,
  'own.test.js': `import { simTest } from 'kelpie-dst/vitest';
    import { expect } from 'vitest';
    const names = new Set();
    let runs = 0;
    simTest('poisoned', () => void (expect(names.has('ann')).toBe(false), names.add('ann')));
    simTest('unrepeated', () => void (setInterval(() => {}, 500), expect(++runs).not.toBe(3)));
    simTest('snapshot', (sim) => expect(sim.random.int(1000)).toMatchSnapshot());
    simTest('long', (sim) => sim.sleep(20_000));
    simTest('slow report', { timeout: 300, timeoutMs: 1e7 }, async (sim) => {
      sim.host('server', (host) => host.handle(() => 'no'));
      await sim.host('client', async (host) => { for (let at = 0; at < 2000; at++) await host.request('server', at); }).finished;
      sim.assert(false, 'the result is wrong');
    });`,
});
afterAll(() => project.remove());

function resultsOf(variable: string, file: string) {
  const { code, output } = project.shell(`${variable} vitest run ${file} --reporter=default --reporter=json --outputFile=tests.json`);
  const [{ assertionResults }] = JSON.parse(project.read('tests.json')).testResults;
  const tests: { title: string; status: string; failureMessages: string[] }[] = assertionResults;
  return { code, output, tests };
}

test('what fails in test fails in simTest', () => {
  const plain = resultsOf('PLAIN=1', 'wrong');
  const titles = plain.tests.map(({ title }) => title);
  const failsInVitest = plain.tests.filter(({ title, status }) => status === 'failed' || plain.output.includes(`Error: ${title}\n`));
  expect(failsInVitest.map(({ title }) => title)).toEqual(titles);
  expect(titles).toHaveLength(21);

  const { tests } = resultsOf('KELPIE_SEEDS=2', 'wrong');
  expect(tests.filter(({ status }) => status === 'failed').map(({ title }) => title)).toEqual(titles);
  const messages = Object.fromEntries(tests.map(({ title, failureMessages }) => [title, failureMessages.join()]));
  for (const title of titles.filter((one) => one.startsWith('late:'))) expect(messages[title]).toContain(`Error: ${title}`);
  expect(messages['the timeout of its suite']).toContain('timed out in 50ms of simulated time');
  expect(messages['the first use of a module']).toMatch(/in the run before its seeds[^]*expected 2 to be 1[^]*keeps state between runs/);
});

test.each(['PLAIN=1', 'KELPIE_SEEDS=21'])('what modules keep fails no test with %s', (variable) => {
  const { code, output, tests } = resultsOf(variable, 'kept');
  expect(code, output).toBe(0);
  expect(tests).toHaveLength(11);
  if (variable === 'PLAIN=1') return;
  expect(output).toContain('Found: a pool of random bytes in kept.test.js');
  expect(output).toMatch(/fails an assertion later: .*too late/);
  expect(output).toMatch(/fails about 5 s after its end: .*no response/);
  expect(output).toMatch(/fails about 30 s after its end: .*still running/);
});

test('what only several runs can show is named', () => {
  const { tests } = resultsOf('KELPIE_SEEDS=5', 'own');
  expect(Object.fromEntries(tests.map(({ title, status, failureMessages }) => [title, `${status} ${failureMessages.join()}`]))).toEqual({
    poisoned: expect.stringMatching(/^failed[^]*The run before the seeds passed, and now fails in the same way/),
    unrepeated: expect.stringMatching(/^failed[^]*expected 3 not to be 3[^]*does not repeat[^]*an interval of 500 ms/),
    snapshot: expect.stringMatching(/^failed[^]*mismatched/),
    long: 'passed ',
    'slow report': expect.stringMatching(/^failed/),
  });
});

test('a caveat names what tests would do to each other in Vitest', () => {
  const { code, output } = resultsOf('KELPIE_SEEDS=2', 'hidden');
  expect(code, output).toBe(0);
  expect(output.match(/^.*caveat.*$/gm)).toEqual([
    expect.stringMatching(/^spy: .*the spy on 'percent'/),
    expect.stringMatching(/^variable: .*the stub of 'REGION'/),
    expect.stringMatching(/^global: .*the stub of 'region'/),
    expect.stringMatching(/^timers: .*the fake timers/),
    expect.stringMatching(/^(?:first|second): .*marked concurrent/),
  ]);
});
