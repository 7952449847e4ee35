/** When the lock of a client that is gone becomes free. */
// @module-tag slow
import { expect, test } from 'vitest';
import { fullOnly } from '../../fixtures/effort.js';
import { resultOf } from '../../node/fixtures/result-of.js';
import { connect, database } from './fixtures/clients.js';

const KEEP_ALIVE = 'set tcp_keepalives_idle = 4; set tcp_keepalives_interval = 2; set tcp_keepalives_count = 3';
const SECONDS_MAX = 25;

test.each([
  ...fullOnly(
    ['unreachable', '', 'select 1', SECONDS_MAX],
    ['unreachable', KEEP_ALIVE, 'select 1', 10],
    ['idle', KEEP_ALIVE, 'select 1', SECONDS_MAX],
    ['unreachable', `${KEEP_ALIVE}; set tcp_user_timeout = 15000`, 'select 1', 16],
    ['unreachable', `${KEEP_ALIVE}; reset all`, 'select 1', SECONDS_MAX],
  ),
  ['unreachable', 'set tcp_user_timeout = 3000', 'select pg_sleep(2)', 5],
  ...fullOnly(['unreachable', KEEP_ALIVE, 'select pg_sleep(20)', 20]),
  ['unreachable', `${KEEP_ALIVE}; set client_connection_check_interval = 1000`, 'select pg_sleep(20)', 11],
  ...fullOnly(['killed', '', 'select pg_sleep(20)', 20]),
  ['killed', 'set client_connection_check_interval = 2000', 'select pg_sleep(20)', 3],
  ...fullOnly(
    ['unreachable', 'set idle_session_timeout = 6000', 'select 1', 6],
    ['unreachable', 'set idle_in_transaction_session_timeout = 7000', 'begin', 7],
  ),
])('a client that is %s, with `%s` loses its session after `%s` and %i s', async (fate, settings, last, seconds) => {
  const waited = await resultOf(async (sim) => {
    const db = await database(sim);
    const holder = sim.host('holder', async (host) => {
      const client = await connect();
      await client.query(`${settings}; select pg_advisory_lock(1)`);
      client.query(last).catch(() => undefined);
      host.handle(() => null);
    });
    const isLocked = (): boolean => db.query("select from pg_locks where locktype = 'advisory'").length > 0;
    while (!isLocked()) await sim.sleep(10);
    await sim.sleep(500);
    if (fate === 'unreachable') sim.partition('holder', 'db');
    if (fate === 'killed') holder.crash();

    let count = 0;
    for (; count < SECONDS_MAX && isLocked(); count++) await sim.sleep(fate === 'killed' && count === 0 ? 900 : 1_000);
    return count;
  });
  expect(waited).toBe(seconds);
});
