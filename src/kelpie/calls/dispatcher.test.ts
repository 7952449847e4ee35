import { describe, expect, test } from 'vitest';
import { DatabaseError, databaseErrorCode, type NodeId } from '../../core/ports.js';
import type { CallResult } from './client.js';
import { KelpieError } from '../values/errors.js';
import { eventsOf, lab, labActor, type LabContext, type LabOperation, type LabStage } from '../fixtures/lab.js';
import type { Json } from '../values/json.js';
import * as commits from '../storage/commit.js';
import * as intakes from './intake.js';
import * as limits from '../settings/limits.js';
import { replace } from '../fixtures/replace.js';

const ok = (result: unknown): unknown => ({ kind: 'ok', result });
const codeOf = (result: CallResult): string => (result.kind === 'ok' ? 'ok' : `${result.kind} ${result.error.code}`);
/** Calls actor `a` from this node. */
const invokeAt = (nodes: LabStage['nodes'], node: NodeId, operation: string, payload: Json): Promise<unknown> =>
  nodes.get(node)?.invoke(labActor('a'), operation, payload) ?? Promise.reject(new Error(`${node} is not up`));
const others = ({ owner, world }: LabStage, id: string): string[] => world.nodes.filter((node) => node !== owner(id));

describe('the dispatcher', () => {
  test('forwards calls to the owner of the actor', async () => {
    const { result, eventLog } = await lab({
      script: async (stage) => {
        const { call, nodes } = stage;
        const answers = [await call('a', 'add')];
        for (const node of others(stage, 'a')) {
          for (let i = 0; i < 2; i++) answers.push(ok(await nodes.get(node)?.invoke(labActor('a'), 'add', null)) as CallResult);
        }
        return answers;
      },
    });
    expect(result).toEqual([1, 2, 3, 4, 5].map(ok));
    expect(eventsOf(eventLog, 'forward').map(({ body }) => body.hops)).toEqual([1, 1, 1, 1]);
    // Each node remembers the owner after its first call.
    expect(eventsOf(eventLog, 'claim.lost').filter(({ body }) => body.why === 'existing')).toHaveLength(2);
    expect(eventsOf(eventLog, 'claim.commit')).toHaveLength(1);
  });

  test('serves a call once although every message arrives twice', async () => {
    const { result, eventLog, counts } = await lab({
      script: async ({ call, judges }) => {
        judges.packet = (event) =>
          event.phase === 'send' && event.carrier === 'datagram' ? { kind: 'duplicate', copies: 1, spreadMicros: 5_000 } : undefined;
        const answers = [];
        for (let i = 0; i < 10; i++) answers.push(await call('a', 'add'));
        return answers;
      },
    });
    expect(result).toEqual(Array.from({ length: 10 }, (_, i) => ok(i + 1)));
    expect(counts['network.duplicated']).toBeGreaterThan(20);
    expect(eventsOf(eventLog, 'invoke.start')).toHaveLength(10);
  });

  test('serves a call although the first message to the owner and the first answer are lost', async () => {
    const { result } = await lab({
      script: async (stage) => {
        const { call, judges, nodes, owner } = stage;
        await call('a', 'add');
        const [from = ''] = others(stage, 'a');
        const to = owner('a');
        let lost = 0;
        judges.packet = (event) => {
          const between = (event.from === from && event.to === to) || (event.from === to && event.to === from);
          if (!between || event.phase !== 'send' || lost >= 2) return undefined;
          lost += 1;
          return { kind: 'drop' };
        };
        return [await nodes.get(from)?.invoke(labActor('a'), 'add', null), lost, await call('a', 'get')];
      },
    });
    expect(result).toEqual([2, 2, ok(2)]);
  });

  test('marks a call as unsure when an owner that may have served it does not answer in time', async () => {
    const { result } = await lab({
      nodes: 2,
      script: async (stage) => {
        const { call, judges, nodes, owner, sleep, eventLog } = stage;
        await call('a', 'add');
        const [from = ''] = others(stage, 'a');
        const to = owner('a');
        // Once the call has arrived, no message passes between the two nodes.
        const isThere = (): boolean => eventsOf(eventLog, 'invoke.start').length === 2;
        let healed = false;
        judges.packet = (event) => {
          const between = (event.from === from && event.to === to) || (event.from === to && event.to === from);
          return between && event.phase === 'send' && !healed && isThere() ? { kind: 'drop' } : undefined;
        };
        const error = await nodes
          .get(from)
          ?.invoke(labActor('a'), 'add', null, { timeoutMicros: 8_000_000 })
          .catch((thrown: unknown) => KelpieError.from(thrown));
        healed = true;
        await sleep(1_000_000);
        return [error, await call('a', 'get')];
      },
    });
    // The call took effect, so its failure must be marked as unsure.
    expect(result).toEqual([expect.objectContaining({ unsure: true }), ok(2)]);
  });

  test('asks the registry again when a node has certainly not served the call', async () => {
    const { result, eventLog } = await lab({
      config: { hops: 1 },
      idleMicros: 200_000,
      script: async (stage) => {
        const { call, nodes, owner, sleep } = stage;
        const from = (node: NodeId = '') => invokeAt(nodes, node, 'add', null);
        await call('a', 'add');
        const first = owner('a');
        const [knows, next] = others(stage, 'a');
        await from(knows);
        // The actor is deactivated there and activated on a third node, which neither of the two knows of.
        await sleep(1_000_000);
        await from(next);
        return [await from(knows), first, owner('a'), next];
      },
    });
    const [served, first, last, next] = result as readonly unknown[];
    expect([served, last]).toEqual([4, next]);
    expect(eventsOf(eventLog, 'forward.fail').map(({ body }) => [body.to, body.why])).toEqual([[first, 'not-owner']]);
  });

  test('accepts the late answer of a slow owner', async () => {
    const { result, eventLog } = await lab({
      config: { forwardMicros: 100_000 },
      operations: {
        slow: async (ctx) => {
          for (let i = 0; i < 300; i++) await ctx.kv.get(`x${i}`);
          ctx.state.n += 1;
          return ctx.state.n;
        },
      },
      script: async (stage) => {
        const { call, nodes } = stage;
        await call('a', 'get');
        const [from = ''] = others(stage, 'a');
        return nodes.get(from)?.invoke(labActor('a'), 'slow', null);
      },
    });
    expect(result).toBe(1);
    expect(eventsOf(eventLog, 'forward.fail').length).toBeGreaterThan(0);
  });

  test('does not accept a late answer that is not stored, because another attempt may still take effect', async () => {
    let runs = 0;
    const { result, eventLog } = await lab({
      config: { forwardMicros: 100_000 },
      operations: {
        slow: async (ctx) => {
          for (let i = ++runs === 1 ? 0 : 290; i < 300; i++) await ctx.kv.get(`x${i}`);
          return ctx.state.n;
        },
      },
      script: async (stage) => {
        const { call, nodes } = stage;
        await call('a', 'get');
        const [from = ''] = others(stage, 'a');
        return { from, answer: await nodes.get(from)?.invoke(labActor('a'), 'slow', null) };
      },
    });
    expect(result.answer).toBe(0);
    expect(eventsOf(eventLog, 'forward.fail').length).toBeGreaterThan(0);
    const stored = eventLog.findIndex(({ body }) => body.type === 'commit.done');
    expect(stored).toBeGreaterThan(-1);
    expect(eventLog.findLastIndex(({ body, node }) => body.type === 'request.answer' && node === result.from)).toBeGreaterThan(stored);
  });

  test('accepts the first answer to a request that it has forwarded again', async () => {
    let between = 0;
    const take: LabOperation = (ctx) => {
      const { n } = ctx.state;
      ctx.state.n = 0;
      return n;
    };
    const { result, eventLog } = await lab({
      nodes: 2,
      operations: { take, ask: (ctx) => ctx.call(labActor('a'), 'take', null) },
      script: async (stage) => {
        const { call, judges, nodes, owner, eventLog: recorded } = stage;
        await call('a', 'add');
        const [from = ''] = others(stage, 'a');
        const to = owner('a');
        await nodes.get(from)?.invoke(labActor('b'), 'get', null);
        // The first answer is held back until the given number of forwards have failed.
        const answers = [];
        for (const failing of [1, 3]) {
          const before = eventsOf(recorded, 'forward.fail').length;
          judges.packet = (event) => {
            if (event.phase !== 'send' || event.from !== to || event.to !== from) return undefined;
            if (eventsOf(recorded, 'forward.fail').length - before >= failing) return undefined;
            between += 1;
            return { kind: 'drop' };
          };
          answers.push(failing === 1 ? await nodes.get(from)?.invoke(labActor('a'), 'take', null) : await call('b', 'ask'));
          await call('a', 'add');
        }
        return answers;
      },
    });
    expect(between).toBeGreaterThan(0);
    expect(eventsOf(eventLog, 'forward.fail').length).toBeGreaterThanOrEqual(4);
    expect(result).toEqual([1, ok(1)]);
  });

  test('refuses calls beyond the limits of an actor and of the node, and answers every call', async () => {
    const { result, eventLog, counts } = await lab({
      nodes: 1,
      config: { pendingPerActor: 5, mailbox: 8 },
      operations: { slow: async (ctx) => (await ctx.kv.get('x')) ?? null },
      script: async ({ nodes }) => {
        const node = nodes.get('n1');
        const call = async (id: string): Promise<string> => {
          try {
            await node?.invoke(labActor(id), 'slow', null);
            return 'ok';
          } catch (error) {
            return KelpieError.from(error).code;
          }
        };
        return Promise.all([...Array.from({ length: 7 }, () => call('a')), ...Array.from({ length: 5 }, () => call('b'))]);
      },
    });
    expect(result).toEqual([
      ...Array.from({ length: 5 }, () => 'ok'),
      'overloaded',
      'overloaded',
      'ok',
      'ok',
      'ok',
      'overloaded',
      'overloaded',
    ]);
    expect(Math.max(...eventsOf(eventLog, 'request.accept').map(({ body }) => body.pending))).toBe(5);
    expect(eventsOf(eventLog, 'request.answer')).toHaveLength(8);
    expect(counts.pending).toBe(0);
  });

  test('names an unknown namespace', async () => {
    const { result } = await lab({
      nodes: 1,
      script: async ({ client, call, nodes }) => {
        const unknown = await client.invoke({ ...labActor('a'), namespace: 'ghost' as never, key: 'ghost:a' as never }, 'get', null);
        const bad = await call('a', 'no-such-operation');
        const wrong = await nodes
          .get('n1')
          ?.invoke(labActor('a'), '', null)
          .catch((error: unknown) => KelpieError.from(error).code);
        return [codeOf(unknown), codeOf(bad), wrong];
      },
    });
    expect(result).toEqual(['error node-unavailable', 'error actor-error', 'invalid-argument']);
  });

  test('places an actor on another node when this one is full, and fails the call when all are', async () => {
    const { result } = await lab({
      nodes: 2,
      config: { capacity: 2, nodeListMicros: 0 },
      script: async ({ call, owner }) => {
        const codes = [];
        for (let i = 0; i < 5; i++) codes.push(codeOf(await call(`a${i}`, 'add', null, { deadlineMicros: 1_000_000 })));
        const placed = ['a0', 'a1', 'a2', 'a3'].map(owner);
        return { codes, counts: ['n1', 'n2'].map((node) => placed.filter((one) => one === node).length) };
      },
    });
    expect(result).toEqual({ codes: ['ok', 'ok', 'ok', 'ok', 'error overloaded'], counts: [2, 2] });
  });

  test('distributes actors by load', async () => {
    const { result } = await lab({
      config: { placement: 'least-loaded', nodeListMicros: 0 },
      script: async ({ call, owner, world }) => {
        for (let i = 0; i < 9; i++) await call(`a${i}`, 'add');
        const placed = Array.from({ length: 9 }, (_, i) => owner(`a${i}`));
        return world.nodes.map((node) => placed.filter((one) => one === node).length);
      },
    });
    expect(result).toEqual([3, 3, 3]);
  });
});

