import { describe, expect, test } from 'vitest';
import { transact } from '../../core/ports.js';
import type { DatabaseEvent, DatabaseVerdict } from '../../core/seams.js';
import { lab, labActor, eventsOf } from '../fixtures/lab.js';
import type { LabStage } from '../fixtures/lab.js';
import { fromUtf8 } from '../values/json.js';
import { ActorKeys, registryKeys } from '../storage/keys.js';
import { ACTORS_PER_TRANSACTION_MAX } from '../settings/limits.js';
import { leaseRecord, nodeRecord, placementRecord } from '../storage/records.js';
import { sweepEarlierIncarnations } from './earlier-incarnations.js';

const ok = (result: unknown): unknown => ({ kind: 'ok', result });

/** The state of the registry: the count of each node, and the owner of each actor. */
async function registry({
  platform,
}: LabStage): Promise<{ counts: Record<string, number>; placed: Record<string, string>; held: string[] }> {
  return transact(platform.database, async (transaction) => {
    const all = async ({ begin, end }: { begin: Uint8Array; end: Uint8Array }) => (await transaction.getRange(begin, end)).items;
    const counts: Record<string, number> = {};
    for (const { value } of await all(registryKeys.nodes)) {
      const record = nodeRecord.decode(value, 'a node');
      if (record !== undefined) counts[record.node] = record.count;
    }
    const placed: Record<string, string> = {};
    for (const { key, value } of await all(registryKeys.placements)) {
      const actor = fromUtf8(key.subarray(registryKeys.placements.begin.length));
      placed[actor] = placementRecord.decode(value, actor as never)?.node ?? 'nowhere';
    }
    const held: string[] = [];
    for (const node of Object.keys(counts)) {
      for (const { key } of await all(registryKeys.heldBy(node))) held.push(fromUtf8(key).slice('kelpie/registry/held/'.length));
    }
    return { counts, placed, held };
  });
}

/** Applies each verdict once to the writing commits of one node. */
const atCommitsOf = (node: string, verdicts: DatabaseVerdict[]) => (event: DatabaseEvent) =>
  event.node === node && event.operation === 'commit' && !event.readOnly ? verdicts.shift() : undefined;

const sum = (counts: Record<string, number>): number => Object.values(counts).reduce((a, b) => a + b, 0);

