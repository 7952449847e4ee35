// Publishes the energy that was used in each second. MQTT delivers each reading at least once.
import { setTimeout as sleep } from 'node:timers/promises';
import mqtt from 'mqtt';

const client = mqtt.connect('mqtt://broker', { clientId: 'meter', clean: false, keepalive: 2, connectTimeout: 2_000 });
client.on('error', () => undefined);
for (let number = 0; number < Number(process.env.READINGS); number++) {
  await client.publishAsync('energy', JSON.stringify({ number, wattHours: 1 }), { qos: 1 });
  await sleep(1_000);
}
await client.endAsync(true);
