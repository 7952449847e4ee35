import { describe, expect, test, vi } from 'vitest';
import { transact } from '../../core/ports.js';
import { kelpieConfig } from '../settings/config.js';
import {
  ACTOR,
  allActive,
  amongServers,
  between,
  clusterAfter,
  eventsOf,
  expectSafe,
  holderOf,
  names,
  play,
  type PlayOptions,
} from '../fixtures/member-cluster.js';
import { countVotes } from './changes.js';
import { changeView, currentView, MEMBER_CHANGES, MEMBER_STATES } from './view.js';
import { SECOND } from '../../core/time.js';
import { memberKeys, registryKeys } from '../storage/keys.js';
import type { Edit } from '../../core/known-bug.js';
import { find } from '../../../runner/cases/catalogue.js';
import { importing } from '../../../scenarios/bugs/bug.js';
import { bugs } from '../../../scenarios/bugs/index.js';
import * as changes from './changes.js';
import * as failovers from './failover.js';
import * as seeds from './ask-seeds.js';
import { edited, replace } from '../fixtures/replace.js';

/** A slow machine needs more than the default for tens of cluster runs. */
vi.setConfig({ testTimeout: 20_000 });

const editsOfBug = (id: string): readonly Edit[] => find('bug', bugs, id).edits;
const playWith = async (...edits: readonly Edit[]): Promise<typeof play> =>
  (await edited<{ play: typeof play }>('fixtures/member-cluster.ts', ...edits)).play;

describe('joining', () => {
  test('the first node founds the cluster, the others are admitted, and one is elected', async () => {
    for (let seed = 0; seed < 10; seed++) {
      const { eventLog } = await play(({ sleep }) => sleep(5), { nodes: 5, seed, seconds: 8 });
      expectSafe(eventLog);
      const { states, primary } = clusterAfter(eventLog);
      expect(states).toEqual(allActive(5));
      expect(eventsOf(eventLog, 'member.join').filter(({ how }) => how === 'founded')).toHaveLength(1);
      expect(eventsOf(eventLog, 'member.join').filter(({ how, seed: by }) => how === 'accepted' && by !== null)).toHaveLength(4);
      expect(primary).toBeDefined();
      expect(eventsOf(eventLog, 'primary.elect').length).toBe(1);
    }
  });

  test('members that have just died delay a node by a heartbeat each', async () => {
    const { eventLog, result } = await play(
      async ({ world, sleep }) => {
        await sleep(4);
        world.stop('n6');
        await sleep(4);
        for (const node of ['n1', 'n2']) world.kill(node, 'test');
        world.restart('n6');
        const began = world.now();
        await sleep(8);
        return began;
      },
      { nodes: 6 },
    );
    const joined = eventLog.findLast(({ node, body }) => node === 'n6' && body.type === 'member.join');
    expect(joined?.body).toMatchObject({ seed: 'n3' });
    expect((joined?.at ?? 0) - result).toBeLessThan(SECOND);
  });

  test('a node that no member admits stops after its limit of attempts', async () => {
    const { eventLog } = await play(
      async ({ judges, world, sleep }) => {
        await sleep(2);
        world.stop('n3');
        await sleep(5);
        judges.packet = (event) => (amongServers(event) ? { kind: 'drop' } : undefined);
        world.restart('n3');
        await sleep(60);
      },
      { config: { joinTries: 3 }, seconds: 80 },
    );
    expectSafe(eventLog);
    expect(eventsOf(eventLog, 'member.join-fail')).toEqual([{ type: 'member.join-fail', node: 'n3', nodeLife: 2, tries: 3 }]);
    expect(eventsOf(eventLog, 'node.leave').filter(({ node, nodeLife }) => node === 'n3' && nodeLife === 2)).toHaveLength(1);
  });

  test('a cluster restarts after all its nodes went down, under a new term', async () => {
    const { eventLog } = await play(async ({ world, sleep }) => {
      await sleep(4);
      for (const node of names(3)) world.kill(node, 'test');
      await sleep(30);
      for (const node of names(3)) world.restart(node);
      await sleep(10);
    });
    expectSafe(eventLog);
    expect(clusterAfter(eventLog).states).toEqual(allActive(3));
    expect(eventsOf(eventLog, 'member.join').filter(({ how }) => how === 'resumed')).toHaveLength(3);
    expect(clusterAfter(eventLog).primary?.term).toBeGreaterThan(1);
  });

  test('with the bug join-noop a second node never becomes a member', async () => {
    replace(seeds, 'askSeeds', () => () => Promise.resolve(undefined));
    const { eventLog } = await play(({ sleep }) => sleep(20));
    expect(Object.values(clusterAfter(eventLog).states).filter((state) => state === 'active')).toHaveLength(1);
  });
});

