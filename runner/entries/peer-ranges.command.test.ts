/** The packed package with both ends of each range in `peerDependencies`, installed from the registry. */
// @module-tag slow
import { readFileSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { fullOnly } from '../../src/fixtures/effort.js';
import { COVERED_PROJECT, expectEqualCoverage } from '../coverage/fixtures/covered-project.js';
import { npm, UserProject } from '../fixtures/user-project.js';

const { dependencies, optionalDependencies, peerDependencies, devDependencies } = JSON.parse(readFileSync('package.json', 'utf8'));
const PGLITE = '@electric-sql/pglite';
const PGVECTOR = `${PGLITE}-pgvector`;
const oldest = (name: string): string => [...peerDependencies[name].replace('>=', '').split('.'), 0, 0].slice(0, 3).join('.');

const DEPOSITS = `import { postgres, simulation } from 'kelpie-dst';
import pg from 'pg';
export default simulation('deposits', async (sim) => {
  const db = sim.host('db', postgres({ schema: 'create table account as select 0 as balance' }));
  await db.ready;
  const deposit = async () => {
    const client = new pg.Client('postgres://postgres@db/postgres');
    await client.connect();
    await client.query('begin');
    const { rows } = await client.query('select balance from account ' + LOCK);
    await client.query('update account set balance = $1', [rows[0].balance + 1]);
    await client.query('commit');
    await client.end();
  };
  await Promise.all(['ann', 'ben'].map((name) => sim.host(name, deposit).finished));
  sim.assert(db.query('select balance from account')[0].balance === 2, 'a deposit is lost');
});`;

describe.each([
  ...fullOnly(
    // Vitest 4.0.0 cannot load its coverage providers with the latest Vite 7.
    ['the oldest peers', oldest('vitest'), oldest(PGLITE), ['vite@7.1.11']],
    ['the latest peers', 'latest', 'latest', []],
  ),
  // For CI, whose result must not change with a new release.
  ['pinned peers', '5.1.2', '0.6.2', ['vite@8.4.6']],
])('%s', (_name, vitest, pglite, others) => {
  let project: UserProject;
  beforeAll(() => {
    project = new UserProject({
      ...COVERED_PROJECT,
      'racy.sim.js': DEPOSITS.replace('LOCK', "''"),
      'locked.sim.js': DEPOSITS.replace('LOCK', "'for update'"),
    });
    const ofVitest = ['vitest', '@vitest/coverage-v8', '@vitest/coverage-istanbul'].map((name) => `${name}@${vitest}`);
    project.install([...ofVitest, ...others, `${PGLITE}@${pglite}`, `pg@${devDependencies.pg}`, `undici@${devDependencies.undici}`]);
  });
  afterAll(() => project.remove());

  test("simTest has Vitest's API", () => {
    onTestFinished(() => void project.shell('rm -r habits'));
    project.write({
      'habits/package.json': '{ "type": "module" }',
      'habits/vitest.config.js': 'export default {};',
      'habits/habits.test.js': readFileSync('runner/testing/vitest/fixtures/habits.js', 'utf8'),
    });
    const { code, output } = project.shell('cd habits && KELPIE_SEEDS=3 vitest run');
    expect(code, output).toBe(0);
  });

  test.each(['v8', ...fullOnly('istanbul')])('cover programs with %s', (provider) => expectEqualCoverage(project, provider));

  test('have concurrent sessions', { tags: 'full' }, () => {
    const storm = (name: string) => project.shell(`npx kelpie-dst storm --scenario ./${name}.sim.js --seeds 10 --workers 1`);
    expect(storm('racy')).toEqual({ code: 1, output: expect.stringContaining('a deposit is lost') });
    expect(storm('locked')).toEqual({ code: 0, output: expect.any(String) });
  });
});

test('exactly the pinned dependencies have a reason in tools/README.md', () => {
  const rows = /^\| Pinned \|[^]*?\n\n/m.exec(readFileSync('tools/README.md', 'utf8'))?.[0] ?? '';
  const explained = rows.match(/(?<=`)[@\w][^` ]*(?=`)/g) ?? [];
  const pinned = Object.entries({ ...dependencies, ...optionalDependencies }).filter(([, version]) => /^\d/.test(String(version)));
  expect(explained.toSorted()).toEqual(pinned.map(([name]) => name).toSorted());
});

test('it installs from releases that are 14 days old, and the newest of each range give the same traces', { tags: 'full' }, () => {
  const project = new UserProject();
  onTestFinished(() => project.remove());
  const hashes = () =>
    ['kelpie-cluster', 'kelpie-node'].map(
      (scenario) => /hash (\w+)/.exec(project.shell(`npx kelpie-dst run --scenario ${scenario} --seed 42`).output)?.[1],
    );
  const ofLockFile = hashes();
  // What `min-release-age=14` does, also in versions of npm that lack it.
  project.install([`--before=${new Date(Date.now() - 14 * 86_400_000).toISOString()}`]);
  expect(ofLockFile).not.toContain(undefined);
  expect(hashes()).toEqual(ofLockFile);
});

test('each peer has a test in this file', () => {
  expect(Object.keys(peerDependencies)).toEqual([PGLITE, PGVECTOR, 'fauxqs', 'foundationdb', 'vitest']);
});

test('pgvector needs no range, since its package names the one PGlite that it works with', { tags: 'full' }, () => {
  expect(npm('.', 'view', PGVECTOR, `peerDependencies[${PGLITE}]`)).toMatch(/^\d+\.\d+\.\d+$/);
});

test('it installs beside an untested fauxqs, and aws() refuses that release', { tags: 'full' }, () => {
  const project = new UserProject({
    'aws.sim.js': `import { aws, simulation } from 'kelpie-dst';
      export default simulation('aws', (sim) => sim.host('aws', aws()).ready);`,
  });
  onTestFinished(() => project.remove());
  const run = () => project.shell('npx kelpie-dst run --scenario ./aws.sim.js --seed 0 --profile none');
  expect(run()).toMatchObject({ code: 0 });
  project.install(['fauxqs@2.4.1']);
  expect(run()).toEqual({ code: 2, output: expect.stringContaining('aws() does not work with fauxqs 2.4.1: npm install') });
});

test('foundationdb needs a native library, and its range has one release, which its own workflow tests', { tags: 'full' }, () => {
  expect(npm('.', 'view', 'foundationdb', 'version')).toBe(oldest('foundationdb'));
});
