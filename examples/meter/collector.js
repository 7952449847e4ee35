// Adds up the readings, and prints the sum. With BUG=1 it forgets that a reading can arrive twice.
import mqtt from 'mqtt';

const client = mqtt.connect('mqtt://broker', { clientId: 'collector', clean: false, keepalive: 2, connectTimeout: 2_000 });
const seen = new Set();
let sum = 0;
client.on('error', () => undefined);
client.on('connect', () => client.subscribe('energy', { qos: 1, resubscribe: true }, (error) => error ?? console.log(sum)));
client.on('message', (_topic, payload) => {
  const { number, wattHours } = JSON.parse(payload);
  if (seen.has(number) && process.env.BUG !== '1') return;
  seen.add(number);
  sum += wattHours;
  console.log(sum);
});