describe('the registry', () => {
  test('is consistent: counts, placements and the index by node agree', async () => {
    const { result } = await lab({
      idleMicros: 3_000_000,
      script: async (stage) => {
        const { call, nodes, sleep, world } = stage;
        const names = world.nodes;
        for (let i = 0; i < 9; i++) await nodes.get(names[i % 3] ?? '')?.invoke(labActor(`a${i}`), 'add', null);
        const full = await registry(stage);
        world.kill('n1', 'test');
        for (let i = 0; i < 9; i++) await call(`a${i}`, 'add', null, { deadlineMicros: 60_000_000 });
        const after = await registry(stage);
        world.restart('n1');
        await sleep(20_000_000);
        return { full, after, empty: await registry(stage) };
      },
    });
    for (const { counts, placed, held } of [result.full, result.after]) {
      expect(sum(counts)).toBe(Object.keys(placed).length);
      expect([...held].sort()).toEqual(
        Object.entries(placed)
          .map(([actor, node]) => `${node}/${actor}`)
          .sort(),
      );
    }
    expect(result.full.counts).toEqual({ n1: 3, n2: 3, n3: 3 });
    expect(result.after.counts.n1).toBe(0);
    expect(result.empty).toEqual({ counts: { n1: 0, n2: 0, n3: 0 }, placed: {}, held: [] });
  });

  test('claims and releases many actors in few transactions, and never more than the capacity', async () => {
    const capacity = 200;
    const { result, eventLog } = await lab({
      nodes: 1,
      config: { capacity },
      idleMicros: 4_000_000,
      script: async (stage) => {
        const { nodes, sleep } = stage;
        const calls = Array.from({ length: capacity + 50 }, async (_, i) => nodes.get('n1')?.invoke(labActor(`a${i}`), 'add', null));
        const answers = await Promise.allSettled(calls);
        const full = await registry(stage);
        await sleep(10_000_000);
        return { answered: answers.filter(({ status }) => status === 'fulfilled').length, full, empty: await registry(stage) };
      },
    });
    expect(result.answered).toBe(capacity);
    expect(result.full.counts).toEqual({ n1: capacity });
    expect(Object.keys(result.full.placed)).toHaveLength(capacity);
    expect(result.empty).toEqual({ counts: { n1: 0 }, placed: {}, held: [] });
    for (const type of ['claim.commit', 'claim.release'] as const) {
      const versions = eventsOf(eventLog, type).map(({ body }) => body.version);
      expect(versions).toHaveLength(capacity);
      expect(new Set(versions).size).toBeLessThanOrEqual(4);
    }
  });

  for (const applied of [true, false]) {
    test(`resolves a claim, a renewal and a release whose answers are lost and that were ${applied ? '' : 'not '}applied`, async () => {
      const unknown = (): DatabaseVerdict => ({ kind: 'fail', code: 1021, applied });
      const { result, eventLog } = await lab({
        nodes: 1,
        idleMicros: 8_000_000,
        script: async (stage) => {
          const { call, judges, sleep, until } = stage;
          judges.database = atCommitsOf('n1', [unknown()]);
          const answer = await call('a', 'get');
          judges.database = atCommitsOf('n1', [unknown()]);
          await sleep(4_000_000);
          const during = await registry(stage);
          await until(() => stage.eventLog.some(({ body }) => body.type === 'deactivate.done'));
          judges.database = atCommitsOf('n1', [unknown()]);
          await sleep(5_000_000);
          return { answer, during, after: await registry(stage) };
        },
      });
      expect(result.answer).toEqual(ok(0));
      expect(result.during.counts).toEqual({ n1: 1 });
      expect(result.after).toEqual({ counts: { n1: 0 }, placed: {}, held: [] });
      // No activation ended early.
      expect(eventsOf(eventLog, 'activate.drop')).toEqual([]);
      expect(eventsOf(eventLog, 'claim.commit').map(({ body }) => [body.token, body.version < 0])).toEqual([[1, applied]]);
    });
  }

  test('releases a claim that was not answered in time, whether or not it was applied', async () => {
    for (const applied of [true, false]) {
      const { result } = await lab({
        nodes: 2,
        // Signs of life come as rarely as renewals, so the first commits are those of the claim.
        config: { storeMicros: 500_000, leaseRenewMicros: 5_000_000 },
        script: async (stage) => {
          const { nodes, judges, sleep } = stage;
          // Both answers of the claim are lost, and the second attempt exceeds its time limit.
          const slow: DatabaseVerdict = { kind: 'delay', micros: 1_000_000 };
          judges.database = atCommitsOf('n1', [{ kind: 'fail', code: 1021, applied }, slow, slow]);
          const failed = await nodes
            .get('n1')
            ?.invoke(labActor('a'), 'add', null)
            .then(
              () => 'ok',
              (error: { code: string }) => error.code,
            );
          await sleep(10_000_000);
          return { failed, after: await registry(stage) };
        },
      });
      // If the first attempt was applied, the claim is found. Otherwise it is released.
      if (result.failed === 'ok') expect(sum(result.after.counts)).toBe(Object.keys(result.after.placed).length);
      else expect(result.after).toEqual({ counts: { n1: 0, n2: 0 }, placed: {}, held: [] });
    }
  });

  test('never decreases a token, over releases, crashes and new owners', async () => {
    const { result, eventLog } = await lab({
      idleMicros: 1_000_000,
      script: async ({ call, sleep, world, owner, platform }) => {
        for (let round = 0; round < 4; round++) {
          await call('a', 'add', null, { deadlineMicros: 60_000_000 });
          if (round % 2 === 0) await sleep(3_000_000);
          else {
            const node = owner('a');
            world.kill(node, 'test');
            await sleep(200_000);
            world.restart(node);
          }
        }
        const { lease } = new ActorKeys(labActor('a').key);
        const stored = await transact(platform.database, (transaction) => transaction.get(lease));
        return leaseRecord.decode(stored, labActor('a').key)?.token;
      },
    });
    const tokens = eventsOf(eventLog, 'claim.commit').map(({ body }) => body.token);
    expect(tokens).toEqual([...tokens].sort((a, b) => a - b));
    expect(new Set(tokens).size).toBe(tokens.length);
    expect(result).toBe(tokens[tokens.length - 1]);
  });

  test('shows a failed node as failed, even after it has left', async () => {
    const { result } = await lab({
      nodes: 2,
      script: async ({ platform, world, nodes, until }) => {
        const key = registryKeys.node('n2');
        await transact(platform.database, async (transaction) => {
          const record = nodeRecord.decode(await transaction.get(key), 'n2');
          if (record === undefined) throw new Error('n2 is not registered');
          transaction.set(key, nodeRecord.encode({ ...record, status: 'failed' }));
        });
        const left = [];
        for (const node of ['n1', 'n2']) {
          world.stop(node);
          await until(() => nodes.get(node)?.phase === 'stopped');
          const stored = await transact(platform.database, (transaction) => transaction.get(registryKeys.node(node)));
          left.push(nodeRecord.decode(stored, node)?.status);
        }
        return left;
      },
    });
    expect(result).toEqual(['left', 'failed']);
  });

  test('accepts known nodes when it is full', async () => {
    const { result } = await lab({
      nodes: 1,
      script: async ({ platform, world, nodes, call, until }) => {
        await call('a', 'add');
        const gone = { life: 1, boot: 'b', status: 'left', capacity: 1, count: 0 } as const;
        await transact(platform.database, async (transaction) => {
          for (let i = 1; i < 1_000; i++) {
            const node = `gone${i}`;
            transaction.set(registryKeys.node(node), nodeRecord.encode({ ...gone, node }));
          }
        });
        world.kill('n1', 'test');
        world.restart('n1');
        await until(() => nodes.get('n1')?.phase === 'serving');
        return call('a', 'add');
      },
    });
    expect(result).toEqual(ok(2));
  });

  test('is cleared of the placements of earlier incarnations, over as many pages as needed', async () => {
    const count = ACTORS_PER_TRANSACTION_MAX + 20;
    const { result, eventLog } = await lab({
      nodes: 1,
      script: async (stage) => {
        const { call, world, sleep } = stage;
        const actors = Array.from({ length: count }, (_, i) => `a${i}`);
        await Promise.all(actors.map((id) => call(id, 'get', null, { deadlineMicros: 60_000_000 })));
        const before = await registry(stage);
        world.kill('n1', 'test');
        world.restart('n1');
        await sleep(10_000_000);
        return { before, after: await registry(stage) };
      },
    });
    expect(result.before.held).toHaveLength(count);
    expect(eventsOf(eventLog, 'node.sweep')).toHaveLength(count);
    expect(result.after).toEqual({ counts: { n1: 0 }, placed: {}, held: [] });
  });

  test('replaces a running process by a new one with the same name', async () => {
    const { result } = await lab({
      nodes: 1,
      script: async (stage) => {
        const { platform, nodes, call } = stage;
        await call('a', 'add');
        // Registers the same name again, as a second process would.
        await transact(platform.database, async (transaction) => {
          const key = registryKeys.node('n1');
          const record = nodeRecord.decode(await transaction.get(key), 'n1');
          if (record === undefined) throw new Error('n1 is not registered');
          transaction.set(key, nodeRecord.encode({ ...record, life: record.life + 1, boot: 'other', count: 0 }));
        });
        return nodes
          .get('n1')
          ?.invoke(labActor('b'), 'add', null)
          .then(
            () => 'ok',
            (error: { code: string; message: string }) => `${error.code}: ${error.message}`,
          );
      },
    });
    expect(result).toMatch(/^node-unavailable: node n1 is incarnation 1, but the registry has incarnation 2/);
  });

  test('keeps the placements of the current incarnation during a slow sweep', async () => {
    const { result, eventLog } = await lab({
      nodes: 1,
      nodeHooks: {
        sweep: async (runtime) => {
          await runtime.platform.clock.sleep(2_000_000);
          await sweepEarlierIncarnations(runtime);
        },
      },
      script: async (stage) => {
        const { call, sleep, world, until, eventLog: sofar } = stage;
        await call('old', 'add');
        world.kill('n1', 'test');
        world.restart('n1');
        await until(() => eventsOf(sofar, 'node.register').length === 2);
        await call('new', 'add');
        const before = eventsOf(sofar, 'node.sweep').length;
        await sleep(3_000_000);
        return { before, ...(await registry(stage)) };
      },
    });
    expect(result).toEqual({ before: 0, counts: { n1: 1 }, placed: { 'lab:new': 'n1' }, held: ['n1/lab:new'] });
    expect(eventsOf(eventLog, 'node.sweep').map(({ body }) => [body.actor, body.earlierLife])).toEqual([['lab:old', 1]]);
  });
});
