import { expect, test } from 'vitest';
import { transact } from '../../core/ports.js';
import { SECOND } from '../../core/time.js';
import { eventsOf, lab, labActor, type LabStage } from '../fixtures/lab.js';
import { OUTCOMES_DELETED_AT_ONCE } from '../settings/limits.js';
import { utf8 } from '../values/json.js';
import { ActorKeys, expiryKeys, span } from './keys.js';
import { EMPTY_HEAD, headRecord, leaseRecord } from './records.js';
import { readRange } from './store.js';

const KEPT = 4 * SECOND;
const KEYS = new ActorKeys(labActor('a').key);
const SESSIONS = {
  nodes: 1,
  config: { outcomeKeptMicros: KEPT },
  idleMicros: SECOND,
  operations: {
    open: (ctx) => String(++ctx.state.n).repeat(350_000),
    close(ctx) {
      ctx.state = undefined;
    },
  },
};

async function storedKeys({ platform }: LabStage, part: string): Promise<string[]> {
  const { begin, end } = span(utf8('kelpie/'));
  const items = await transact(platform.database, (transaction) => readRange(transaction, begin, end, 10_000));
  return items.map(({ key }) => Buffer.from(key).toString()).filter((key) => key.includes(part));
}

test('a deleted actor leaves only its head and its lease, although no process lives as long as outcomes are kept', async () => {
  const { result } = await lab({
    ...SESSIONS,
    async script(stage) {
      await stage.call('a', 'open');
      await stage.call('a', 'close');
      for (let node = 1; node <= 4; node++) {
        await stage.nodes.get(`n${node}`)?.stop();
        stage.start(`n${node + 1}`);
        await stage.sleep(KEPT / 2);
      }
      return storedKeys(stage, 'lab:a');
    },
  });
  expect(result).toEqual(['kelpie/actor/lab:a/head', 'kelpie/registry/leases/lab:a']);
});

test.each([
  ['this release', false],
  ['a release that leaves the record of expiry as it was', true],
])('an outcome is kept for the whole time, and then deleted, if it was written by %s', async (_, isEarlier) => {
  const { result } = await lab({
    ...SESSIONS,
    async script(stage) {
      const { call, sleep, platform } = stage;
      await call('a', 'add');
      const record = await transact(platform.database, (transaction) => transaction.get(KEYS.expiry));
      await sleep(KEPT - SECOND / 10);
      await call('a', 'add', null, { requestId: 'second' });
      if (isEarlier) await transact(platform.database, async (transaction) => transaction.set(KEYS.expiry, record));
      await sleep(KEPT);
      const repeated = await call('a', 'add', null, { requestId: 'second' });
      await sleep(2 * KEPT);
      return { repeated, left: await storedKeys(stage, '/done/') };
    },
  });
  expect(result).toMatchObject({ repeated: { result: 2 }, left: [] });
});

test('the outcomes in a store of an earlier release expire, and a damaged actor does not hold up the others', async () => {
  const { result, eventLog } = await lab({
    ...SESSIONS,
    async script(stage) {
      await Promise.all(['a', ...Array.from({ length: 120 }, (_, i) => `b${i}`)].map((id) => stage.call(id, 'add')));
      await stage.sleep(SECOND / 2);
      await transact(stage.platform.database, async (transaction) => {
        transaction.clearRange(expiryKeys.records.begin, expiryKeys.records.end);
        transaction.clear(expiryKeys.cursor);
        transaction.set(KEYS.head, utf8('damaged'));
      });
      await stage.sleep(3 * KEPT);
      return storedKeys(stage, '/done/');
    },
  });
  expect(result).toEqual([expect.stringContaining('lab:a/')]);
  expect(eventsOf(eventLog, 'work.fail')[0]?.body).toMatchObject({ work: 'outcome-expiry', actor: 'lab:a', code: 'corrupted' });
});

test('the old epochs of a busy actor are deleted beside its commits, which neither do that nor conflict', async () => {
  const many = 2 * OUTCOMES_DELETED_AT_ONCE + 1;
  const { result, eventLog } = await lab({
    ...SESSIONS,
    async script(stage) {
      await stage.sleep(SECOND / 2);
      await transact(stage.platform.database, async (transaction) => {
        transaction.set(
          KEYS.head,
          headRecord.encode({ ...EMPTY_HEAD, version: many, token: 1, sequence: many, epoch: 9, epochMicros: KEPT }),
        );
        transaction.set(
          KEYS.lease,
          leaseRecord.encode({ holder: 'n1', life: 1, token: 1, version: 1, micros: 0, acquired: 0, expires: 0 }),
        );
        for (let i = 0; i < many; i++) transaction.set(KEYS.outcome(8, `r${i}`), utf8('old'));
        transaction.set(KEYS.outcome(9, 'kept'), utf8('recent'));
      });
      const counts = () => Promise.all([8, 9, 10].map(async (epoch) => (await storedKeys(stage, `/done/${epoch}/`)).length));
      await stage.call('a', 'add');
      const afterCommit = await counts();
      for (let i = 1; i < 100; i++) await Promise.all([stage.call('a', 'add'), stage.sleep(20_000)]);
      return [afterCommit, await counts()];
    },
  });
  expect(result).toEqual([
    [many, 1, 1],
    [0, 1, 100],
  ]);
  expect(eventsOf(eventLog, 'commit.conflict')).toEqual([]);
});
