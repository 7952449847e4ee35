/** Customers pay from one wallet, through a real service with a real MongoDB, while everything around it fails. No cent may be lost. */
import { mongodb, simulation } from 'kelpie-dst';

const CUSTOMERS = ['ann', 'ben'];
const PAYMENTS = 3;
const CENTS = 1_000;
const PATIENCE_MS = 2_000;

/** Sends it again until there is a response. */
async function pay(payment: object): Promise<void> {
  for (;;) {
    const request = { method: 'POST', body: JSON.stringify(payment), signal: AbortSignal.timeout(PATIENCE_MS) };
    const response = await fetch('http://server/payments', request).catch(() => undefined);
    if (response !== undefined && response.status < 500) return;
    await new Promise((resolve) => setTimeout(resolve, PATIENCE_MS));
  }
}

// The server crashes if its database is away while it starts, and relies on its restart.
const options = { failsOnCrash: false, faults: 'swarm', timeoutMs: 600_000 } as const;

export default simulation('no cent is lost', options, async (sim) => {
  const db = sim.host('db', mongodb({ schema: { files: './schema.json' } }), { restart: 'always' });
  await db.ready;
  sim.host('server', './server.js', { env: { DATABASE_URL: 'mongodb://db/app', BUG: process.env['BUG'] ?? '' }, restart: 'always' });
  const customers = CUSTOMERS.map((name) =>
    sim.host(name, async () => {
      for (let nth = 0; nth < PAYMENTS; nth++) await pay({ id: `${name}-${nth}`, wallet: 'family', cents: 100 });
    }),
  );
  await Promise.all(customers.map(({ finished }) => finished));

  const centsIn = (collection: string): number => db.find<{ cents: number }>(collection).reduce((sum, { cents }) => sum + cents, 0);
  const left = centsIn('wallets');
  const paid = centsIn('payments');
  sim.assert(left + paid === CENTS, `${paid} cents were paid, and the wallet still has ${left} of ${CENTS}`);
});
