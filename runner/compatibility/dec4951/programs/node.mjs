// A real node and its client, which pass on objects that have fields of their own.
import assert from 'node:assert/strict';
import { connect, defineActor, startNode } from 'kelpie-dst/kelpie';

const Agenda = defineActor({
  name: 'agenda',
  versions: ['2025', '2026'],
  state: () => ({}),
  operations: {
    async plan(ctx, meeting) {
      await ctx.kv.set(meeting.topic, true);
      await ctx.reminders.set(meeting.topic, meeting);
    },
    find: async (ctx, search) => (await ctx.kv.list(search.prefix, search)).length,
  },
  onReminder() {},
});
const node = await startNode({
  node: 'n1',
  listen: { host: '127.0.0.1', port: 0 },
  dataDirectory: 'data/n1',
  database: { kind: 'embedded', directory: 'data/store' },
  actors: [Agenda],
  log: { level: 'silent' },
});
const client = await connect({ nodes: { n1: node.address }, team: 'office' });
const agenda = client.actor(Agenda, 'a');
for (const topic of ['budget', 'hiring']) await agenda.plan({ topic, afterMicros: 600_000_000 }, { requestId: topic, traceId: topic });
assert.deepEqual(await Promise.all([{ prefix: 'b' }, { prefix: '' }].map(agenda.find)), [1, 2]);

const tools = [{ type: 'function', name: 'calendar' }, { name: 'http_get' }];
assert.equal((await client.agents.create('clerk', { name: 'Clerk', model: 'large', tools })).kind, 'ok');
assert.equal((await client.agents.get('clerk')).result.tools[0].name, 'calendar');
await client.close();
await node.stop();
console.log('it works');
