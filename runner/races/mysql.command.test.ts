/** `races` on MySQL, and what becomes of its private server. */
// @module-tag slow
import { spawn } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { hasServer } from '../../src/servers/mysql/fixtures/clients.js';
import { bin } from '../fixtures/built.js';
import { UserProject } from '../fixtures/user-project.js';

const WITHOUT_SERVER = 'KELPIE_DST_MYSQLD=/nowhere/mysqld';
const PATIENT = { timeout: 120_000, interval: 100 };

function projectOf(service, options = '{}') {
  const project = new UserProject({
    'app.js': readFileSync(join(import.meta.dirname, 'fixtures', 'mysql-services.js'), 'utf8'),
    'app.races.js': `import { defineRaces, mysql } from 'kelpie-dst';
      const env = { SERVICE: '${service}', BUG: process.env.BUG ?? '' };
      export default defineRaces({ app: './app.js', skip: ['drop'], env, hosts: { db: mysql(${options}) }, requests: { act: ['POST', '/'] } });`,
  });
  onTestFinished(() => project.remove());
  return project;
}

function search(project, bug, flags = '') {
  const { code, output } = project.shell(`BUG=${bug} npx kelpie-dst races ./app.races.js --workers 1 --triples 2 --out out ${flags}`);
  return { code, output, report: JSON.parse(project.read('out/report.json')) };
}

describe.skipIf(!hasServer)('pairs', () => {
  test.each([
    ['procedure', 'race-within-a-statement/act', 'select ... for update'],
    ['statement', 'check-then-insert/act', 'unique index'],
    ['lock', 'lost-update/act', 'REPEATABLE READ does not prevent this'],
    ['outbox', 'partial-write/act', 'one transaction'],
    ['start', 'race-at-startup/start', 'GET_LOCK'],
  ])('the service %s has the finding %s only with its bug', { tags: 'full' }, (service, id, remedy) => {
    const project = projectOf(service);
    const bad = search(project, '1');
    expect([bad.code, bad.report.findings[0]], bad.output).toMatchObject([1, { id, remedy: expect.stringContaining(remedy) }]);
    const good = search(project, '');
    expect([good.code, good.report.findings], good.output).toEqual([0, []]);
  });
});

describe.skipIf(!hasServer)('a saved case', () => {
  test('replays without a server until the program changes, also with a schema program', () => {
    const project = projectOf('lock', "{ schema: { program: './migrate.js' } }");
    const migration = `import mysql from 'mysql2/promise';
      const client = await mysql.createConnection(process.env.DATABASE_URL);
      await client.query('create table stock (id int primary key, n int) select 1 id, 50 n');
      await client.end();`;
    project.write({ 'migrate.js': migration });
    const { report, output } = search(project, '1', '--fail-fast');
    expect(output).toMatch(/act #2 +update stock set n = 49 where id = 1 -> 1 row affected +\(app\.js:\d+\)/);

    const replay = (variables) => project.shell(`${variables} npx kelpie-dst replay ${report.findings[0].saved}`);
    expect(replay(`BUG=1 ${WITHOUT_SERVER}`)).toEqual({ code: 1, output: expect.stringContaining('reproduced:') });
    expect(replay(WITHOUT_SERVER)).toEqual({ code: 2, output: expect.stringContaining('micromamba create') });
    expect(replay('')).toEqual({ code: 0, output: expect.stringContaining('gone:') });
    project.write({ 'migrate.js': migration.replace('50', '60') });
    expect(replay(`BUG=1 ${WITHOUT_SERVER}`).code).toBe(2);
  });
});

describe.skipIf(!hasServer || process.platform !== 'linux')('the private server', () => {
  const SIMULATION = `import { mysql, simulation } from 'kelpie-dst';
    export default simulation('busy', async (sim) => {
      const db = sim.host('db', mysql());
      await db.ready;
      console.log(db.query('select @@skip_networking'));
    });`;

  /** Resolves when the storm has run seeds on its second server. The first has prepared the simulation. */
  async function storming() {
    const project = new UserProject({ 'busy.sim.js': SIMULATION });
    const temporary = mkdtempSync('/tmp/kelpie-dst-');
    const args = [bin, 'storm', '--scenario', './busy.sim.js', '--seeds', '1000000', '--workers', '1'];
    const child = spawn(process.execPath, args, { cwd: project.directory, env: { ...project.env, TMPDIR: temporary }, stdio: 'pipe' });
    let output = '';
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (bytes) => (output += bytes));
    const ended = new Promise((resolve) => child.on('close', (code) => resolve({ code, output })));
    onTestFinished(() => {
      child.kill('SIGKILL');
      project.remove();
      rmSync(temporary, { recursive: true, force: true });
    });

    const directories = () => readdirSync(temporary).filter((name) => name.startsWith('kelpie-dst-server-'));
    const pids = await vi.waitFor(() => {
      expect(directories()).toHaveLength(2);
      return directories().map((name) => Number(readFileSync(join(temporary, name, 'pid'), 'utf8')));
    }, PATIENT);
    expect(pids).not.toContain(0);
    return { child, ended, directories, pids };
  }

  test('and its directory are gone after kill -9', async () => {
    const { child, directories, pids } = await storming();
    child.kill('SIGKILL');
    await vi.waitFor(() => expect(directories()).toEqual([]), PATIENT);
    for (const pid of pids) expect(() => process.kill(pid, 0)).toThrow('ESRCH');
  });

  test('is an error of the tool when it dies', { tags: 'full' }, async () => {
    const { ended, pids } = await storming();
    for (const pid of pids) process.kill(pid, 'SIGKILL');
    expect(await ended).toEqual({
      code: 2,
      output: expect.stringMatching(/mysql\(\) on 'db': the (?:private server has died|server did not start)/),
    });
  });
});

test.each(['races ./app.races.js', 'run --scenario ./app.sim.js', 'storm --scenario ./app.sim.js'])(
  '%s says how to install a missing server',
  (command) => {
    const project = projectOf('lock');
    project.write({
      'app.sim.js': `import { mysql, simulation } from 'kelpie-dst';
      export default simulation('empty', (sim) => sim.host('db', mysql()).ready);`,
    });
    const { code, output } = project.shell(`${WITHOUT_SERVER} npx kelpie-dst ${command}`);
    expect([code, output]).toEqual([
      2,
      expect.stringContaining('To install it: micromamba create -y -p ~/mysqld -c conda-forge mysql-server=8.4'),
    ]);
    expect(output).not.toMatch(/^\s+at /m);
  },
);
