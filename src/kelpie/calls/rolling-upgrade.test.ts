import { describe, expect, test } from 'vitest';
import { type NodeId, type Platform, transact } from '../../core/ports.js';
import type { ActorType } from '../actor/actor.js';
import { encodeAnswer, INVOKE } from './call-messages.js';
import { failure } from './call.js';
import { type CallResult, KelpieClient } from './client.js';
import type { KelpieConfig } from '../settings/config.js';
import { Deadlines } from '../primitives/deadlines.js';
import { Emitter } from '../emitter.js';
import { KelpieError } from '../values/errors.js';
import { simulateCluster, type Stage } from '../fixtures/simulated-cluster.js';
import { actorRef } from '../values/ids.js';
import { registryKeys } from '../storage/keys.js';
import { KelpieNode } from '../node.js';
import { nodeRecord } from '../storage/records.js';
import { Rpc } from './rpc.js';
import { SECOND } from '../../core/time.js';

/** Answers with the name of its node. */
const type = (namespace: string, node: NodeId): ActorType => ({
  namespace,
  create: () => ({ initialState: () => ({}), invoke: () => node }),
});

/** A node of the version before, without any type: it registers without a sign of life, and refuses calls for good. */
async function earlierNode(platform: Platform): Promise<void> {
  const { node, database, clock, tracer } = platform;
  const rpc = new Rpc(platform, new Deadlines(clock), new Emitter(tracer));
  rpc.handle(INVOKE, (body) => {
    const [namespace] = (body as { actor: string }).actor.split(':');
    return encodeAnswer(failure({ code: 'not-found', message: `there are no actors in namespace ${namespace} on node ${node}` }));
  });
  rpc.listen();
  await transact(database, async (transaction) =>
    transaction.set(registryKeys.node(node), nodeRecord.encode({ node, life: 1, boot: 'b', status: 'active', capacity: 9, count: 0 })),
  );
  await new Promise(() => {});
}

interface Act extends Stage {
  call(namespace: string, id: string): Promise<CallResult>;
}

/** `types` says which namespaces each node has; null for a node of the version before. A client asks the nodes in `asked`. */
const upgrade = <T>(
  types: Readonly<Record<NodeId, readonly string[] | null>>,
  asked: readonly NodeId[],
  script: (act: Act) => Promise<T>,
  config: Partial<KelpieConfig> = {},
) =>
  simulateCluster({
    nodes: Object.keys(types).length,
    serve(platform) {
      const namespaces = types[platform.node];
      if (namespaces === undefined || namespaces === null) return earlierNode(platform);
      const actors = namespaces.map((namespace) => type(namespace, platform.node));
      return new KelpieNode(platform, { config, actors }).run();
    },
    script(stage) {
      const client = new KelpieClient(stage.platform, { nodes: asked, attemptMicros: 2 * SECOND });
      return script({ ...stage, call: (namespace, id) => client.invoke(actorRef(namespace, id), 'who', null) });
    },
  });

describe('a node that does not have the type of an actor', () => {
  test('sends calls to a node that has it, also when the actor is active', async () => {
    const { result, counts } = await upgrade({ n1: ['cart'], n2: ['cart', 'order'], n3: ['cart'] }, ['n1'], async ({ call }) => [
      await call('order', 'a'),
      await call('order', 'a'),
    ]);
    expect(result).toEqual([
      { kind: 'ok', result: 'n2' },
      { kind: 'ok', result: 'n2' },
    ]);
    expect(counts).toMatchObject({ activations: 1 });
  });

  test('says at once that no node has it, with its namespace, and the call may be repeated', async () => {
    const { result } = await upgrade({ n1: ['cart'], n2: ['cart'] }, ['n1', 'n2'], async ({ call, platform }) => {
      const began = platform.clock.monotonicMicros();
      const answer = await call('order', 'a');
      return { answer, micros: platform.clock.monotonicMicros() - began };
    });
    expect(result.answer).toMatchObject({ kind: 'error', error: { code: 'node-unavailable', retriable: true, unsure: false } });
    expect(result.answer).toMatchObject({ error: { message: expect.stringContaining('namespace order') } });
    expect(result.micros).toBeLessThan(SECOND / 2);
  });

  test('finds a node with the type that was started since it read the list of nodes', async () => {
    const { result } = await upgrade({ n1: ['cart'], n2: ['cart', 'order'] }, ['n1'], async ({ call, world, platform }) => {
      world.stop('n2');
      await platform.clock.sleep(SECOND);
      const before = await call('order', 'a');
      world.restart('n2');
      await platform.clock.sleep(SECOND);
      return [before.kind, await call('order', 'a')];
    });
    expect(result).toEqual(['error', { kind: 'ok', result: 'n2' }]);
  });
});

describe('placement', () => {
  test.each(['round-robin', 'random', 'least-loaded'] as const)('by %s chooses only nodes that have the type', async (placement) => {
    const { result } = await upgrade(
      { n1: ['cart'], n2: ['cart', 'order'], n3: ['order'], n4: null },
      ['n2'],
      async ({ call }) => {
        const by = new Set<unknown>();
        for (let i = 0; i < 12; i++) {
          const answer = await call('order', `o${i}`);
          by.add(answer.kind === 'ok' ? answer.result : answer.error.message);
        }
        return by;
      },
      { placement },
    );
    expect(result).toEqual(new Set(['n2', 'n3']));
  });
});

describe('nodes of the version before', () => {
  test('that refuse a call for good are passed over by clients', async () => {
    const { result } = await upgrade({ n1: null, n2: null, n3: ['order'] }, ['n1', 'n2', 'n3'], ({ call }) => call('order', 'a'));
    expect(result).toEqual({ kind: 'ok', result: 'n3' });
  });

  test('alone make the call fail once each of them has refused it', async () => {
    const { result } = await upgrade({ n1: null, n2: null }, ['n1', 'n2'], ({ call }) => call('order', 'a'));
    expect(result).toMatchObject({ kind: 'error', error: { code: 'node-unavailable' } });
    expect(result.kind === 'error' && result.error).toBeInstanceOf(KelpieError);
  });
});
