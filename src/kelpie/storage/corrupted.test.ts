/** Damaged records of an actor: the caller gets `corrupted` with the name of the record, which is left as it is. */
import { describe, expect, test } from 'vitest';
import { type Database, transact } from '../../core/ports.js';
import { eventsOf, lab, labActor, type LabStage } from '../fixtures/lab.js';
import { fromUtf8, utf8 } from '../values/json.js';
import { ActorKeys, join, registryKeys } from './keys.js';
import { SECOND } from '../../core/time.js';

const { key } = labActor('a');
const keys = new ActorKeys(key);

/** The damaged key, the operation that must report it, and its name in the message. */
const STORED: Readonly<Record<string, readonly [at: Uint8Array, operation: string, named: RegExp]>> = {
  'the state': [keys.state, 'add', /state of lab:a/],
  'a chunk of a long state': [join(keys.stateChunks, Uint8Array.of(0, 1)), 'add', /state of lab:a/],
  'the head': [keys.head, 'add', /head of lab:a/],
  'a value': [keys.kvKey('short'), 'read-short', /key short of lab:a/],
  'a chunk of a long value': [join(keys.kvChunksOf('long'), Uint8Array.of(0, 0)), 'read-long', /key long of lab:a/],
  'a value whose reader looks away': [keys.kvKey('short'), 'look-away', /key short of lab:a/],
  'a value in a list': [keys.kvKey('short'), 'entries', /key short of lab:a/],
  'the placement': [registryKeys.placement(key), 'add', /placement of lab:a/],
  'the lease': [keys.lease, 'add', /lease of lab:a/],
};

describe('a stored record that is not valid JSON', () => {
  test.each(Object.entries(STORED))('%s: reported with its name, and left as it is', async (_, [at, operation, named]) => {
    const { result } = await lab({
      nodes: 1,
      idleMicros: SECOND,
      operations: {
        fill: async (ctx) => {
          ctx.state.list = ['x'.repeat(250_000)];
          await ctx.kv.set('short', 1);
          await ctx.kv.set('long', 'x'.repeat(250_000));
          return null;
        },
        'read-short': async (ctx) => (await ctx.kv.get('short')) ?? null,
        'look-away': async (ctx) => {
          await ctx.kv.get('short').catch(() => {});
          await ctx.kv.set('other', 1);
          return null;
        },
        'read-long': async (ctx) => (await ctx.kv.get('long')) ?? null,
        entries: async (ctx) => (await ctx.kv.range('', 'z')).length,
      },
      script: async ({ call, sleep, platform }) => {
        const { database } = platform;
        const filled = await call('a', 'fill');
        await sleep(3 * SECOND);
        const damaged = utf8('damaged');
        await transact(database, async (transaction) => transaction.set(at, damaged));
        const answer = await call('a', operation, null, { deadlineMicros: 10 * SECOND });
        // Deactivation does not overwrite it either.
        await sleep(3 * SECOND);
        const other = await call('b', 'add');
        return { filled: filled.kind, answer, left: await transact(database, (transaction) => transaction.get(at)), damaged, other };
      },
    });
    expect(result.filled).toBe('ok');
    expect(result.answer).toMatchObject({ kind: 'error', error: { code: 'corrupted', message: expect.stringMatching(named) } });
    expect(result.left).toEqual(result.damaged);
    expect(result.other, 'an actor beside it').toEqual({ kind: 'ok', result: 1 });
  });
});

describe('a damaged record among those of other actors', () => {
  const names = Array.from({ length: 30 }, (_, i) => `a${i}`);
  const damage = (database: Database, at: Uint8Array): Promise<void> =>
    transact(database, async (transaction) => transaction.set(at, utf8('damaged')));
  const { placement, lease } = new ActorKeys(labActor('a7').key);

  test('of a lease ends only this lease, after an event that names the actor', async () => {
    const { eventLog } = await lab({
      nodes: 1,
      script: async ({ call, sleep, platform }) => {
        await Promise.all(names.map((id) => call(id, 'add')));
        await damage(platform.database, lease);
        await sleep(12 * SECOND);
      },
    });
    expect(new Set(eventsOf(eventLog, 'lease.damaged').map(({ body }) => body.actor))).toEqual(new Set(['lab:a7']));
    expect(eventsOf(eventLog, 'activate.drop').map(({ body }) => [body.actor, body.reason])).toEqual([['lab:a7', 'lease-expired']]);
  });

  test('fails only the claim of its actor', async () => {
    const { result } = await lab({
      nodes: 1,
      script: async ({ nodes, platform }) => {
        await damage(platform.database, placement);
        const answers = await Promise.allSettled(names.map(async (id) => nodes.get('n1')?.invoke(labActor(id), 'add', null)));
        return names.filter((_, i) => answers[i]?.status === 'rejected');
      },
    });
    expect(result).toEqual(['a7']);
  });

  test('keeps no other actor from being released, or from being swept after a restart', async () => {
    const left = async (end: (stage: LabStage) => void): Promise<readonly string[]> => {
      const { result } = await lab({
        nodes: 1,
        script: async (stage) => {
          const { call, sleep, platform, until, eventLog } = stage;
          await Promise.all(names.map((id) => call(id, 'add')));
          await damage(platform.database, placement);
          end(stage);
          await until(() => eventLog.filter(({ body }) => body.type === 'claim.release' || body.type === 'node.sweep').length === 29);
          await sleep(SECOND);
          const { begin, end: after } = registryKeys.heldBy('n1');
          return transact(platform.database, async (transaction) => (await transaction.getRange(begin, after)).items);
        },
      });
      return result.map(({ key: stored }) => fromUtf8(stored));
    };
    const damaged = ['kelpie/registry/held/n1/lab:a7'];
    expect(await left(({ world }) => world.stop('n1'))).toEqual(damaged);
    const restart = ({ world }: LabStage): void => {
      world.kill('n1', 'test');
      world.restart('n1');
    };
    expect(await left(restart)).toEqual(damaged);
  });
});
