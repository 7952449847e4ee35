/** Seeded schedules of two and three sessions give the same answers and waits through the simulation as directly against a server. */
// @module-tag slow
import { setTimeout as realSleep } from 'node:timers/promises';
import driver from 'mysql2/promise';
import { beforeAll, describe, expect, test } from 'vitest';
import { fullOnly } from '../../fixtures/effort.js';
import { randomOf } from '../../sim/random.js';
import { cacheDirectory } from '../lockstep/bridge.js';
import { answer, connect, hasServer, inApp, sleep } from './fixtures/clients.js';
import { startMysqld } from './relay/mysqld.js';

const SEEDS = process.env['KELPIE_DST_FULL'] === '1' ? 40 : 6;
const STEPS = 24;
const SCHEMA = 'create table t (k int primary key, v int, key (v)); insert into t values (2, 0), (4, 1), (6, 2); analyze table t';

function statementOf(random) {
  const key = 1 + random.int(7);
  return random.pick([
    ['commit and chain'],
    ['rollback and chain'],
    ['select k, v from t order by k'],
    ['select v from t where k = ? for update', [key]],
    [`select k from t where k > ${key} order by k for share`],
    ['update t set v = v + 1 where k = ?', [2 + 2 * random.int(3)]],
    [`update t set v = v + 1 where k = ${2 + 2 * random.int(3)}`],
    [`insert into t values (${key}, 0)`],
    [`insert into t values (${key}, 0) on duplicate key update v = 9`],
    [`delete from t where k = ${key}`],
  ]);
}

/** Each step is a line with the statements that end in it. A session that waits misses its turns. */
async function play(seed, level, clients, comeToRest) {
  const random = randomOf(seed);
  for (const client of clients) for (const sql of [`set session transaction isolation level ${level}`, 'begin']) await client.query(sql);
  const waiting = new Set();
  const steps = [];
  for (let nth = 0; nth < STEPS; nth++) {
    const session = random.int(clients.length);
    const [sql, values] = statementOf(random);
    if (waiting.has(session)) continue;
    const ended = [];
    steps.push({ session, sql, values, ended });
    waiting.add(session);
    void answer(clients[session], sql, values).then((result) => {
      waiting.delete(session);
      steps.at(-1).ended.push(`${session}: ${result}`);
    });
    await comeToRest(waiting, steps.length - 1);
    ended.sort((a, b) => (a < b ? -1 : 1));
    steps.at(-1).waiting = waiting.size;
  }
  return structuredClone(steps);
}

describe.skipIf(!hasServer)('schedules', () => {
  let socketPath;
  let admin;
  const open = (database) => driver.createConnection({ socketPath, user: 'root', database, multipleStatements: true });
  beforeAll(async () => {
    socketPath = await startMysqld(cacheDirectory());
    admin = await open();
  });

  /** It knows from the simulation how many statements stay, and gives the server time to agree. */
  async function directly(seed, level, count, simulated) {
    await admin.query(`drop database if exists own; create database own; use own; ${SCHEMA}`);
    // As any long transaction does, it delays the purge of deleted rows.
    const old = await open();
    await old.query('start transaction with consistent snapshot');
    const clients = await Promise.all(Array.from({ length: count }, () => open('own')));
    const steps = await play(seed, level, clients, async (waiting, nth) => {
      for (let tries = 0; tries < 5_000; tries++) {
        const waiters = Number(
          await answer(admin, 'select count(distinct requesting_engine_transaction_id) from performance_schema.data_lock_waits'),
        );
        if (waiters === waiting.size && waiters === simulated[nth]?.waiting) return;
        await realSleep(1);
      }
    });
    for (const client of [...clients, old]) await admin.query(`kill ${client.on('error', () => undefined).threadId}`);
    return steps;
  }

  test.each([...fullOnly('read uncommitted', 'read committed'), 'repeatable read', ...fullOnly('serializable')])('at %s', async (level) => {
    const compared = [];
    for (let seed = 0; seed < SEEDS; seed++) {
      const count = 2 + (seed % 2);
      const { result, caveats } = await inApp(async () => {
        const clients = await Promise.all(Array.from({ length: count }, () => connect()));
        return play(seed, level, clients, () => sleep(1_000));
      }, SCHEMA);
      // Two direct runs may then differ too.
      if (caveats.length > 0) continue;
      expect(await directly(seed, level, count, result), `seed ${seed}`).toEqual(result);
      compared.push(result);
    }
    expect(compared.length).toBeGreaterThan(SEEDS / 2);
    expect(compared.flat().some(({ waiting }) => waiting > 0)).toBe(true);
    if (SEEDS > 20) expect(JSON.stringify(compared)).toContain('ER_LOCK_DEADLOCK');
  });
});
