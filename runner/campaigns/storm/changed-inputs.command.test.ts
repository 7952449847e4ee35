/** What a stored storm and its accepted ids still stand for after a change. */
// @module-tag slow
import { afterAll, expect, test } from 'vitest';
import { UserProject } from '../../fixtures/user-project.js';

const FILES = {
  'app.js': `import { existsSync, readFileSync } from 'node:fs'; import 'payments';
    console.log(readFileSync('terms.md', 'utf8'), existsSync('local.json'), process.env.PAYMENTS, process.env.LIMIT);`,
  'terms.md': 'old',
  'limits.json': '1',
  'unread.js': '',
  'node_modules/payments/index.js': '',
  'app.sim.js': `import { readFileSync } from 'node:fs'; import { simulation } from 'kelpie-dst';
    const LIMIT = readFileSync('limits.json', 'utf8');
    export default simulation('app', (sim) => sim.host('app', './app.js', { env: { ...process.env, LIMIT } }).finished);`,
  'shop.sim.js': `import { simulation } from 'kelpie-dst';
    export default simulation('shop', (sim) => {
      for (const part of ['cache', 'orders']) sim.assert(!process.env.LOST.includes(part), 'the shop has lost its ' + part);
    });`,
  'first.sim.js': `import { simulation } from 'kelpie-dst';
    export default simulation('first', async (sim) => {
      sim.host('server', (host) => host.handle(() => null));
      const ms = await sim.host('client', async (host) => { const start = sim.now(); await host.request('server', 1); return sim.now() - start; }).finished;
      sim.assert(Math.abs(ms - 1) > 1e-6, 'both messages took half a millisecond');
    });`,
  'whole.sim.js': `import { simulation } from 'kelpie-dst';
    export default simulation('whole', (sim) => sim.always('the shop is whole', () => 'the cache is cold'));`,
};
const project = new UserProject(FILES);
afterAll(() => project.remove());
const storm = (file: string, flags = ''): string =>
  `kelpie-dst storm --scenario ./${file}.sim.js --seeds 2 --workers 1 --no-shrink ${flags}`;

test('--resume is refused after a change of anything that runs have read, and of nothing else', () => {
  const resume = storm('app', '--out out --resume');
  expect(project.shell(storm('app', '--out out')).code).toBe(0);
  project.write({ 'unread.js': 'changed' });
  expect(project.shell(`OTHER=1 ${resume}`).code).toBe(0);
  const refused = (what: string) => ({ code: 2, output: expect.stringContaining(`${what} has changed`) });
  expect(project.shell(`PAYMENTS=new ${resume}`)).toEqual(refused('the variable PAYMENTS'));
  for (const name of ['terms.md', 'limits.json', 'node_modules/payments/index.js', 'local.json']) {
    project.write({ [name]: '2' });
    expect(project.shell(resume)).toEqual(refused(`'${name}'`));
    project.write(FILES);
  }
});

test('a storm fails if only the run before its seeds does', () => {
  expect(project.shell(storm('first'))).toEqual({ code: 1, output: expect.stringMatching(/No seed fails, but[^]*half\s+a\s+millisecond/) });
});

function accept(command: string, file: string): void {
  const { groups } = JSON.parse(project.shell(`${command} --json 2>/dev/null`).output);
  project.write({ [`${file}.sim.accepted.json`]: JSON.stringify({ [groups[0].causes[0].id]: 'a known limit' }) });
}

test('an accepted id does not accept other words from the same line', () => {
  accept(`LOST=cache ${storm('shop')}`, 'shop');
  // Undecided, since no run passes.
  expect(project.shell(`LOST=cache ${storm('shop')}`)).toEqual({ code: 3, output: expect.stringContaining('accepted: a known limit') });
  expect(project.shell(`LOST=cache,orders ${storm('shop')}`)).toEqual({ code: 1, output: expect.stringContaining('lost its orders') });
});

test('an accepted result of sim.always may hide the rest of its function', () => {
  accept(storm('whole'), 'whole');
  expect(project.shell(storm('whole'))).toEqual({ code: 3, output: expect.stringContaining('it cut 2 runs short') });
});