describe('leaving', () => {
  test('passes through leaving to left, and a primary that leaves is replaced', async () => {
    const { eventLog, result } = await play(async ({ world, sleep, eventLog: sofar }) => {
      await sleep(4);
      const primary = clusterAfter(sofar).primary?.node ?? 'none';
      world.stop(primary);
      await sleep(6);
      const without = clusterAfter(sofar);
      world.restart(primary);
      await sleep(6);
      return { primary, without };
    });
    expectSafe(eventLog);
    expect(eventsOf(eventLog, 'primary.stepdown').map(({ node, why }) => [node, why])).toEqual([[result.primary, 'leaving']]);
    expect(result.without.states[result.primary]).toBe('left');
    expect(result.without.primary?.node).not.toBe(result.primary);
    expect(clusterAfter(eventLog).states).toEqual(allActive(3));
    expect(eventsOf(eventLog, 'failover.plan')).toEqual([]);
  });
});

describe('a node that is killed', () => {
  /** Kills the node with this role, waits, and calls the actor again. */
  const killed = (role: 'primary' | 'holder', seed = 1) =>
    play(
      async ({ client, world, sleep, eventLog }) => {
        await sleep(4);
        await client.invoke(ACTOR, 'add', null);
        const victim = role === 'primary' ? (clusterAfter(eventLog).primary?.node ?? 'none') : holderOf(eventLog);
        const began = world.now();
        world.kill(victim, 'test');
        await sleep(20);
        const down = clusterAfter(eventLog);
        const answer = await client.invoke(ACTOR, 'add', null);
        world.restart(victim);
        await sleep(8);
        return { victim, began, answer, down };
      },
      { seed },
    );

  test.each(['primary', 'holder'] as const)('as %s is failed, its actors are released, and it can return', async (role) => {
    for (let seed = 0; seed < 5; seed++) {
      const { eventLog, result } = await killed(role, seed);
      expectSafe(eventLog);
      expect(result.answer).toEqual({ kind: 'ok', result: 2 });
      expect(result.down.states[result.victim]).toBe('failed');
      expect(result.down.primary).toBeDefined();
      expect(result.down.primary?.node).not.toBe(result.victim);
      expect(eventsOf(eventLog, 'failover.done').map(({ member }) => member)).toEqual([result.victim]);
      expect(clusterAfter(eventLog).states).toEqual(allActive(3));
      // Detection, one lease from its first read, and at most two rounds.
      const freed = eventLog.find(({ body }) => body.type === 'failover.actor');
      const planned = eventLog.find(({ body }) => body.type === 'failover.plan');
      if (freed !== undefined && planned !== undefined) expect(freed.at - planned.at).toBeLessThan(6 * SECOND + 2 * 300_000);
      if (role === 'holder') expect(freed).toBeDefined();
    }
  });

  test('does not reclaim actors that were released and claimed by other nodes', async () => {
    const { eventLog } = await killed('holder');
    const [freed] = eventsOf(eventLog, 'failover.actor');
    const next = eventsOf(eventLog, 'claim.commit').find(({ token }) => token > (freed?.token ?? 0));
    expect(next?.version).toBeGreaterThan(freed?.version ?? 0);
    expect(eventsOf(eventLog, 'claim.read').find(({ claim }) => claim === next?.claim)?.decision).toBe('new');
  });

  test.each([true, false])(
    'has its actors released once, with one event each, when the answer is lost and the commit applied: %s',
    async (applied) => {
      const { eventLog } = await play(async ({ client, world, sleep, eventLog: recorded, judges }) => {
        await sleep(4);
        await client.invoke(ACTOR, 'add', null);
        let lost = 0;
        judges.database = ({ node, operation }) => {
          const freeing = recorded.findLast((event) => event.node === node)?.body.type === 'failover.free';
          return operation === 'commit' && freeing && lost++ === 0 ? { kind: 'fail', code: 1021, applied } : undefined;
        };
        world.kill(holderOf(recorded), 'test');
        await sleep(20);
      });
      const freed = eventsOf(eventLog, 'failover.actor');
      expect(freed).toHaveLength(1);
      expect(freed[0]?.version === -1).toBe(applied);
      expect(eventsOf(eventLog, 'failover.free')).toHaveLength(applied ? 1 : 2);
      expect(eventsOf(eventLog, 'failover.done')).toHaveLength(1);
    },
  );

  test('with the bug failover-noop has its actors queued but never released', async () => {
    replace(failovers, 'failOver', () => () => Promise.resolve({ waiting: 1 }));
    const { eventLog } = await killed('holder');
    expect(eventsOf(eventLog, 'failover.plan').length).toBeGreaterThan(0);
    expect(eventsOf(eventLog, 'failover.actor')).toEqual([]);
    expect(eventsOf(eventLog, 'failover.done')).toEqual([]);
  });
});

