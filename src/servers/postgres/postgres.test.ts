/** The package `pg` as a client of the simulated server. */
import pg from 'pg';
import { describe, expect, test } from 'vitest';
import { faults } from '../../../faults/index.js';
import { draw } from '../../../runner/cases/draw.js';
import { prepareHere, runHere } from '../../../runner/testing/run-here.js';
import { scaled } from '../../fixtures/effort.js';
import { resultOf } from '../../node/fixtures/result-of.js';
import { simulation } from '../../node/simulation.js';
import { postgres } from './server.js';

const SCHEMA = 'create table balance (id int primary key, amount int, at timestamptz default now()); insert into balance values (1, 100)';
const SEEDS = scaled(20);
const STARTED_MS = 100;
const address = { host: 'database', user: 'postgres', database: 'postgres' };

const query = async (sql: string): Promise<unknown> => {
  const client = new pg.Client(address);
  await client.connect();
  const { rows } = await client.query<Record<string, unknown>>(sql);
  await client.end();
  return rows.map((row) => Object.values(row));
};

/** How many of the seeds lose one of two additions. */
async function lostAdditions(lock: readonly string[]): Promise<number> {
  const scenario = simulation('additions', async (sim) => {
    sim.host('database', postgres({ schema: SCHEMA }));
    await sim.sleep(STARTED_MS);
    const adding = ['ann', 'ben'].map((name) => sim.host(name, '../../node/fixtures/packages/pg.js', { args: ['5', ...lock] }));
    await Promise.all(adding.map(({ finished }) => finished));
    const seen = JSON.stringify(await sim.host('reader', () => query('select amount from balance')).finished);
    sim.assert(seen === '[[110]]', `the balance is ${seen}`);
  });
  await prepareHere(scenario);
  let failed = 0;
  for (let seed = 0; seed < SEEDS; seed++) {
    const { run } = await runHere(draw(seed, scenario, { faults }), { scenario, faults });
    expect(['pass', 'violation']).toContain(run.verdict);
    if (run.verdict === 'violation') failed++;
  }
  return failed;
}

describe('two additions to a balance', () => {
  test('lose one in some seeds', async () => {
    expect(await lostAdditions([])).toBeGreaterThan(0);
  });
  test('lose none with a lock', async () => {
    expect(await lostAdditions(['for update'])).toBe(0);
  });
});

test('keeps what was committed, and nothing else, when the server or a client dies', async () => {
  const result = await resultOf(async (sim) => {
    const server = sim.host('database', postgres({ schema: SCHEMA }));
    await sim.sleep(STARTED_MS);
    await sim.host('writer', () => query('update balance set amount = 7')).finished;
    const dying = sim.host('dying', async () => {
      const client = new pg.Client(address);
      await client.connect();
      await client.query('begin; update balance set amount = 8');
      console.log('written');
      await new Promise(() => undefined);
    });
    await sim.eventually('the client has written', () => dying.logs.length === 1, { withinMs: 1_000 });
    dying.crash();
    const afterClient = await sim.host('second', () => query('select amount from balance')).finished;
    server.crash();
    server.restart();
    await sim.sleep(STARTED_MS);
    return [afterClient, await sim.host('third', () => query('select amount from balance')).finished];
  });
  expect(result).toEqual([[[7]], [[7]]]);
});

test('has the time and the randomness of its host', async () => {
  const seen = await resultOf(async (sim) => {
    sim.host('database', postgres());
    await sim.sleep(STARTED_MS);
    const [[now, number, id]] = (await sim.host('client', () => query('select now(), random(), gen_random_uuid()')).finished) as [
      [Date, number, string],
    ];
    return [now.getUTCFullYear(), typeof number, id.length];
  });
  expect(seen).toEqual([2026, 'number', 36]);
});

test('refuses to run outside of a simulation', async () => {
  await expect(postgres()()).rejects.toThrow("postgres() runs on a host of a simulation: sim.host('name', postgres())");
});

test('the run that starts a server has the trace of the runs that reuse it', async () => {
  // More servers than any other test of this file has left behind.
  const scenario = simulation('two servers', async (sim) => {
    for (const name of ['database', 'other']) sim.host(name, postgres());
    await sim.sleep(STARTED_MS);
    await sim.host('reader', () => query('select 1')).finished;
  });
  const run = async () => (await runHere(draw(1, scenario, { faults }), { scenario, faults })).run;
  const [first, second] = [await run(), await run()];
  expect([first.verdict, first.traceHash]).toEqual(['pass', second.traceHash]);
});

test('the test keeps its timers when the server that it has waited for crashes', async () => {
  const scenario = simulation('ready', async (sim) => {
    const database = sim.host('database', postgres({ schema: SCHEMA }));
    await database.ready;
    const timer = new Promise((resolve) => setTimeout(resolve, 10));
    void sim.sleep(1).then(() => database.crash());
    await timer;
  });
  await prepareHere(scenario);
  expect((await runHere(draw(0, scenario, { faults }), { scenario, faults })).run.verdict).toBe('pass');
});
