// @module-tag slow
import { describe, expect, test, vi } from 'vitest';
import { KelpieClient } from '../calls/client.js';
import { simulateCluster, type KelpieTraceEvent } from '../fixtures/simulated-cluster.js';
import { KelpieNode } from '../node.js';
import { AgentNode } from './agent-node.js';
import { type AgentResult, AgentService } from './agent-service.js';
import type { KeyRecord } from './idempotency.js';
import { SECOND } from '../../core/time.js';
import * as idempotency from './idempotency.js';
import { Wal } from '../wal/wal.js';
import { replace } from '../fixtures/replace.js';

const NODES = ['n1', 'n2', 'n3'];
const AGENTS = ['a1', 'a2', 'a3'];
/** Rounds of each client. They run one after the other, so that the expected result is known. */
const ROUNDS = 8;
/** A broken part shows in about one seed of four, and the first one ends the search. */
const SEEDS_MAX = 80;

interface Findings {
  readonly broken: readonly string[];
  readonly eventLog: readonly KelpieTraceEvent[];
  readonly operations: number;
}

/** Each client changes, reads and talks to its own agents, while nodes are killed, disks wiped, messages lost and peers fail. */
async function storm(seed: number): Promise<Findings> {
  const broken: string[] = [];
  let operations = 0;
  const { eventLog } = await simulateCluster({
    nodes: NODES.length,
    seed,
    micros: 1_000 * SECOND,
    serve: (platform) => {
      const agents = new AgentNode(platform, {
        sweepMicros: SECOND,
        sweepPage: 2,
        takeOverMicros: 15 * SECOND,
        peerMicros: 3 * SECOND,
      });
      const config = {
        leaseMicros: 6 * SECOND,
        leaseRenewMicros: SECOND,
        leaseGraceMicros: 500_000,
        leaseSkewMicros: 300_000,
        forwardMicros: SECOND,
        idleMicros: 2 * SECOND,
      };
      return new KelpieNode(platform, { config, actors: agents.actors, services: [agents] }).run();
    },
    script: async ({ platform, world, judges, eventLog: soFar }) => {
      const { clock, random } = platform;
      const client = new KelpieClient(platform, { nodes: NODES, attemptMicros: SECOND });
      const service = new AgentService(client, clock);
      const chance = random.fork('faults');
      let over = false;
      judges.packet = () => (chance.chance(1, 60) ? { kind: 'drop' } : undefined);
      judges.service = () => {
        if (!chance.chance(1, 6)) return undefined;
        return chance.pick([
          { kind: 'fail', code: 'timeout', acted: true },
          { kind: 'fail', code: 'refused', acted: false },
          { kind: 'status', status: 429, headers: { 'retry-after': '1' }, acted: false },
          { kind: 'status', status: 503, headers: {}, acted: true },
          { kind: 'garble' },
        ] as const);
      };
      let read = 0;
      const steps = new Map<string, Set<number>>(NODES.map((node) => [node, new Set()]));
      const inStep = (): string | undefined => {
        for (; read < soFar.length; read++) {
          const { body, node } = soFar[read] as KelpieTraceEvent;
          if (body.type === 'wal.append') steps.get(node)?.add(body.id);
          if (body.type === 'wal.end') steps.get(node)?.delete(body.id);
          if (body.type === 'wal.recover') steps.get(node)?.clear();
        }
        return NODES.find((node) => (steps.get(node)?.size ?? 0) > 0);
      };
      /** The node that is found within a second, else any. */
      const until = async (find: () => string | undefined): Promise<string> => {
        for (let i = 0; i < 200; i++) {
          const found = find();
          if (found !== undefined) return found;
          await clock.sleep(5_000);
        }
        return chance.pick(NODES);
      };
      const killing = (async () => {
        while (!over) {
          await clock.sleep(chance.between(SECOND, 6 * SECOND));
          // A node in the middle of a step has something to continue.
          const node = chance.chance(1, 2) ? await until(inStep) : chance.pick(NODES);
          world.kill(node, 'test');
          if (chance.chance(1, 4)) world.disk.wipe(node);
          await clock.sleep(chance.between(100_000, 3 * SECOND));
          world.restart(node);
        }
      })();
      /** Repeats a request with its key until its outcome is known. */
      const settled = async <T>(request: () => Promise<AgentResult<T>>): Promise<AgentResult<T>> => {
        for (;;) {
          operations += 1;
          const result = await request();
          if (result.kind !== 'unknown' && (result.kind === 'ok' || !result.error.retriable)) return result;
          await clock.sleep(200_000);
        }
      };
      const use = async (agent: string): Promise<void> => {
        const own = random.fork(agent);
        let version: number | undefined;
        for (let round = 0; round < ROUNDS; round++) {
          const key = `${agent}-${round}`;
          const wrong = (what: string, seen: unknown): void =>
            void broken.push(`${agent} round ${round}: ${what}, seen ${JSON.stringify(seen)}`);
          const outcome = (result: AgentResult<{ readonly version: number }>): number | string =>
            result.kind === 'ok' ? result.result.version : result.error.code;
          const kind = version === undefined ? 'create' : own.pick(['update', 'message', 'message', 'delete'] as const);
          if (kind === 'message') {
            const text = own.pick([
              'hello',
              'use count {"name":"c"}',
              'use http_put {"key":"k","value":1}\nuse working_count {"key":"n","by":1}',
            ]);
            for (;;) {
              const sent = await settled(() => service.sendMessage(agent, text, { key, deadlineMicros: 100 * SECOND }));
              if (sent.kind === 'ok') break;
              if (sent.error.code !== 'in-progress') {
                wrong('a message to an agent that is there must be answered', sent.error.code);
                break;
              }
              await clock.sleep(SECOND);
            }
          } else {
            const act = (): Promise<AgentResult<{ readonly version: number }>> =>
              kind === 'create'
                ? service.create(agent, { name: agent, tools: [{ name: 'count' }] }, { key })
                : kind === 'update'
                  ? service.update(agent, { name: key }, { key })
                  : service.delete(agent, { key });
            const first = outcome(await settled(act));
            const expected = kind === 'create' ? 1 : kind === 'update' ? (version ?? 0) + 1 : version;
            if (first !== expected) wrong(`${kind} must answer ${expected}`, first);
            version = kind === 'delete' ? undefined : expected;
            const again = outcome(await settled(act));
            if (again !== first) wrong(`a repeated ${kind} must answer ${first}`, again);
          }
          const seen = outcome(await settled(() => service.get(agent)));
          if (seen !== (version ?? 'not-found')) wrong(`a get must see ${version ?? 'not-found'}`, seen);
          const list = await settled(() => service.list());
          const listed = list.kind === 'ok' && list.result.agents.includes(agent);
          if (listed !== (version !== undefined)) wrong(`it must ${version === undefined ? 'not ' : ''}be listed`, list);
        }
      };
      await Promise.all(AGENTS.map(use));
      over = true;
      await killing;
      judges.packet = () => undefined;
      judges.service = () => undefined;
      await clock.sleep(30 * SECOND);
      broken.push(...judge(soFar));
    },
  });
  return { broken, eventLog, operations };
}