describe('a partition', () => {
  /** Separates these nodes from the other servers for a time, but not from the database. */
  const cutOff = (side: (primary: string) => readonly string[], seconds: number, play_: PlayOptions = {}) =>
    play(async ({ judges, sleep, eventLog, client }) => {
      await sleep(5);
      await client.invoke(ACTOR, 'add', null);
      const primary = clusterAfter(eventLog).primary?.node ?? 'none';
      const cut = new Set(side(primary));
      judges.packet = (event) => (amongServers(event) && between(event, cut) ? { kind: 'drop' } : undefined);
      await sleep(seconds);
      const during = clusterAfter(eventLog);
      delete judges.packet;
      await sleep(12);
      return { primary, cut, during, answer: await client.invoke(ACTOR, 'add', null) };
    }, play_);

  test('with the primary in the minority: it steps down, the majority elects another, and the minority joins again with new incarnations', {
    tags: 'slow',
  }, async () => {
    for (let seed = 0; seed < 4; seed++) {
      const minority = (primary: string): string[] => [primary, names(5).find((node) => node !== primary) ?? 'none'];
      const { eventLog, result } = await cutOff(minority, 15, { nodes: 5, seed });
      expectSafe(eventLog);
      expect(result.during.primary).toBeDefined();
      expect(result.cut.has(result.during.primary?.node ?? 'none')).toBe(false);
      expect(clusterAfter(eventLog).states).toEqual(allActive(5));
      expect(result.answer).toEqual({ kind: 'ok', result: 2 });
      expect(eventsOf(eventLog, 'primary.stepdown').map(({ node }) => node)).toContain(result.primary);
      expect(new Set(eventsOf(eventLog, 'member.deposed').map(({ node }) => node))).toEqual(result.cut);
    }
  });

  test('between the two nodes of a pair leaves no primary and fails nobody', async () => {
    const { eventLog, result } = await cutOff((primary) => [primary], 10, { nodes: 2 });
    expectSafe(eventLog);
    expect(result.during.primary).toBeUndefined();
    expect(result.during.states).toEqual(allActive(2));
    expect(clusterAfter(eventLog).primary).toBeDefined();
  });

  // The node may be elected again before it has emitted the end of its first term.
  test('of a primary whose step-down has no answer: it emits the event when it reads the view', async () => {
    const { eventLog, result } = await play(
      async ({ judges, sleep, eventLog }) => {
        await sleep(5);
        const primary = clusterAfter(eventLog).primary?.node ?? 'none';
        const cut = new Set([primary]);
        judges.packet = (event) => (amongServers(event) && between(event, cut) ? { kind: 'drop' } : undefined);
        let isDeaf = false;
        judges.database = ({ node, operation, readOnly }) => {
          if (node !== primary) return undefined;
          if (isDeaf) return { kind: 'fail', code: 1007, applied: false };
          isDeaf = operation === 'commit' && !readOnly;
          return isDeaf ? { kind: 'fail', code: 1021, applied: true } : undefined;
        };
        await sleep(10);
        delete judges.database;
        await sleep(6);
        delete judges.packet;
        await sleep(10);
        return primary;
      },
      // The next write of the primary is its step-down, not a sign of life.
      { nodes: 2, config: { leaseRenewMicros: 5 * SECOND } },
    );
    expect(eventsOf(eventLog, 'primary.stepdown')).toMatchObject([{ node: result, term: 1, why: 'deposed' }]);
    expect(clusterAfter(eventLog).primary?.term).toBe(2);
  });

  /** Kills the primary of a pair. The remaining node is not a majority. */
  const halved = (playing = play) =>
    playing(
      async ({ world, sleep, eventLog }) => {
        await sleep(4);
        const primary = clusterAfter(eventLog).primary?.node ?? 'none';
        world.kill(primary, 'test');
        await sleep(10);
      },
      { nodes: 2 },
    );

  test('into two halves elects nobody', async () => {
    const { eventLog } = await halved();
    expectSafe(eventLog);
    expect(eventsOf(eventLog, 'primary.elect')).toHaveLength(1);
  });

  test('into two halves elects somebody with the bug quorumless-election', async () => {
    await expect(halved(await playWith(...editsOfBug('quorumless-election')))).rejects.toThrow(/elected by a majority/);
  });
});

