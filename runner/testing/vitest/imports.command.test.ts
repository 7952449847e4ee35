/** `import()` in the runs of a test, beside Vitest's own `test`. */
// @module-tag slow
import { readFileSync } from 'node:fs';
import { afterAll, expect, test } from 'vitest';
import { fullOnly } from '../../../src/fixtures/effort.js';
import { UserProject } from '../../fixtures/user-project.js';

const project = new UserProject({
  'kelpie-dst.config.js': 'export default {};',
  'imports.test.js': readFileSync(new URL('./fixtures/imports.js', import.meta.url), 'utf8'),
  'counter.js': 'let count = 0; export const next = () => ++count;',
  'clock.js': 'export const loadedAt = Date.now(); export const age = () => Date.now() - loadedAt;',
  'last-seen.js': 'let last; export function sinceLast() { const before = last; last = Date.now(); return last - (before ?? last); }',
  'ordered.test.js': `import { simTest } from 'kelpie-dst/vitest';
    let first;
    simTest('first', async () => void (first = await import('./clock.js')));
    simTest('second', async (sim) => sim.assert(first === (await import('./clock.js')), 'it is the same module'));`,
  'lazy.js': 'export {};',
  'waits.js': 'const begun = Date.now(); await new Promise((done) => setTimeout(done, 20)); export const waitedMs = Date.now() - begun;',
  'twice.js': 'export {};',
  'throws.js': "throw new Error('at the top');",
  'automocked.js': "export const greet = () => 'hello';",
  'redirected.js': "export const name = 'real';",
  '__mocks__/redirected.js': "export const name = 'redirected';",
  'other.js': "export const name = 'other';",
  '__mocks__/other.js': "export const name = 'other mock';",
  'partly.js': "export const first = () => 'first'; export const second = () => 'second';",
  'name.js': "export const name = () => 'real';",
  'uses-name.js': "import { name } from './name.js'; export const shout = () => name().toUpperCase();",
  'settled.js': "export const name = 'settled';",
  'node_modules/lazy-package/package.json': '{ "name": "lazy-package", "type": "module", "main": "index.js" }',
  'node_modules/lazy-package/index.js': "export const name = 'lazy';",
  'rare.js': "import 'lazy-package'; import './waits.js'; export const drawn = Math.random();",
  'seeds.test.js': `import { check, simulation } from 'kelpie-dst';
    import { simTest } from 'kelpie-dst/vitest';
    import { appendFileSync } from 'node:fs';
    import { afterAll, expect, test } from 'vitest';
    const seen = [];
    // Not in the run before the seeds, so that the first seed that imports finds nothing cached.
    const program = async (sim) => {
      const number = sim.random.int(1000);
      if (seen.push('') === 1) return;
      const order = [];
      const ticks = (async () => { for (let tick = 0; tick < 99; tick++) order.push(await tick); })();
      const { drawn } = await sim.host('lazy', async () => ({ ...(await import('./rare.js')) })).finished;
      await Promise.all([ticks, import('./name.js').then(() => order.push('name'))]);
      seen.push([number, drawn, sim.now(), order.indexOf('name')].join());
    };
    simTest('cold and warm', program);
    test('check', () => check(simulation('check', async () => expect((await import('./counter.js')).next()).toBe(1)), { seeds: 3 }));
    simTest.fails('a run ends during an import', async (sim) => {
      void import('./waits.js?cut');
      await sim.sleep(sim.random.pick([0, 19]));
      sim.assert(false, 'cut');
    });
    simTest('a host is killed during an import', async (sim) => {
      const first = sim.host('first', () => import('./lazy.js'));
      await sim.sleep(sim.random.int(60));
      first.crash();
      await sim.host('second', () => import('./lazy.js')).finished;
    });
    simTest('that import again', async () => expect((await import('./waits.js?cut')).waitedMs).toBeGreaterThan(0));
    simTest.fails('an import that is not awaited', () => void import('./throws.js'));
    afterAll(() => appendFileSync('seen.txt', seen.at(-1) + '\\n'));`,
});
afterAll(() => project.remove());

test.each([
  'KELPIE_SEEDS=21 vitest run imports',
  ...fullOnly('PLAIN=1 vitest run imports', 'KELPIE_SEEDS=3 vitest run imports --pool=threads'),
])('%s passes', (command) => {
  const { code, output } = project.shell(command);
  expect(code, output).toBe(0);
  expect(output).toContain('24 passed');
  expect(output).not.toContain('caveat');
});

test('a test that misses the module of an earlier one learns why', { tags: 'full' }, () =>
  expect(project.shell('KELPIE_SEEDS=1 vitest run ordered').output).toContain('were loaded again, since one of them reads a clock'),
);

test('a seed gives the same run alone and after others', () => {
  for (const variable of ['KELPIE_SEEDS=4', 'KELPIE_SEED=3']) {
    const { code, output } = project.shell(`${variable} vitest run seeds`);
    expect(code, output).toBe(0);
  }
  const [warm, cold] = project.read('seen.txt').split('\n');
  expect(warm).toMatch(/^\d+,0\.\d+,/);
  expect(cold).toBe(warm);
});
