import { type HostContext, simulation } from 'kelpie-dst';
import { singleActivation } from 'kelpie-dst/invariants';
import { acquire, lockService } from './lock-service.js';

async function client(host: HostContext): Promise<void> {
  const token = await acquire(host);
  singleActivation.emit(host, { type: 'claim.commit', actor: 'the lock', claim: `${host.name} ${token}`, token, version: token });
}

const options = { faults: ['crash/kill'], invariants: singleActivation } as const;

export default simulation('no two holders share a token', options, async (sim) => {
  sim.host('locks', lockService, { restart: 'on-failure' });
  await Promise.all(Array.from({ length: 10 }, (_, n) => sim.host(`client${n}`, client).finished));
});