/** Checks the events: each message ends once, and a call that may not be repeated is not repeated after it may have taken effect. */
function judge(eventLog: readonly KelpieTraceEvent[]): string[] {
  const broken: string[] = [];
  const committed = new Set<string>();
  const byCommit = new Map<string, string>();
  for (const { body } of eventLog) {
    if (body.type === 'commit.start' && body.request !== null)
      byCommit.set(`${body.actor} ${body.commit}`, `${body.actor} ${body.request}`);
    if (body.type === 'commit.done') committed.add(byCommit.get(`${body.actor} ${body.commit}`) ?? '');
  }
  const effects = new Map<string, Set<string>>();
  const unsure = new Set<string>();
  for (const { body } of eventLog) {
    if (body.type === 'message.end' && committed.has(`${body.actor} ${body.request}`)) {
      const message = `${body.actor} ${body.incarnation} ${body.message}`;
      effects.set(message, (effects.get(message) ?? new Set()).add(body.request ?? ''));
    }
    if (body.type === 'peer.call' && body.service === 'tools') {
      if (unsure.has(body.key)) broken.push(`tool of step ${body.key} was asked again although it may have been done`);
      unsure.add(body.key);
    }
    // A refused request had no effect.
    if (body.type === 'peer.answer' && (body.outcome === 'refused' || body.outcome === 'status-429')) unsure.delete(body.key);
  }
  // Every node has continued the steps that its last process found in the journal. New work may end a step before its replay.
  const owed = new Map<string, { readonly pending: number; readonly nextId: number; readonly taken: Set<number> }>();
  for (const { body, node } of eventLog) {
    if (body.type === 'wal.recover') owed.set(node, { pending: body.pending, nextId: body.nextId, taken: new Set() });
    const recovery = owed.get(node);
    if ((body.type === 'wal.replay' || body.type === 'wal.end') && recovery !== undefined && body.id < recovery.nextId) {
      recovery.taken.add(body.id);
    }
  }
  for (const [node, { pending, taken }] of owed) {
    if (taken.size < pending) broken.push(`${node} has not replayed ${pending - taken.size} entries of its journal`);
  }
  for (const [message, requests] of effects) if (requests.size > 1) broken.push(`message ${message} ended ${requests.size} times`);
  return broken;
}

describe('agents in simulated runs', () => {
  test('violate no invariant', { tags: 'full' }, async () => {
    const seen = new Map<string, number>();
    for (let seed = 1; seed <= 4; seed++) {
      const { broken, eventLog } = await storm(seed);
      expect(broken, `seed ${seed}`).toEqual([]);
      for (const { body } of eventLog) {
        const name = body.type === 'message.step' ? `step ${body.how}` : body.type === 'message.end' ? `message ${body.status}` : body.type;
        seen.set(name, (seen.get(name) ?? 0) + 1);
      }
    }
    // The runs must have reached these situations.
    for (const name of ['step resumed', 'message done', 'message failed', 'agent.delete', 'agent.key', 'wal.replay']) {
      expect(seen.get(name) ?? 0, name).toBeGreaterThan(0);
    }
  });

  test('violate one when the journal is not replayed', { tags: 'full' }, async () => {
    replace(
      Wal.prototype,
      'replay',
      (replay) =>
        function (apply) {
          // The replay reads the pending entries before its first await.
          vi.spyOn(this, 'pending').mockReturnValueOnce([]);
          return replay.call(this, apply);
        },
    );
    const broken: string[] = [];
    for (let seed = 1; seed <= SEEDS_MAX && broken.length === 0; seed++) {
      broken.push(...(await storm(seed)).broken);
    }
    expect(broken.join()).toContain('has not replayed');
  });

  test('violate one when idempotency keys are kept only in memory', async () => {
    replace(
      idempotency,
      'IdempotencyLog',
      () =>
        class {
          readonly #records = new Map<string, KeyRecord>();
          find = (_, key) => Promise.resolve(this.#records.get(key));
          store = (_, key, record) => Promise.resolve(void this.#records.set(key, record));
          clearOthers = (kv) => kv.clear();
        },
    );
    const broken: string[] = [];
    for (let seed = 1; seed <= SEEDS_MAX && broken.length === 0; seed++) {
      broken.push(...(await storm(seed)).broken);
    }
    expect(broken.length).toBeGreaterThan(0);
  });
});
