/** A meter sends readings through an MQTT broker to a collector, over connections that break. Each reading must count once. */
import { simulation } from 'kelpie-dst';

const READINGS = 5;
const BUG = process.env['BUG'] ?? '';
/** The broker keeps its sessions in memory, so no host is killed. */
const faults = ['network/connection-reset', 'network/partition'];

export default simulation('each reading counts once', { faults, timeoutMs: 600_000 }, async (sim) => {
  await sim.host('broker', './broker.js').listening();
  const collector = sim.host('collector', './collector.js', { env: { BUG } });
  // It prints its first sum when it has subscribed.
  while (collector.logs.length === 0) await sim.sleep(100);
  await sim.host('meter', './meter.js', { env: { READINGS: String(READINGS) } }).finished;
  const sum = (): number => Number(collector.logs.at(-1));
  while (sum() < READINGS) await sim.sleep(100);
  await sim.sleep(10_000);
  sim.assert(sum() === READINGS, `the meter has sent ${READINGS} Wh, and the collector has ${sum()}`);
});
