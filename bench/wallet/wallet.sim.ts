import { postgres, redis, type Scenario, simulation } from 'kelpie-dst';
import { audit, client, type Sizes, schemaOf, USUAL, usersOf } from './workload.js';

const env = {
  BUG: process.env['BUG'] ?? '',
  DATABASE_URL: 'postgres://postgres@database/postgres',
  REDIS_URL: 'redis://cache',
  PORT: '3000',
};

/** @param app the path of `app.js` */
const walletOf = (sizes: Sizes, app: string): Scenario =>
  simulation('every deposit counts once', { faults: 'swarm', timeoutMs: 3_600_000 }, async (sim) => {
    sim.host('database', postgres({ schema: schemaOf(sizes) }), { restart: 'always' });
    sim.host('cache', redis(), { restart: 'always' });
    const apps = Array.from({ length: sizes.instances }, (_, nth) => sim.host(`app${nth + 1}`, app, { env, restart: 'always' }));
    await Promise.all(apps.map((one) => one.listening()));
    const instances = apps.map(({ name }) => `http://${name}:3000`);
    const sums = await Promise.all(usersOf(sizes).map((user) => sim.host(user, () => client(instances, user, sizes)).finished));
    const deposited = sums.reduce((sum, one) => sum + one);
    const balance = await sim.host('auditor', () => audit(instances)).finished;
    sim.assert(balance === deposited, `${deposited} was deposited, and the accounts hold ${balance}`);
  });

export default walletOf(USUAL, './app.js');
