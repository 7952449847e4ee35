import { simulation } from 'kelpie-dst';
import { ask, monitor, server } from './primary-backup.js';

const ORDERS = 10;

export default simulation('a failover keeps every order', async (sim) => {
  const acknowledged: number[] = [];
  const primary = sim.host('primary', server);
  sim.host('backup', server);
  sim.host('monitor', monitor);
  const client = sim.host('client', async (host) => {
    for (let order = 1; order <= ORDERS; order++) {
      await ask(host, { type: 'add', order });
      acknowledged.push(order);
      await host.sleep(host.random.int(100));
    }
  });

  // The primary loses the backup, and then everybody, or its life.
  await sim.sleep(sim.random.int(1_000));
  sim.partition('primary', 'backup');
  await sim.sleep(sim.random.int(200));
  if (sim.random.chance(1, 2)) primary.crash();
  else sim.partition('primary', ['monitor', 'client']);
  await client.finished;
  sim.heal();

  const kept = await sim.host('reader', (host) => ask(host, { type: 'read' })).finished;
  const lost = acknowledged.filter((order) => !kept.includes(order));
  sim.assert(lost.length === 0, `order ${lost.join(', ')} was acknowledged, and after the failover it is gone`);
});
