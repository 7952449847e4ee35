/** A program as the schema. Its thread loads the built package, so these tests use the command. */
import { spawnSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';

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

test('a migration program gives the same rows whenever it runs, and its error is reported', () => {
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
