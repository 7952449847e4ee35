/** A program as the schema. Its thread loads the built package, so these tests use the command. */
// @module-tag slow
import { spawnSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { UserProject } from '../../../runner/fixtures/user-project.js';

const ROOT = join(import.meta.dirname, '..', '..', '..');
const FILES = {
  'package.json': '{ "type": "module" }',
  'migrate.js': `import { readFileSync } from 'node:fs';
import pg from 'pg';
const client = new pg.Client(process.env.DATABASE_URL);
await client.connect();
await client.query(readFileSync(process.argv[2], 'utf8'));
await client.query('insert into t values ($1, gen_random_uuid(), now())', [Math.random()]);
await client.end();`,
  'app.sim.js': `import { postgres, simulation } from 'kelpie-dst';
export default simulation('migrated', async (sim) => {
  const db = sim.host('db', postgres({ schema: { program: './migrate.js', args: ['sql/up.sql'], files: './sql' } }));
  await db.ready;
  sim.assert(false, JSON.stringify(db.query('select *, at < now() as past from t')));
});`,
};

test('a migration program gives the same rows whenever it runs, and its error is reported', { tags: 'full' }, () => {
  const project = mkdtempSync(join(tmpdir(), 'kelpie-dst-migration-'));
  onTestFinished(() => rmSync(project, { recursive: true }));
  for (const directory of ['node_modules', 'sql']) mkdirSync(join(project, directory));
  symlinkSync(ROOT, join(project, 'node_modules', 'kelpie-dst'));
  symlinkSync(join(ROOT, 'node_modules', 'pg'), join(project, 'node_modules', 'pg'));
  for (const [name, text] of Object.entries(FILES)) writeFileSync(join(project, name), text);
  const runWith = (sql: string): string => {
    // The comment makes the inputs new to the cache.
    writeFileSync(join(project, 'sql', 'up.sql'), `${sql} -- ${randomUUID()}`);
    const args = [join(ROOT, 'dist', 'runner', 'cli.js'), 'run', '--scenario', './app.sim.js', '--seed', '0'];
    const { stdout, stderr } = spawnSync(process.execPath, args, { cwd: project, encoding: 'utf8' });
    return stdout + stderr;
  };
  const rows = [1, 2].map(() => /\[{"x":0\.\d+.*"past":true}]/.exec(runWith('create table t (x float, id uuid, at timestamptz)'))?.[0]);
  expect(rows).toEqual([expect.any(String), rows[0]]);
  expect(runWith('create tabel t ()')).toMatch(/the schema program '.\/migrate.js' of postgres\(\) has not exited with 0[^]*"tabel"/);
});

test.each(['steps', 'node_modules/steps'])(
  'migrations that a program finds in %s run again when one is edited or added',
  { tags: 'full' },
  (directory) => {
    const project = new UserProject({
      'migrate.js': `import { readdirSync } from 'node:fs';
      import pg from 'pg';
      const client = new pg.Client(process.env.DATABASE_URL);
      await client.connect();
      for (const name of readdirSync('${directory}')) await client.query((await import(\`./steps/\${name}\`)).default);
      await client.end();`,
      'steps/1.js': "export default 'create table t as select 1 as x';",
      'app.sim.js': FILES['app.sim.js'].replace(/, args:.*'\.\/sql'/, '').replace(/select \*.*from t/, 'select sum(x) from t'),
    });
    onTestFinished(() => project.remove());
    symlinkSync('../steps', join(project.directory, 'node_modules', 'steps'));
    const sum = (): string | undefined =>
      /"sum":"?(\d+)/.exec(project.shell('npx kelpie-dst run --scenario ./app.sim.js --seed 0').output)?.[1];
    expect(sum()).toBe('1');
    project.write({ 'steps/1.js': "export default 'create table t as select 2 as x';" });
    expect(sum()).toBe('2');
    project.write({ 'steps/2.js': "export default 'insert into t values (5)';" });
    expect(sum()).toBe('7');
  },
);

test('a migration program takes addons and modules, relative to the caller of postgres()', { tags: 'full' }, () => {
  const options = ", addons: ['msgpackr-extract'], modules: { settings: './fake.js' }";
  const project = new UserProject({
    'db/migrate.js': `import addon from 'msgpackr-extract';
      import pg from 'pg';
      import { region } from 'settings';
      const client = new pg.Client(process.env.DATABASE_URL);
      await client.connect();
      const text = addon.extractStrings(0, 3, Uint8Array.of(0xa2, 111, 107).buffer);
      await client.query(\`create table t as select '\${region} \${text}' as x, now() as at\`);
      await client.end();`,
    'db/fake.js': "export const region = 'north';",
    'db/app.sim.js': FILES['app.sim.js'].replace(/, args:.*'\.\/sql'/, options),
  });
  onTestFinished(() => project.remove());
  expect(project.shell('npx kelpie-dst run --scenario ./db/app.sim.js --seed 0').output).toContain('"x":"north ok"');
});

test('query() has a caveat if a client gets a copy of the database that the migration has named', () => {
  const project = new UserProject({
    'connect.js': `import pg from 'pg';
      const client = new pg.Client('postgres://postgres@db/' + process.argv[2]);
      await client.connect();
      await client.end();`,
    'app.sim.js': `import { postgres, simulation } from 'kelpie-dst';
      export default simulation('two names', async (sim) => {
        const db = sim.host('db', postgres({ schema: { program: './connect.js', args: ['shop_dev'] } }));
        await db.ready;
        await sim.host('app', './connect.js', { args: ['shop'] }).finished;
        db.query('select 1');
      });`,
  });
  onTestFinished(() => project.remove());
  expect(project.shell('npx kelpie-dst run --scenario ./app.sim.js --seed 0 --json').output).toContain('postgres/several-databases/db');
});