describe('when only heartbeats are lost', () => {
  /** The node runs, gets calls and renews its leases. Only its heartbeats are lost. */
  const silenced = (seed: number, playing = play) =>
    playing(
      async ({ client, judges, sleep, eventLog, platform }) => {
        await sleep(4);
        await client.invoke(ACTOR, 'add', null);
        const silent = holderOf(eventLog);
        // Small datagrams between servers are heartbeats and their answers, because the only other messages here are calls of clients.
        judges.packet = (event) => (amongServers(event) && (event.from === silent || event.to === silent) ? { kind: 'drop' } : undefined);
        const answers = [];
        const until = platform.clock.monotonicMicros() + 14 * SECOND;
        while (platform.clock.monotonicMicros() < until) {
          answers.push(await client.invoke(ACTOR, 'add', null, { deadlineMicros: 3 * SECOND }));
          await sleep(0.2);
        }
        delete judges.packet;
        await sleep(10);
        return { silent, answers };
      },
      { seed },
    );

  test('the node is failed, gives up its actors, and joins again with a new incarnation', async () => {
    for (let seed = 0; seed < 4; seed++) {
      const { eventLog, result } = await silenced(seed);
      expectSafe(eventLog);
      expect(eventsOf(eventLog, 'member.deposed').map(({ node }) => node)).toContain(result.silent);
      expect(eventsOf(eventLog, 'node.register').filter(({ node }) => node === result.silent).length).toBeGreaterThan(1);
      const counted = result.answers.flatMap((answer) => (answer.kind === 'ok' ? [Number(answer.result)] : []));
      expect([...new Set(counted)]).toEqual([...counted].sort((a, b) => a - b));
      expect(clusterAfter(eventLog).states).toEqual(allActive(3));
    }
  });

  test('a node that was replaced still serves, if failover does not wait for leases', async () => {
    const uncoordinated = await playWith(...editsOfBug('heartbeat-lease-uncoordinated'), {
      file: 'membership/membership.ts',
      original: 'this.#afterOwnFailure(access)',
      replacement: 'Promise.resolve(false)',
    });
    const zombies = [];
    for (let seed = 0; seed < 4; seed++) {
      const { eventLog } = await silenced(seed, uncoordinated);
      const dead = new Map<string, number>();
      for (const { body, node } of eventLog) {
        if (body.type === 'failover.actor') dead.set(body.member, body.token);
        if (body.type === 'invoke.start' && body.token <= (dead.get(node) ?? 0)) zombies.push(body);
      }
    }
    expect(zombies.length).toBeGreaterThan(0);
  });
});

