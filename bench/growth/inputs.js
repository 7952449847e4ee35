/** One simulation for each feature. `size` is a usual one, and the work of `run` is proportional to its `count`. */
import { once } from 'node:events';
import { promises as files } from 'node:fs';
import { createServer } from 'node:http';
import { connect, createServer as createTcpServer } from 'node:net';
import { aws, postgres, redis, simulation, workload } from 'kelpie-dst';

const together = (count, work) => Promise.all(Array.from({ length: count }, (_, index) => work(index)));
const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms));
const inHost = (work) => (sim, count) => sim.host('app', (host) => work(count, host)).finished;
const echo = (sim, name = 'server') => sim.host(name, (host) => host.handle((request) => request));

async function inTurn(count, work) {
  for (let index = 0; index < count; index++) await work(index);
}

function simulated(size, run, options = {}) {
  return { size, define: (count) => simulation('growth', { timeoutMs: 36_000_000, ...options }, (sim) => run(sim, count)) };
}

const scattered = (index) => (index * 7_919) % 100_003;

/** Fills a Redis server with one command, and then repeats another as often. */
function onRedis(size, fill, use) {
  return simulated(size, async (sim, count) => {
    const cache = sim.host('redis', redis());
    await cache.listening();
    for (const commandOf of [fill, use]) await inTurn(count, (index) => cache.command(...commandOf(index)));
  });
}

const AWS = {
  buckets: ['files'],
  queues: ['jobs', 'jobs.fifo'],
  topics: ['news'],
  subscriptions: [{ topic: 'news', queue: 'jobs' }],
};

const onAws = (size, work) =>
  simulated(size, async (sim, count) => {
    await sim.host('aws', aws(AWS)).listening();
    await sim.host('client', () => work(count)).finished;
  });

async function send(url, init) {
  const response = await fetch(url, init);
  if (!response.ok) throw new Error(await response.text());
  return response.text();
}

async function sqs(action, queue, input) {
  const headers = { 'x-amz-target': `AmazonSQS.${action}`, 'content-type': 'application/x-amz-json-1.0' };
  const body = JSON.stringify({ QueueUrl: `http://aws/000000000000/${queue}`, ...input });
  return JSON.parse(await send('http://aws/', { method: 'POST', headers, body }));
}

async function consume(queue) {
  const { Messages } = await sqs('ReceiveMessage', queue, { WaitTimeSeconds: 20 });
  await sqs('DeleteMessage', queue, { ReceiptHandle: Messages[0].ReceiptHandle });
}

/** Fills a queue, and then empties it. */
const onQueue = (size, queue, fieldsOf) =>
  onAws(size, async (count) => {
    await inTurn(count, (index) => sqs('SendMessage', queue, { MessageBody: `job ${index}`, ...fieldsOf(index) }));
    await inTurn(count, () => consume(queue));
  });

