import { type HostContext, simulation } from 'kelpie-dst';
import { wal } from 'kelpie-dst/invariants';
import { openLog } from './write-ahead-log.js';

async function writer(host: HostContext): Promise<void> {
  const log = await openLog(host);
  wal.emit(host, { type: 'wal.recover', entries: log.recovered, pending: log.recovered, nextId: log.recovered + 1 });
  for (let n = log.recovered; ; n++) wal.emit(host, { type: 'wal.append', id: await log.append(`${n}`), key: `${n}` });
}

const options = { faults: ['crash/kill', 'disk/lost-unsynced'], invariants: wal } as const;

export default simulation('the log keeps its entries', options, async (sim) => {
  sim.host('log', writer, { restart: 'on-failure' });
  await sim.sleep(500);
});
