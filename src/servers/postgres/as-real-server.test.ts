/**
 * Random schedules of two to four sessions must give the same rows, errors and waits as on a real server. `.ci/run` starts one and sets
 * KELPIE_DST_REAL_POSTGRES to its URL. The test creates and drops the table `scheduled` there.
 */
// @module-tag slow
import pg from 'pg';
import { expect, test } from 'vitest';
import { runHere } from '../../../runner/testing/run-here.js';
import type { Random } from '../../core/ports.js';
import { scaled } from '../../fixtures/effort.js';
import { simulation } from '../../node/simulation.js';
import { randomOf } from '../../sim/random.js';
import { plainCase } from '../../simulation-api/discovery.js';
import { answer, database, sleep } from './fixtures/clients.js';

const REAL = process.env['KELPIE_DST_REAL_POSTGRES'];
const SCHEDULES = Number(process.env['KELPIE_DST_SCHEDULES'] ?? scaled(150));
const STEPS = 24;
const SESSIONS_MAX = 4;
const POLL_MS = 2;
const LEVELS = ['read committed', 'repeatable read', 'serializable'];

function statementOf(random: Random): string {
  const [k, v] = [random.between(1, 3), random.int(10)];
  const update = `update scheduled set v = v + ${v} where k = ${k} returning v`;
  return random.pick([
    update,
    update,
    update,
    'commit',
    'commit',
    `select v from scheduled where k = ${k}`,
    `select k, v from scheduled where v >= ${v} order by k`,
    `select k, v from scheduled where k >= ${k} order by k for ${random.pick(['update', 'share', 'update skip locked', 'update nowait'])}`,
    `insert into scheduled values (${k}, ${v}) ${random.pick(['', 'on conflict do nothing', 'on conflict (k) do update set v = scheduled.v + 1'])} returning v`,
    `delete from scheduled where k = ${k} returning v`,
    random.pick([`select pg_advisory_xact_lock(${k % 2}) is null`, 'lock scheduled in share mode', 'rollback']),
  ]);
}

interface Running {
  readonly session: pg.Client;
  readonly sql: string;
  result?: string;
}

const pidOf = (session: pg.Client): number => (session as unknown as { readonly processID: number }).processID;

/**
 * What each step did. A real server wakes several backends in any order, so only one may keep waiting: a second one is cancelled, unless it has
 * closed a cycle. Then it is the one that detects the deadlock.
 */
async function play(seed: number, observer: pg.Client, all: readonly pg.Client[]): Promise<string[]> {
  const random = randomOf(seed);
  const sessions = all.slice(0, random.between(2, SESSIONS_MAX));
  const blockersOf = async ({ session }: Running): Promise<number[]> =>
    (await observer.query<{ pids: number[] }>('select pg_blocking_pids($1) as pids', [pidOf(session)])).rows[0]?.pids ?? [];
  const ends = async (running: Running, evenIfBlocked = false): Promise<boolean> => {
    while (running.result === undefined) {
      await sleep(POLL_MS);
      if (running.result === undefined && !evenIfBlocked && (await blockersOf(running)).length > 0) return false;
    }
    return true;
  };
  const start = (session: pg.Client, sql: string): Running => {
    const running: Running = { session, sql };
    void answer(session, sql).then(async (result) => {
      // The client hears of an error before the server has released the locks.
      await answer(session, ';');
      running.result = result;
    });
    return running;
  };

  await observer.query('truncate scheduled; insert into scheduled values (1, 1), (2, 2)');
  const log: string[] = [];
  const open = new Set<pg.Client>();
  let waiting: Running | undefined;
  for (let step = 0; step < STEPS; step++) {
    const session = random.pick(sessions.filter((one) => one !== waiting?.session));
    if (!open.has(session)) await session.query(`begin isolation level ${random.pick(LEVELS)}`);
    open.add(session);
    await answer(session, `set local deadlock_timeout = '${waiting === undefined ? '1h' : '20ms'}'`);
    const running = start(session, statementOf(random));
    if (!(await ends(running)) && waiting !== undefined) {
      // The check for a deadlock may also reorder the queue of a lock, so it has to be over.
      await sleep(200);
      if (!(await ends(running))) await observer.query('select pg_cancel_backend($1)', [pidOf(session)]);
      await ends(running, true);
    }
    log.push(`${sessions.indexOf(session)}: ${running.sql} -> ${running.result ?? 'waits'}`);
    const earlier = waiting;
    if (running.result === undefined) waiting = running;
    else if (earlier !== undefined && (await ends(earlier))) {
      log.push(`woken -> ${earlier.result}`);
      waiting = undefined;
    }
    if (/^(?:COMMIT|ROLLBACK|\d{2}[0-9P]{3})$/.test(running.result ?? '')) {
      await answer(session, 'rollback');
      open.delete(session);
    }
  }
  await Promise.all(sessions.filter((one) => one !== waiting?.session).map((session) => session.query('rollback')));
  if (waiting !== undefined && (await ends(waiting, true))) await waiting.session.query('rollback');
  return [...log, await answer(observer, 'select * from scheduled order by k')];
}

async function playAll(connectionString: string): Promise<string[][]> {
  // Predicate locks follow the plan.
  const clients = Array.from(
    { length: SESSIONS_MAX + 1 },
    () => new pg.Client({ connectionString, options: '-c enable_seqscan=off -c enable_bitmapscan=off' }),
  );
  const [observer, ...sessions] = clients as [pg.Client, ...pg.Client[]];
  for (const client of clients) await client.connect();
  await observer.query('drop table if exists scheduled; create table scheduled (k int primary key, v int) with (autovacuum_enabled = off)');
  const logs: string[][] = [];
  for (let seed = 0; seed < SCHEDULES; seed++) logs.push(await play(seed, observer, sessions));
  await observer.query('drop table scheduled');
  for (const client of clients) await client.end();
  return logs;
}

test('random schedules give the answers of a real server', { timeout: 1_800_000 }, async ({ skip }) => {
  if (REAL === undefined) return skip('no real PostgreSQL: set KELPIE_DST_REAL_POSTGRES to the URL of one, as .ci/run does');
  const expected = await playAll(REAL);
  for (const seen of ['waits', 'woken', '40001', '40P01', '23505', '55P03']) expect(expected.join()).toContain(seen);
  let simulated: string[][] = [];
  const scenario = simulation('schedules', { latencyMs: 1, timeoutMs: 36_000_000 }, async (sim) => {
    await database(sim);
    simulated = await sim.host('app', () => playAll('postgres://postgres@db/postgres')).finished;
  });
  const { run } = await runHere(plainCase(scenario), { scenario, faults: [] });
  expect([run.verdict, run.reason]).toEqual(['pass', undefined]);
  for (const [seed, log] of expected.entries()) expect({ seed, log: simulated[seed] }).toEqual({ seed, log });
});
