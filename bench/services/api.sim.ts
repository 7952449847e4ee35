/** An HTTP service and a worker under all faults. Much of a seed's time goes to starts: of processes, of backends, and of PostgreSQL after a crash. */
import { postgres, simulation } from 'kelpie-dst';

const JOBS = 3;
const SERVICE = { restart: 'always', env: { DATABASE_URL: 'postgres://app@db/app' } } as const;

async function isAccepted(job: number): Promise<boolean> {
  try {
    const response = await fetch(`http://api:3000/jobs/${job}`, { method: 'PUT', signal: AbortSignal.timeout(10_000) });
    return response.ok;
  } catch {
    return false;
  }
}

export default simulation('an HTTP service with a worker', { faults: 'swarm', timeoutMs: 180_000 }, async (sim) => {
  const db = sim.host('db', postgres({ schema: { files: './schema.sql' } }), { restart: 'always' });
  sim.host('worker', './worker.ts', SERVICE);
  await sim.host('api', './api.ts', SERVICE).listening();
  await sim.host('client', async (host) => {
    for (let job = 1; job <= JOBS; ) {
      if (await isAccepted(job)) job++;
      else await host.sleep(500);
    }
  }).finished;
  const isDone = (): boolean => db.query(`select from jobs where state = 'done'`).length === JOBS;
  await sim.eventually('every job is done', isDone, { withinMs: 60_000, intervalMs: 1_000 });
});