describe('a late heartbeat', () => {
  const paused = (playing = play) =>
    playing(async ({ world, sleep, eventLog }) => {
      await sleep(4);
      const victim = names(3).find((node) => node !== clusterAfter(eventLog).primary?.node) ?? 'none';
      world.pause(victim);
      await sleep(8);
      const during = clusterAfter(eventLog);
      world.resume(victim);
      await sleep(12);
      return { victim, during };
    });

  test('with the bug racy-heartbeat revives a failed member', async () => {
    const racy = await playWith(
      importing('membership/membership.ts', 'inTransaction', '../storage/store.js'),
      importing('membership/membership.ts', 'memberKeys', '../storage/keys.js'),
      importing('membership/membership.ts', 'encodeRecord', '../storage/sealed.js'),
      {
        file: 'membership/membership.ts',
        original: '// It is ignored: that node reads the view and learns of its failure.',
        replacement: `
          const record = encodeRecord({ node: from, life, state: 'active', change: this.#changeName(runtime) });
          void this.#attempt(runtime, async () => {
            await inTransaction(runtime, 'racy heartbeat', async (transaction) => transaction.set(memberKeys.member(from), record));
            const change = { member: from, nodeLife: life, from: 'failed', to: 'active', by: runtime.node, term: 0, version: 0 };
            runtime.emitter.emit({ type: 'member.state', ...change });
          });`,
      },
    );
    const { eventLog } = await paused(racy);
    expect(() => expectSafe(eventLog)).toThrow();
  });

  test('from a failed incarnation has no effect; the node registers a new one', async () => {
    const { eventLog, result } = await paused();
    expectSafe(eventLog);
    expect(result.during.states[result.victim]).toBe('failed');
    expect(eventsOf(eventLog, 'heartbeat.late').map(({ member, nodeLife }) => [member, nodeLife])).toContainEqual([result.victim, 1]);
    expect(eventsOf(eventLog, 'member.state').filter(({ from, to }) => from === 'failed' && to !== 'joining')).toEqual([]);
    const lives = eventsOf(eventLog, 'member.join').filter(({ node }) => node === result.victim);
    expect(lives.map(({ nodeLife }) => nodeLife)).toEqual([1, 2]);
    expect(clusterAfter(eventLog).states).toEqual(allActive(3));
  });
});

describe('elections', () => {
  test('a primary that is killed at any moment is replaced, again and again', { tags: 'slow' }, async () => {
    for (let seed = 0; seed < 3; seed++) {
      const { eventLog } = await play(
        async ({ world, sleep, eventLog: sofar, platform }) => {
          await sleep(4);
          for (let round = 0; round < 5; round++) {
            const primary = clusterAfter(sofar).primary?.node ?? 'n1';
            world.kill(primary, 'test');
            await platform.clock.sleep(platform.random.between(SECOND, 4 * SECOND));
            world.restart(primary);
            await platform.clock.sleep(platform.random.between(SECOND, 4 * SECOND));
          }
          await sleep(10);
        },
        { nodes: 5, seed, seconds: 80 },
      );
      expectSafe(eventLog);
      expect(clusterAfter(eventLog).states).toEqual(allActive(5));
      expect(clusterAfter(eventLog).primary).toBeDefined();
    }
  });

  /** Delays one node's writes by a second, so that a second candidate stands at the same time. */
  const slowCandidate = () =>
    play(async ({ judges, world, sleep, eventLog }) => {
      await sleep(4);
      const primary = clusterAfter(eventLog).primary?.node ?? 'none';
      world.kill(primary, 'test');
      const first = names(3).find((node) => node !== primary);
      judges.database = ({ node, operation, readOnly }) =>
        node === first && operation === 'commit' && !readOnly ? { kind: 'delay', micros: SECOND } : undefined;
      await sleep(8);
    });

  test('with two candidates at once are decided by one transaction', async () => {
    const { eventLog } = await slowCandidate();
    expectSafe(eventLog);
    expect(eventsOf(eventLog, 'primary.elect')).toHaveLength(2);
  });

  test('that write term and primary in two transactions elect two primaries in one term', async () => {
    replace(changes, 'electPrimary', () => async (runtime, change, candidacy) => {
      const { node, incarnation: life, emitter } = runtime;
      const votes = countVotes(runtime, await currentView(runtime), candidacy);
      if (votes === undefined) return undefined;
      const term = candidacy.term + 1;
      const { version } = await changeView(runtime, 'split election', change, () => ({ primary: { node, life, term } }));
      emitter.emit({ type: 'primary.elect', term, nodeLife: life, ...votes, version });
      return term;
    });
    await expect(slowCandidate()).rejects.toThrow(/becomes primary in the next/);
  });
});

