/** Three guests book two seats at a NestJS service, while everything around it fails. */
import { postgres, simulation } from 'kelpie-dst';

const BUG = process.env['BUG'] ?? '';
const GUESTS = ['ann', 'ben', 'eva'];

/** Repeats the request until the service has decided. */
async function send(guest?: string): Promise<Response> {
  const post = { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify({ guest }) };
  for (;;) {
    const request = { ...(guest === undefined ? {} : post), signal: AbortSignal.timeout(3_000) };
    try {
      const response = await fetch('http://app:3000/bookings', request);
      if (response.status < 500) return new Response(await response.text(), { status: response.status });
    } catch {
      // The service is down, or its response was lost.
    }
    await new Promise((resolve) => setTimeout(resolve, 500));
  }
}

export default simulation('no seat is booked twice', { faults: 'swarm', timeoutMs: 600_000 }, async (sim) => {
  sim.host('database', postgres(), { restart: 'always' });
  // The service looks for its database on localhost.
  const app = sim.host('app', './main.ts', { ports: { 5432: 'database' }, env: { BUG }, restart: 'always' });
  await app.listening();
  const statuses = await Promise.all(GUESTS.map((guest) => sim.host(guest, async () => (await send(guest)).status).finished));
  const bookings = await sim.host('usher', async () => (await (await send()).json()) as readonly unknown[]).finished;
  const confirmed = statuses.filter((status) => status === 201).length;
  sim.assert(confirmed === 2 && bookings.length === 2, `there are 2 seats, ${confirmed} confirmations and ${bookings.length} bookings`);
});
