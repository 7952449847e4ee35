import { describe, expect, test } from 'vitest';
import type { Micros, NodeId } from '../../core/ports.js';
import type { ActorType } from './actor.js';
import { type CallResult, KelpieClient } from '../calls/client.js';
import type { KelpieConfig } from '../settings/config.js';
import { eventsOf } from '../fixtures/lab.js';
import { simulateCluster, type Stage } from '../fixtures/simulated-cluster.js';
import { actorRef } from '../values/ids.js';
import { Membership } from '../membership/membership.js';
import { KelpieNode } from '../node.js';
import { SECOND } from '../../core/time.js';

const BLOCKED_MICROS = 15 * SECOND;

const SHORT_LEASES: Partial<KelpieConfig> = {
  leaseMicros: 6 * SECOND,
  leaseRenewMicros: SECOND,
  leaseGraceMicros: SECOND / 2,
  leaseSkewMicros: SECOND / 2,
  heartbeatMicros: (3 * SECOND) / 10,
};

interface Act extends Stage {
  readonly client: KelpieClient;
  /** Nodes that have started the call `block`, which writes nothing and blocks its node. */
  readonly starts: readonly NodeId[];
  call(id: string, operation: string, requestId?: string): Promise<CallResult>;
}

const cluster = <T>(nodes: number, config: Partial<KelpieConfig>, script: (act: Act) => Promise<T>) => {
  const names = Array.from({ length: nodes }, (_, i) => `n${i + 1}`);
  const starts: NodeId[] = [];
  let block = (_node: NodeId): void => {};
  const type = (node: NodeId, sleep: (micros: Micros) => Promise<void>): ActorType => ({
    namespace: 'blocking',
    create: () => ({
      initialState: () => 0,
      async invoke(_, operation) {
        if (operation !== 'block') return node;
        starts.push(node);
        block(node);
        await sleep(1);
        return node;
      },
    }),
  });
  return simulateCluster({
    nodes,
    serve: (platform) =>
      new KelpieNode(platform, {
        config,
        actors: [type(platform.node, (micros) => platform.clock.sleep(micros))],
        services: [new Membership({ seeds: names })],
      }).run(),
    async script(stage) {
      const { platform, world } = stage;
      const client = new KelpieClient(platform, { nodes: names, deadlineMicros: 60 * SECOND });
      await platform.clock.sleep(4 * SECOND);
      block = (node) => {
        world.pause(node);
        platform.clock.after(BLOCKED_MICROS, () => world.resume(node));
      };
      const call: Act['call'] = (id, operation, requestId) =>
        client.invoke(actorRef('blocking', id), operation, null, requestId === undefined ? {} : { requestId });
      return script({ ...stage, client, starts, call });
    },
  });
};

describe('a call that blocks its node', () => {
  test('is started once while the lease of the node holds, although the node is failed meanwhile', async () => {
    const { result, eventLog } = await cluster(3, {}, async ({ call, starts }) => ({ answer: await call('a', 'block'), starts }));
    const [first] = result.starts;
    expect(result).toEqual({ answer: { kind: 'ok', result: first }, starts: [first] });
    expect(eventsOf(eventLog, 'member.state').filter(({ body }) => body.to === 'failed' && body.member === first)).toHaveLength(1);
  });

  test('for longer than its lease takes a second node down, and no third one', async () => {
    const { result } = await cluster(3, SHORT_LEASES, async ({ call, starts, platform }) => {
      const ids = Array.from({ length: 40 }, (_, i) => `other${i}`);
      const blocking = call('a', 'block', 'the-request');
      // They are under way when the first node is lost, so they are started again with it.
      await platform.clock.sleep(1);
      const others = await Promise.all(ids.map((id) => call(id, 'who')));
      const answer = await blocking;
      const again = await call('a', 'block', 'the-request');
      return { starts, answer, again, others: others.filter(({ kind }) => kind !== 'ok'), other: await call('a', 'who') };
    });
    expect(new Set(result.starts).size).toBe(2);
    expect(result.starts).toHaveLength(2);
    for (const answer of [result.answer, result.again])
      expect(answer).toMatchObject({
        kind: 'unknown',
        error: { code: 'actor-error', message: expect.stringContaining('block of blocking:a') },
      });
    expect(result.others).toEqual([]);
    expect(result.other.kind).toBe('ok');
  });

  test('is started again after the length of a lease, and then refused for longer', async () => {
    const { result, eventLog } = await cluster(3, SHORT_LEASES, async ({ call, starts, platform }) => {
      await call('a', 'block', 'the-request');
      await platform.clock.sleep(6 * SECOND);
      await call('a', 'block', 'the-request');
      return starts;
    });
    expect(result).toHaveLength(3);
    const refusals = eventsOf(eventLog, 'invoke.suspected').map(({ body }) => Math.ceil(body.refusedMicros / SECOND));
    expect([refusals[0], refusals.at(-1)]).toEqual([6, 24]);
  });

  test('that is alone in its cluster is started twice at most', async () => {
    const { result } = await cluster(1, SHORT_LEASES, async ({ call, starts }) => ({ answer: await call('a', 'block'), starts }));
    expect(result).toMatchObject({ answer: { kind: 'unknown', error: { code: 'actor-error' } }, starts: ['n1', 'n1'] });
  });
});
