/** A service that is killed `RESTARTS` times. The memory of the run should not depend on that number. */
import { simulation } from 'kelpie-dst';

const RESTARTS = Number(process.env['RESTARTS'] ?? 10);

export default simulation('a service that restarts', { faults: 'none', timeoutMs: 3_600_000 }, async (sim) => {
  const api = sim.host('api', './api.ts');
  for (let count = 0; count < RESTARTS; count++) {
    await api.listening();
    // A request fails if it takes the connection to the previous process.
    await fetch('http://api:3000/').catch(() => undefined);
    api.crash();
    api.restart();
  }
});
