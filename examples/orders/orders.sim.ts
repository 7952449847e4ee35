/** Customers order from a real service with a real database, while everything around it fails. Each order must count once. */
import { postgres, simulation } from 'kelpie-dst';

const ORDERS = 4;
const CUSTOMERS = ['ann', 'ben'];
const AMOUNT_MAX = 100;
const PATIENCE_MS = 500;

/** Asks again until there is an answer. */
async function ask(url: string, order?: object): Promise<unknown> {
  const request =
    order === undefined ? {} : { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(order) };
  for (;;) {
    try {
      const response = await fetch(url, { ...request, signal: AbortSignal.timeout(PATIENCE_MS) });
      if (response.ok) return await response.json();
    } catch {
      // The server is down, or its answer was lost.
    }
    await new Promise((resolve) => setTimeout(resolve, 100));
  }
}

/** With `BUG=1` the service forgets that clients ask again when they get no answer. */
const BUG = process.env['BUG'] === '1';
const SCHEMA = `create table orders (name text ${BUG ? '' : 'primary key'}, amount int)`;

export default simulation('each order counts once', { faults: 'swarm', timeoutMs: 600_000 }, async (sim) => {
  sim.host('database', postgres({ schema: SCHEMA }), { restart: 'always' });
  sim.host('server', './server.ts', { env: { BUG: BUG ? '1' : '' }, restart: 'always' });
  const amounts = CUSTOMERS.map(() => Array.from({ length: ORDERS }, () => sim.random.int(AMOUNT_MAX)));
  const customers = CUSTOMERS.map((name, nth) =>
    sim.host(name, async () => {
      for (const [number, amount] of (amounts[nth] ?? []).entries()) await ask('http://server/orders', { id: `${name}-${number}`, amount });
    }),
  );
  await Promise.all(customers.map(({ finished }) => finished));
  const seen = JSON.stringify(await sim.host('accountant', () => ask('http://server/total')).finished);
  const total = amounts.flat().reduce((sum, amount) => sum + amount, 0);
  const expected = JSON.stringify({ count: CUSTOMERS.length * ORDERS, total });
  sim.assert(seen === expected, `the orders are ${expected}, and the service counts ${seen}`);
});
