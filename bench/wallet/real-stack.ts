/**
 * `real-stack.js APP DATA_DIRECTORY RUNS` runs the test of the wallet on real processes, without faults. The servers start once. Each run gets
 * new tables, an empty Redis and new instances of the app.
 */
import { spawn } from 'node:child_process';
import { Redis } from 'ioredis';
import pg from 'pg';
import { startPostgres, startRedis, startServer } from './real-servers.js';
import { audit, client, schemaOf, USUAL, usersOf } from './workload.js';

const [app = '', directory = '', runs = ''] = process.argv.slice(2);
const [postgres, redis] = await Promise.all([startPostgres(directory), startRedis()]);
const env = { DATABASE_URL: `postgres://postgres@127.0.0.1:${postgres.port}/postgres`, REDIS_URL: `redis://127.0.0.1:${redis.port}` };
const [database, cache] = [new pg.Client(env.DATABASE_URL), new Redis(env.REDIS_URL)];
await database.connect();

for (let run = 0; run < Number(runs); run++) {
  await database.query(`drop table if exists account, deposit; ${schemaOf(USUAL)}`);
  await cache.flushall();
  const start = () => startServer((port) => spawn(process.execPath, [app], { env: { ...env, PORT: String(port) }, stdio: 'inherit' }));
  const apps = await Promise.all(Array.from({ length: USUAL.instances }, start));
  const instances = apps.map(({ port }) => `http://127.0.0.1:${port}`);
  const sums = await Promise.all(usersOf(USUAL).map((user) => client(instances, user, USUAL)));
  const [deposited, balance] = [sums.reduce((sum, one) => sum + one), await audit(instances)];
  if (balance !== deposited) throw new Error(`${deposited} was deposited, and the accounts hold ${balance}`);
  await Promise.all(apps.map((one) => one.stop()));
}

await Promise.all([database.end(), cache.quit()]);
await Promise.all([postgres.stop(), redis.stop()]);