test('a configuration that fails members before it suspects them is refused', () => {
  expect(() => kelpieConfig({ heartbeatsMissedSuspect: 3, heartbeatsMissedFailed: 3 })).toThrow(/heartbeatsMissedFailed must be more than/);
  expect(() => kelpieConfig({ heartbeatMicros: 0 })).toThrow(/heartbeatMicros must be an integer from 1000/);
  expect(() => kelpieConfig({ joinTries: 0 })).toThrow(/joinTries/);
  expect(kelpieConfig({ heartbeatsMissedSuspect: 1, heartbeatsMissedFailed: 2 }).heartbeatsMissedFailed).toBe(2);
});

test('a damaged view is reported with its key and left as it is, and nodes serve without it', async () => {
  const damaged = new Uint8Array([1, 0, 9, 9, 9, 9, 1]);
  const { eventLog, result } = await play(async ({ platform, client, sleep }) => {
    await sleep(4);
    await transact(platform.database, async (transaction) => transaction.set(memberKeys.cluster, damaged));
    await sleep(6);
    const stored = await transact(platform.database, (transaction) => transaction.get(memberKeys.cluster));
    return { stored, answer: await client.invoke(ACTOR, 'add', null) };
  });
  expect(result).toEqual({ stored: damaged, answer: { kind: 'ok', result: 1 } });
  const blocked = eventsOf(eventLog, 'member.blocked');
  expect(new Set(blocked.map(({ node }) => node))).toEqual(new Set(names(3)));
  for (const { code, reason } of blocked) expect([code, reason]).toEqual(['corrupted', expect.stringContaining('kelpie/registry/cluster')]);
  expect(blocked).toHaveLength(3);
});

test('a node that was declared failed waits while its own record is damaged, and joins again when that is restored', async () => {
  const key = registryKeys.node('n1');
  const { eventLog, result } = await play(async ({ platform, judges, sleep, eventLog }) => {
    await sleep(4);
    judges.packet = (event) => (event.from === 'n1' || event.to === 'n1' ? { kind: 'drop' } : undefined);
    await sleep(15);
    const stored = await transact(platform.database, async (transaction) => {
      const before = await transaction.get(key);
      transaction.set(key, new Uint8Array([1]));
      return before;
    });
    delete judges.packet;
    await sleep(15);
    const during = clusterAfter(eventLog).states;
    await transact(platform.database, async (transaction) => transaction.set(key, stored ?? new Uint8Array()));
    await sleep(10);
    return during;
  });
  expect(result).toEqual({ ...allActive(3), n1: 'failed' });
  expect(eventsOf(eventLog, 'member.blocked')).toContainEqual(expect.objectContaining({ node: 'n1', code: 'corrupted' }));
  // It pauses for a heartbeat of 0.3 s after each failure, in the 15 s of the damage.
  const failures = eventsOf(eventLog, 'work.fail').filter(({ node, work }) => node === 'n1' && work === 'membership');
  expect(failures.length).toBeLessThanOrEqual(15 / 0.3);
  expect(clusterAfter(eventLog).states).toEqual(allActive(3));
});

test('every member state is reachable, and only a new incarnation follows left and failed', () => {
  const reached = new Set(MEMBER_STATES.flatMap((state) => MEMBER_CHANGES[state]));
  expect([...reached].sort()).toEqual([...MEMBER_STATES].sort());
  expect(MEMBER_CHANGES.left).toEqual(['joining']);
  expect(MEMBER_CHANGES.failed).toEqual(['joining']);
});
