// Hosts from a table of services, whose program is written for a bundler.
import assert from 'node:assert/strict';
import { draw, redis, simulate, simulation } from 'kelpie-dst';

const services = [
  { name: 'cache', program: redis({ host: 'cache', port: 6379 }), env: { TZ: 'UTC' }, restart: 'unless-stopped' },
  { name: 'shop', program: './shop', env: { CUSTOMER: 'Ada' }, ports: ['80:3000'] },
];
const scenario = simulation('a table', { timeoutMs: '5000', owner: 'sales' }, async (sim) => {
  const [, shop] = services.map((service) => sim.host(service.name, service.program, service));
  await shop.finished;
  sim.assert(shop.logs[0] === 'Dear Ada, that is 12 EUR.', shop.logs.join());
});
await scenario.prepare();
const { run } = await simulate(draw(1, scenario), { scenario, label: 'nightly' });
assert.equal(run.verdict, 'pass', run.reason);
console.log('it works');
