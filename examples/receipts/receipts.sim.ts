/** Receipts go to S3, and a worker books them from SQS. Each must count once, however often its message comes. */
import { setTimeout as sleep } from 'node:timers/promises';
import { aws, postgres, simulation } from 'kelpie-dst';

const RECEIPTS = ['taxi', 'hotel', 'lunch'];

async function upload(name: string): Promise<void> {
  for (;;) {
    const request = { method: 'PUT', body: '{"cents":900}', signal: AbortSignal.timeout(10_000) };
    const response = await fetch(`http://server:3000/${name}.json`, request).catch(() => undefined);
    await sleep(500);
    if (response?.ok === true) return;
  }
}

export default simulation('each receipt is booked once', { faults: 'swarm', timeoutMs: 600_000 }, async (sim) => {
  const cloud = sim.host('aws', aws({ buckets: [{ name: 'receipts', notifies: 'uploads' }], queues: ['uploads'] }));
  const db = sim.host('db', postgres({ schema: { files: './schema.sql' } }), { restart: 'always' });
  const env = { QUEUE_URL: cloud.queueUrl('uploads'), BUG: process.env['BUG'] ?? '' };
  await db.ready;
  sim.host('worker', './worker.js', { env, restart: 'always' });
  await sim.host('server', './server.js', { restart: 'always' }).listening();

  for (const name of RECEIPTS) await upload(name);
  const booked = (): number => db.query('select * from expenses').length;
  await sim.eventually('the queue is empty', () => cloud.messages('uploads').length === 0 && booked() > 0, { withinMs: 300_000 });
  const stored = cloud.objects('receipts').length;
  sim.assert(booked() === stored, `${stored} receipts are stored, and ${booked()} are booked`);
});
