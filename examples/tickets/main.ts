/** A node and a client in one program. In production each node is a process of its own, and `connect` gets the addresses of some of them. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect, startNode } from 'kelpie-dst/kelpie';
import { actors, Visitor } from './tickets.js';

const folder = await mkdtemp(join(tmpdir(), 'tickets-'));
const node = await startNode({
  node: 'n1',
  listen: { host: '127.0.0.1', port: 0 },
  dataDirectory: join(folder, 'n1'),
  database: { kind: 'embedded', directory: join(folder, 'store') },
  actors,
  log: { level: 'warn' },
});
const client = await connect({ nodes: { n1: node.address } });

const seat = { show: 'hamlet', seat: 'a1' };
console.log(`ann buys a1: ${await client.actor(Visitor, 'ann').buy(seat)}`);
console.log(`ben buys a1: ${await client.actor(Visitor, 'ben').buy(seat)}`);

await client.close();
await node.stop();
await rm(folder, { recursive: true });
