import { describe, expect, test } from 'vitest';
import { type Transaction, transact } from '../../../src/core/ports.js';
import { SECOND } from '../../../src/core/time.js';
import { reminderKeys } from '../../../src/kelpie/reminders/reminder-records.js';
import { Reminders } from '../../../src/kelpie/reminders/reminders.js';
import { auditDatabase } from './audit.js';
import { lab, labActor, type LabStage, eventsOf } from '../../../src/kelpie/fixtures/lab.js';
import { fromUtf8, utf8 } from '../../../src/kelpie/values/json.js';
import { ActorKeys, registryKeys } from '../../../src/kelpie/storage/keys.js';
import { CHUNK_BYTES } from '../../../src/kelpie/settings/limits.js';
import { chunkKey, seal } from '../../../src/kelpie/storage/sealed.js';

const keys = new ActorKeys(labActor('x').key);

/** Makes an actor write a long value and a short one, changes the database directly, and audits it. */
async function audited({ change, before }: { change?: (transaction: Transaction) => void; before?: (stage: LabStage) => void } = {}) {
  const { eventLog } = await lab({
    nodes: 1,
    script: async (stage) => {
      const { call, platform } = stage;
      await call('x', 'add');
      await call('x', 'put', { key: 'long', value: 'l'.repeat(CHUNK_BYTES) });
      await call('x', 'put', { key: 'short', value: 's' });
      if (change !== undefined) await transact(platform.database, async (transaction) => change(transaction));
      before?.(stage);
      await auditDatabase(platform);
    },
  });
  return {
    nodes: eventsOf(eventLog, 'audit.node').map(({ body }) => body),
    actor: eventsOf(eventLog, 'audit.actor').find(({ body }) => body.actor === 'lab:x')?.body,
    last: eventsOf(eventLog, 'audit.end').map(({ body }) => body),
  };
}

const checksum = (value: string): number => seal(utf8(JSON.stringify(value))).checksum;
const complete = { type: 'audit.end', complete: true };

describe('an audit', () => {
  test('emits every node and every actor as the database holds them, and that it is complete', async () => {
    const { nodes, actor, last } = await audited();
    expect(nodes).toEqual([{ type: 'audit.node', member: 'n1', nodeLife: 1, status: 'active', count: 1 }]);
    expect(actor).toMatchObject({
      placement: { node: 'n1', nodeLife: 1, token: 1 },
      lease: { holder: 'n1', nodeLife: 1, token: 1 },
      heldBy: ['n1'],
      stateVersion: 3,
      state: seal(utf8(JSON.stringify({ n: 1, list: [] }))).checksum,
      values: [
        { key: 'long', value: checksum('l'.repeat(CHUNK_BYTES)) },
        { key: 'short', value: checksum('s') },
      ],
      epoch: 0,
      outcomeEpochs: [0],
      strayChunks: 0,
      damaged: [],
    });
    expect(last).toEqual([{ ...complete, misplaced: [] }]);
  });

  test('reports chunks without a value, values without their chunks, and damaged records', async () => {
    const { actor, last } = await audited({
      change: (transaction) => {
        transaction.clear(chunkKey(keys.kvChunksOf('long'), 1));
        transaction.set(chunkKey(keys.kvChunksOf('short'), 0), utf8('left over'));
        transaction.set(keys.lease, utf8('no record'));
      },
    });
    expect(actor).toMatchObject({ strayChunks: 1, damaged: ['lease', 'key long'], lease: null, stateVersion: 3 });
    expect(last).toEqual([{ ...complete, misplaced: [] }]);
  });

  test('names misplaced keys, and a damaged record of a node', async () => {
    const { nodes, last } = await audited({
      change: (transaction) => {
        transaction.set(utf8('kelpie/registry/actors/nobody'), utf8(''));
        transaction.set(utf8('kelpie/actor/lab:x/other'), utf8(''));
        transaction.set(utf8('kelpie/registry/undeclared/n1'), utf8(''));
        transaction.set(registryKeys.termStamp('n9'), utf8('declared, and not audited'));
        transaction.set(registryKeys.node('n9'), utf8('no record'));
      },
    });
    expect(nodes.map(({ member }) => member)).toEqual(['n1']);
    expect(last).toEqual([
      {
        ...complete,
        misplaced: [
          'kelpie/actor/lab:x/other',
          'kelpie/registry/actors/nobody',
          'kelpie/registry/nodes/n9',
          'kelpie/registry/undeclared/n1',
        ],
      },
    ]);
  });

  test.each([
    ['a lease', keys.lease, 'kelpie/actor/lab:x/head without kelpie/registry/leases/lab:x'],
    ['a head', keys.head, 'kelpie/actor/lab:x/kv/short without kelpie/actor/lab:x/head'],
    ['a node', registryKeys.node('n1'), 'kelpie/registry/presence/n1 without kelpie/registry/nodes/n1'],
  ])('names the keys that are left without %s', async (_, owner, orphan) => {
    const { last } = await audited({ change: (transaction) => transaction.clear(owner) });
    expect(last[0].misplaced).toContain(orphan);
  });

  test('reports a reminder that is not stored whole', async () => {
    const damaged: (readonly string[])[] = [];
    await lab({
      services: () => [new Reminders()],
      hooks: { onReminder() {} },
      operations: { set: (ctx, { name, ...options }) => ctx.reminders.set(name, options).then(() => null) },
      nodes: 1,
      script: async ({ call, platform, eventLog: log }) => {
        for (const name of ['kept', 'replaced', 'lost']) await call('a', 'set', { name, afterMicros: 3_600 * SECOND });
        await call('a', 'set', { name: 'replaced', afterMicros: 1_800 * SECOND });
        const audit = async (): Promise<void> => {
          await auditDatabase(platform);
          damaged.push(eventsOf(log, 'audit.actor').at(-1)?.body.damaged ?? ['not audited']);
        };
        await audit();
        await transact(platform.database, async (transaction) => {
          const { items } = await transaction.getRange(reminderKeys.dueFrom(0), reminderKeys.dueFrom(Number.MAX_SAFE_INTEGER));
          const [lost] = items.filter(({ key }) => fromUtf8(key).endsWith('/lost'));
          if (lost !== undefined) transaction.clear(lost.key);
        });
        await audit();
      },
    });
    expect(damaged).toEqual([[], ['reminder lost, which has no due time']]);
  });

  test('reports that it is incomplete when the database does not answer', async () => {
    const { nodes, actor, last } = await audited({
      before: ({ judges, platform }) => {
        judges.database = ({ node, operation }) =>
          node === platform.node && operation === 'read' ? { kind: 'fail', code: 1009, applied: false } : undefined;
      },
    });
    expect([nodes, actor]).toEqual([[], undefined]);
    expect(last).toEqual([{ type: 'audit.end', complete: false, misplaced: [] }]);
  });
});