describe('a call between actors', () => {
  const operations = {
    fail: () => {
      throw new Error('refused');
    },
    busy: () => {
      throw new KelpieError('overloaded', 'come again');
    },
    ask: (ctx: LabContext, { id, operation }: { id: string; operation: string }) => ctx.call(labActor(id), operation, null),
    /** Time until a call with this time limit fails. */
    patience: async (ctx: LabContext, timeoutMicros: number) => {
      const start = ctx.wallMicros();
      const code = await ctx.call(labActor('b'), 'busy', null, { timeoutMicros }).then(
        () => 'ok',
        (error: unknown) => KelpieError.from(error).code,
      );
      return { code, micros: ctx.wallMicros() - start };
    },
  };

  test('reports a certain failure, which leaves its caller certain too', async () => {
    const { result } = await lab({
      operations,
      script: async ({ call }) => codeOf(await call('a', 'ask', { id: 'b', operation: 'fail' })),
    });
    expect(result).toBe('error actor-error');
  });

  // The node is full of calls that wait for an actor, which itself makes a call.
  test('is accepted by a node at its limit of calls, when these wait for it', async () => {
    const { result, eventLog } = await lab({
      nodes: 1,
      config: { mailbox: 1 },
      operations,
      script: async ({ call }) => call('a', 'ask', { id: 'b', operation: 'add' }),
    });
    expect(result).toEqual(ok(1));
    expect(eventsOf(eventLog, 'request.refuse')).toEqual([]);
  });

  test('stays unsure when its last attempt fails for certain and an earlier one may have been served', async () => {
    replace(limits, 'FORWARDS_MAX', () => 1);
    const { result, eventLog } = await lab({
      operations,
      script: async (stage) => {
        const { call, judges, nodes, owner } = stage;
        await call('b', 'add');
        const [from = ''] = others(stage, 'b');
        const asked = (operation: string, payload: Json) => invokeAt(nodes, from, operation, payload);
        await asked('add', null);
        expect(owner('a')).toBe(from);
        let lost = 0;
        // The first message with the call is lost, which its sender cannot know.
        judges.packet = (event) =>
          event.from === from && event.to === owner('b') && event.phase === 'send' && lost++ === 0 ? { kind: 'drop' } : undefined;
        const { code, unsure } = KelpieError.from(await asked('ask', { id: 'b', operation: 'fail' }).catch((error: unknown) => error));
        return { code, unsure };
      },
    });
    expect(eventsOf(eventLog, 'forward.fail').map(({ body }) => body.why)).toEqual(['timeout']);
    expect(result).toEqual({ code: 'actor-error', unsure: true });
  });

  test('looks up the stored outcome when it is repeated after an uncertain failure and no node remembers the first attempt', async () => {
    replace(limits, 'FORWARDS_MAX', () => 1);
    const { result, eventLog } = await lab({
      operations: {
        ...operations,
        /** Refuses a second run. */
        first: (ctx: LabContext) => {
          if (ctx.state.n > 0) throw new Error('somebody was first');
          ctx.state.n = 1;
          return 'done';
        },
      },
      script: async (stage) => {
        const { call, judges, nodes, owner, world } = stage;
        await call('b', 'get');
        const [from = ''] = others(stage, 'b');
        const asked = (operation: string, payload: Json) => invokeAt(nodes, from, operation, payload);
        await asked('get', null);
        const to = owner('b');
        // The call is served there, and the node dies before it sends the answer.
        judges.packet = (event) => {
          if (event.from !== to || event.to !== from || event.phase !== 'send' || eventsOf(stage.eventLog, 'call.end').length > 0)
            return undefined;
          if (!eventsOf(stage.eventLog, 'commit.done').some(({ node, body }) => node === to && body.actor === 'lab:b')) return undefined;
          world.kill(to, 'test');
          return { kind: 'drop' };
        };
        return [await asked('ask', { id: 'b', operation: 'first' }), await call('b', 'get')];
      },
    });
    expect(eventsOf(eventLog, 'forward.fail').length).toBeGreaterThan(0);
    expect(result).toEqual(['done', ok(1)]);
  });

  test('is not sent again by the run after a conflict, so an overload of its target does not fail it', async () => {
    let refused = 0;
    let conflicts = 0;
    // The first call of the actor is accepted, and then none while its caller tries again.
    replace(
      intakes,
      'Admission',
      (Admission) =>
        class extends Admission {
          override enter(actor) {
            return actor === 'lab:b' && conflicts > 0 && refused++ < 100 ? undefined : super.enter(actor);
          }
        },
    );
    replace(
      commits,
      'commitWrites',
      (commitWrites) => (runtime, transaction, plan) =>
        plan.held.actor.key === 'lab:a' && conflicts++ === 0
          ? Promise.resolve({ kind: 'conflict', error: new DatabaseError(databaseErrorCode.notCommitted, 'somebody else was first') })
          : commitWrites(runtime, transaction, plan),
    );
    const { result, eventLog } = await lab({
      nodes: 1,
      operations: {
        /** Writes something, so that its commit can conflict. */
        pass: (ctx: LabContext) => {
          ctx.state.n += 1;
          return ctx.call(labActor('b'), 'add', null, { timeoutMicros: 300_000 });
        },
      },
      script: async ({ call, nodes }) => {
        await call('a', 'read', 'key');
        const passed = nodes.get('n1')?.invoke(labActor('a'), 'pass', null) ?? Promise.reject(new Error('n1 is not up'));
        await passed;
        refused = 100;
        return call('b', 'get');
      },
    });
    expect(eventsOf(eventLog, 'call.end').map(({ body }) => body.outcome)).toEqual(['ok']);
    expect(result).toEqual(ok(1));
  });

  test('fails when there is no time for another attempt', async () => {
    const { result, eventLog } = await lab({ nodes: 1, operations, script: ({ call }) => call('a', 'patience', 700_000) });
    const { code, micros } = (result.kind === 'ok' ? result.result : {}) as { code: string; micros: number };
    expect(code).toBe('overloaded');
    expect(micros).toBeLessThan(700_000);
    expect(eventsOf(eventLog, 'invoke.start').filter(({ body }) => body.operation === 'busy').length).toBeGreaterThan(3);
  });
});