export const inputs = {
  timers: simulated(
    3_000,
    inHost((count) => together(count, () => sleep(1_000))),
  ),
  'cancelled-timers': simulated(
    5_000,
    inHost(async (count) => {
      const timers = Array.from({ length: count }, (_, index) => setTimeout(() => {}, 60_000 + index));
      await inTurn(count, (index) => sleep(1).then(() => clearTimeout(timers[index])));
    }),
  ),
  immediates: simulated(
    3_000,
    inHost((count) => together(count, () => new Promise((resolve) => setImmediate(resolve)))),
  ),
  sleeps: simulated(3_000, (sim, count) => together(count, () => sim.sleep(100))),
  hosts: simulated(90, (sim, count) =>
    together(count, (index) => sim.host(`app${index}`, (host) => inTurn(30, () => host.sleep(100))).finished),
  ),
  restarts: simulated(200, async (sim, count) => {
    const server = echo(sim);
    await inTurn(count, async () => {
      await sim.sleep(10);
      server.crash();
      server.restart();
    });
  }),
  'held-messages': simulated(1_500, async (sim, count) => {
    echo(sim);
    const client = sim.host('client', (host) => together(count, (index) => host.request('server', index)));
    sim.hold('server', 'client');
    await sim.sleep(1_000);
    sim.release('server', 'client');
    await client.finished;
  }),
  'requests-under-faults': simulated(
    1_500,
    async (sim, count) => {
      echo(sim);
      await sim.host('client', (host) => together(count, (index) => host.request('server', index).catch(() => null))).finished;
    },
    { faults: 'swarm' },
  ),
  fetches: simulated(100, async (sim, count) => {
    await sim.host('api', () => void createServer((_, response) => response.end('ok')).listen({ port: 80, backlog: count })).listening();
    await sim.host('client', () => together(count, async () => (await fetch('http://api/')).text())).finished;
  }),
  'socket-writes': simulated(3_000, async (sim, count) => {
    await sim.host('sink', () => void createTcpServer((socket) => socket.resume()).listen(80)).listening();
    await sim.host('client', async () => {
      const socket = connect(80, 'sink');
      await once(socket, 'connect');
      for (let index = 0; index < count; index++) socket.write('x'.repeat(1_000));
      await once(socket.end(), 'close');
    }).finished;
  }),
  files: simulated(
    100,
    inHost((count) => together(count, (index) => files.writeFile(`file${index}`, 'text').then(() => files.readFile(`file${index}`)))),
  ),
  'synced-files': simulated(
    400,
    inHost((count) => inTurn(count, (index) => files.writeFile(`file${index}`, 'text', { flush: true }))),
  ),
  transactions: simulated(
    500,
    inHost((count, { database }) =>
      together(count, async (index) => {
        const key = new TextEncoder().encode(`key${index}`);
        const transaction = database.transaction();
        await transaction.get(key);
        transaction.set(key, key);
        await transaction.commit();
      }),
    ),
  ),
  'expiring-keys': onRedis(
    3_000,
    (index) => ['SET', `key${index}`, 'value', 'EX', 3_600],
    (index) => ['GET', `key${index}`],
  ),
  'sorted-set': onRedis(
    3_000,
    (index) => ['ZADD', 'jobs', scattered(index), `job${index}`],
    () => ['ZPOPMIN', 'jobs'],
  ),
  'range-of-scores': onRedis(
    1_000,
    (index) => ['ZADD', 'jobs', scattered(index), `job${index}`],
    (index) => ['ZRANGEBYSCORE', 'jobs', scattered(index), '+inf', 'LIMIT', 0, 1],
  ),
  list: onRedis(
    3_000,
    (index) => ['LPUSH', 'jobs', index],
    () => ['LPOP', 'jobs'],
  ),
  stream: onRedis(
    1_000,
    (index) => ['XADD', 'events', `${index + 1}-0`, 'job', index],
    (index) => ['XREAD', 'COUNT', 1, 'STREAMS', 'events', `${index}-0`],
  ),
  set: onRedis(
    2_000,
    (index) => ['SADD', 'jobs', `job${index}`],
    () => ['SPOP', 'jobs'],
  ),
  'sqs-queue': onQueue(200, 'jobs', () => ({})),
  'sqs-fifo-queue': onQueue(200, 'jobs.fifo', (index) => ({ MessageGroupId: `user${index % 7}`, MessageDeduplicationId: `${index}` })),
  'sqs-long-polls': onAws(20, async (count) => {
    const consumers = together(count, () => consume('jobs'));
    await inTurn(count, (index) => sqs('SendMessage', 'jobs', { MessageBody: `job ${index}` }));
    await consumers;
  }),
  'sns-topic': onAws(200, (count) =>
    inTurn(count, (index) => {
      const fields = { Action: 'Publish', TopicArn: 'arn:aws:sns:us-east-1:000000000000:news', Message: `news ${index}` };
      return send('http://aws/', { method: 'POST', body: new URLSearchParams(fields) });
    }),
  ),
  's3-pages': onAws(200, async (count) => {
    await inTurn(count, (index) => send(`http://aws/files/photo${scattered(index)}`, { method: 'PUT', body: 'a photo' }));
    await inTurn(count / 10, (index) => send(`http://aws/files?list-type=2&max-keys=10&start-after=photo${scattered(index)}`));
  }),
  's3-large-object': onAws(2_000_000, async (count) => {
    await send('http://aws/files/video', { method: 'PUT', body: 'x'.repeat(count) });
    await send('http://aws/files/video');
  }),
  'graphql-requests': simulated(200, async (sim, count) => {
    await sim.host('api', () => void createServer((_, response) => response.end('{}')).listen(80)).listening();
    const body = JSON.stringify({ query: `query Cart { ${'item { id name price } '.repeat(100)} }` });
    const init = { method: 'POST', headers: { 'content-type': 'application/json' }, body };
    await sim.host('client', () => inTurn(count, () => send('http://api/graphql', init))).finished;
  }),
  vectors: simulated(200, async (sim, count) => {
    const schema = 'create extension vector; create table items (at vector(3)); create index on items using hnsw (at vector_l2_ops)';
    const db = sim.host('db', postgres({ schema }));
    await db.ready;
    const pointOf = (index) => JSON.stringify([index, scattered(index), scattered(index + 1)]);
    await inTurn(count, (index) => db.query('insert into items values ($1)', [pointOf(index)]));
    await inTurn(count, (index) => db.query('select at from items order by at <-> $1 limit 5', [pointOf(index)]));
  }),
  eventually: simulated(300, (sim, count) =>
    together(count, (index) => sim.eventually(`task ${index} ends`, () => sim.now() > 1_000, { withinMs: 5_000 })),
  ),
  history: simulated(2_000, (sim, count) => {
    const history = sim.history('register');
    return inTurn(count, (index) =>
      index % 2 === 0
        ? history.operation('ann', 'write', index, () => sim.sleep(1))
        : history.operation('ann', 'read', null, async () => index - 1),
    );
  }),
  logs: simulated(
    5_000,
    inHost((count) => inTurn(count, (index) => console.log(`line ${index}`))),
  ),
  workload: {
    size: 400,
    define: (operations) =>
      workload('growth', { guarantee: 'counter', operations, faults: 'none' }, (sim) => {
        let sum = 0;
        echo(sim, 'store');
        return { nodes: ['store'], add: async (amount) => void (sum += amount), read: async () => sum };
      }),
  },
};
