/** Two students want one seat, while the service, its MySQL and the network fail. */
import { mysql, simulation } from 'kelpie-dst';

const env = { DATABASE_URL: 'mysql://app:password@db/school', BUG: process.env['BUG'] ?? '' };

/** Repeats the request until the service has decided. */
async function enrol(name: string): Promise<number> {
  for (;;) {
    const request = { method: 'POST', signal: AbortSignal.timeout(3_000) };
    const response = await fetch(`http://app:3000/enrolments/${name}`, request).catch(() => undefined);
    if (response !== undefined && response.status < 500) return response.status;
    await new Promise((resolve) => setTimeout(resolve, 500));
  }
}

export default simulation('one seat goes to one student', { faults: 'swarm', timeoutMs: 600_000 }, async (sim) => {
  const db = sim.host('db', mysql({ schema: { files: './schema.sql' } }), { restart: 'always' });
  await db.ready;
  sim.always('the course is not overbooked', () => db.query('select id from enrolments').length <= 1);

  await sim.host('app', './server.js', { env, restart: 'always' }).listening();
  const statuses = await Promise.all(['ann', 'ben'].map((name) => sim.host(name, () => enrol(name)).finished));
  sim.assert(statuses.includes(200), 'nobody has got the seat');
});