test('a call that arrives during a deactivation is served afterwards, or fails by its deadline', async () => {
  let release = (): void => {};
  const { result } = await lab({
    nodes: 1,
    idleMicros: 1_000_000,
    hooks: {
      onDeactivate: (ctx) => (ctx.state.n === 1 ? new Promise<void>((resolve) => (release = resolve)) : undefined),
    },
    script: async ({ call, sleep, nodes, platform }) => {
      await call('a', 'add');
      await sleep(1_500_000);
      const node = nodes.get('n1');
      const begun = platform.clock.monotonicMicros();
      const early = await node
        ?.invoke(labActor('a'), 'add', null, { timeoutMicros: 500_000 })
        .catch((error: unknown) => KelpieError.from(error).code);
      const waited = platform.clock.monotonicMicros() - begun;
      const later = node?.invoke(labActor('a'), 'add', null);
      await sleep(100_000);
      release();
      return { early, waited, later: await later };
    },
  });
  expect(result).toMatchObject({ early: 'timeout', later: 2 });
  expect(result.waited).toBeLessThan(600_000);
});

describe('shutdown', () => {
  test('answers every call, releases every claim and leaves the registry', async () => {
    const { result, eventLog } = await lab({
      operations: { slow: async (ctx) => ((await ctx.kv.get('x')) ?? (ctx.state.n += 1)) as number },
      script: async ({ nodes, world, until, eventLog: recorded }) => {
        const node = nodes.get('n1');
        const calls = Array.from({ length: 30 }, (_, i) =>
          (node?.invoke(labActor(`a${i % 3}`), 'slow', null) ?? Promise.reject(new Error('no node'))).then(
            () => 'ok',
            (error: unknown) => KelpieError.from(error).code,
          ),
        );
        world.stop('n1');
        const answers = await Promise.all(calls);
        const late = await node?.invoke(labActor('a0'), 'slow', null).catch((error: unknown) => KelpieError.from(error).code);
        await until(() => recorded.some(({ body }) => body.type === 'node.leave'));
        return { answers: [...new Set(answers)], late };
      },
    });
    expect(result.answers).toEqual(['ok']);
    expect(result.late).toBe('shutting-down');
    expect(eventsOf(eventLog, 'node.leave').map(({ body }) => [body.abandoned, body.unreleased])).toEqual([[0, 0]]);
    expect(eventsOf(eventLog, 'claim.release')).toHaveLength(3);
    expect(eventsOf(eventLog, 'request.answer')).toHaveLength(eventsOf(eventLog, 'request.accept').length);
  });

  test('stops calls that do not end by themselves, within its time limit', async () => {
    const { result, eventLog } = await lab({
      config: { drainMicros: 500_000 },
      operations: { hang: () => new Promise(() => {}) },
      script: async ({ nodes, world, until, eventLog: recorded, platform }) => {
        const hanging = nodes
          .get('n1')
          ?.invoke(labActor('a'), 'hang', null)
          .catch((error: unknown) => KelpieError.from(error).code);
        const queued = nodes
          .get('n1')
          ?.invoke(labActor('a'), 'get', null)
          .catch((error: unknown) => KelpieError.from(error).code);
        await platform.clock.sleep(100_000);
        const begun = platform.clock.monotonicMicros();
        world.stop('n1');
        const answers = [await hanging, await queued];
        await until(() => recorded.some(({ body }) => body.type === 'node.leave'));
        return { answers, micros: platform.clock.monotonicMicros() - begun };
      },
    });
    expect(result.answers).toEqual(['shutting-down', 'shutting-down']);
    // Accepted calls get the time once, and code that was stopped gets it once more to end.
    expect(result.micros).toBeLessThan(1_100_000);
    expect(eventsOf(eventLog, 'node.leave').map(({ body }) => [body.abandoned, body.unreleased])).toEqual([[2, 0]]);
  });

  test('answers a call that was forwarded to a node that does not answer', async () => {
    const { result, eventLog } = await lab({
      nodes: 2,
      config: { drainMicros: 100_000, forwardMicros: 30_000_000 },
      script: async ({ nodes, world, judges, until, eventLog: recorded, sleep }) => {
        await nodes.get('n2')?.invoke(labActor('a'), 'add', null);
        // From here on the owner's answers are lost.
        judges.packet = (event) => (event.from === 'n2' && event.to === 'n1' ? { kind: 'drop' } : undefined);
        const answer = nodes
          .get('n1')
          ?.invoke(labActor('a'), 'add', null)
          .catch((error: unknown) => KelpieError.from(error));
        await sleep(500_000);
        world.stop('n1');
        await until(() => recorded.some(({ body }) => body.type === 'node.leave'));
        return answer;
      },
    });
    // The call took effect, so its failure must be marked as unsure.
    expect(result).toMatchObject({ code: 'shutting-down', unsure: true });
    expect(eventsOf(eventLog, 'node.leave').map(({ body }) => [body.abandoned, body.unreleased])).toEqual([[1, 0]]);
    expect(eventsOf(eventLog, 'request.answer').filter(({ node }) => node === 'n1')).toHaveLength(1);
  });

  test('during the start of the node still stops it', async () => {
    const { result } = await lab({
      nodes: 2,
      script: async ({ nodes, world, judges, sleep }) => {
        world.kill('n1', 'test');
        judges.database = (event) => (event.node === 'n1' ? { kind: 'delay', micros: 300_000 } : undefined);
        world.restart('n1');
        await sleep(100_000);
        const starting = nodes.get('n1')?.phase;
        world.stop('n1');
        await sleep(5_000_000);
        return [starting, nodes.get('n1')?.phase];
      },
    });
    expect(result).toEqual(['starting', 'stopped']);
  });
});
