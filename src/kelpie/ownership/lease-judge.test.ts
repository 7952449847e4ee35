import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type { Clock } from '../../core/ports.js';
import { kelpieConfig } from '../settings/config.js';
import { KelpieError } from '../values/errors.js';
import { lab, labActor, eventsOf } from '../fixtures/lab.js';
import { LeaseJudge, termEnd } from './lease-judge.js';
import { renewLeases } from './lease-renewal.js';
import type { Lease } from '../storage/records.js';
import * as memories from '../actor/actor-memory.js';
import { replace } from '../fixtures/replace.js';

const ok = (result: unknown): unknown => ({ kind: 'ok', result });
const actor = labActor('a').key;

const lease = (version: number, token = 1): Lease => ({
  holder: 'n1',
  life: 1,
  token,
  version,
  micros: 30_000_000,
  acquired: 0,
  expires: 0,
});

/** A clock that a test sets. */
function handClock(): Clock & { now: number; wall: number } {
  return {
    now: 0,
    wall: 0,
    monotonicMicros() {
      return this.now;
    },
    wallMicros() {
      return this.wall;
    },
    sleep: () => new Promise(() => {}),
    after: () => ({ cancel: () => {} }),
  };
}

describe('a challenger', () => {
  test('takes over a lease that has not changed for its whole length, whatever the wall clock shows', () => {
    const clock = handClock();
    const judge = new LeaseJudge(clock);
    expect(judge.expired(actor, lease(1))).toBeUndefined();
    clock.now = 29_999_999;
    clock.wall = 10 ** 15;
    expect(judge.expired(actor, lease(1))).toBeUndefined();
    clock.now = 30_000_000;
    expect(judge.expired(actor, lease(1))).toBe(30_000_000);
  });

  test('starts to count again after a renewal, a new holder, or when the lease was forgotten', () => {
    const clock = handClock();
    const judge = new LeaseJudge(clock);
    judge.expired(actor, lease(1));
    for (const change of [lease(2), lease(2, 2)]) {
      clock.now += 30_000_000;
      expect(judge.expired(actor, change)).toBeUndefined();
      clock.now += 29_999_999;
      expect(judge.expired(actor, change)).toBeUndefined();
    }
    judge.forget(actor);
    clock.now += 1;
    expect(judge.expired(actor, lease(2, 2))).toBeUndefined();
  });

  test('takes over all actors of a node in the end, however many more they are than the leases it remembers', () => {
    const clock = handClock();
    const judge = new LeaseJudge(clock, 100);
    const left = new Set(Array.from({ length: 450 }, (_, i) => labActor(`a${i}`).key));
    let passes = 0;
    for (; left.size > 0 && passes < 1_000; passes++) {
      for (const one of left) {
        if (judge.expired(one, lease(1)) === undefined) continue;
        judge.forget(one);
        left.delete(one);
      }
      clock.now += 1_000_000;
    }
    // Five times the length of a lease, since each time has room for a hundred.
    expect(passes).toBeLessThanOrEqual(5 * 31);
  });

  test('makes room for new leases when nobody has come back for the old ones', () => {
    const clock = handClock();
    const judge = new LeaseJudge(clock, 100);
    for (let i = 0; i < 100; i++) judge.expired(labActor(`a${i}`).key, lease(1));
    const fresh = labActor('fresh').key;
    clock.now = 60_000_000;
    expect(judge.expired(fresh, lease(1))).toBeUndefined();
    clock.now += 30_000_000;
    expect(judge.expired(fresh, lease(1))).toBe(30_000_000);
  });

  test('counts from the first time that it read of the end of an incarnation', () => {
    const clock = handClock();
    const judge = new LeaseJudge(clock);
    expect(judge.endedFor('n1', 2)).toBe(0);
    clock.now = 5;
    expect([judge.endedFor('n1', 2), judge.endedFor('n1', 1), judge.endedFor('n2', 2)]).toEqual([5, 5, 0]);
    // A later incarnation may have renewed its leases until now.
    expect(judge.endedFor('n1', 3)).toBe(0);
    clock.now = 7;
    expect(judge.endedFor('n1', 3)).toBe(2);
  });

  test('never serves at the same time as the holder, while their clocks differ by less than grace and skew', () => {
    const config = kelpieConfig();
    // Drift of each clock in parts per million. Both together stay below (grace + skew) / lease.
    const drift = fc.integer({ min: -45_000, max: 45_000 });
    const delay = fc.integer({ min: 0, max: 20_000_000 });
    fc.assert(
      fc.property(
        drift,
        drift,
        fc.nat(10 ** 12),
        fc.nat(10 ** 12),
        delay,
        delay,
        (holderPpm, challengerPpm, h0, c0, commitDelay, readDelay) => {
          const holderAt = (time: number): number => h0 + time + Math.floor((time * holderPpm) / 1_000_000);
          const challengerAt = (time: number): number => c0 + time + Math.floor((time * challengerPpm) / 1_000_000);
          // The holder starts its renewal at time 0. These are the delays until it is written and read.
          const until = termEnd(holderAt(0), config);
          const seenAt = commitDelay + readDelay;
          let stopped = 0;
          while (holderAt(stopped) < until) stopped += 100_000;
          const clock = handClock();
          const judge = new LeaseJudge(clock);
          clock.now = challengerAt(seenAt);
          judge.expired(actor, lease(1));
          let taken = seenAt;
          while (judge.expired(actor, lease(1)) === undefined) {
            taken += 100_000;
            clock.now = challengerAt(taken);
          }
          expect(taken).toBeGreaterThanOrEqual(stopped);
        },
      ),
    );
  });
});

describe('a lease', () => {
  test('is renewed while its holder runs, and is taken over after its death', async () => {
    const { result, eventLog } = await lab({
      script: async ({ call, world, owner, sleep, platform }) => {
        await call('a', 'add');
        const before = owner('a');
        await sleep(20_000_000);
        const kept = owner('a') === before;
        world.kill(before, 'test');
        const killed = platform.clock.monotonicMicros();
        const answer = await call('a', 'add', null, { deadlineMicros: 60_000_000 });
        return { kept, answer, moved: owner('a') !== before, micros: platform.clock.monotonicMicros() - killed };
      },
    });
    expect(result).toMatchObject({ kept: true, answer: ok(2), moved: true });
    // One lease from the challenger's first read, and the time of its attempts.
    expect(result.micros).toBeGreaterThan(6_000_000);
    expect(result.micros).toBeLessThan(14_000_000);
    expect(eventsOf(eventLog, 'claim.read').map(({ body }) => body.decision)).toContain('takeover');
  });

  test('whose renewal fails is renewed again well before its end', async () => {
    const renewals: number[] = [];
    const { eventLog } = await lab({
      nodes: 1,
      config: { leaseRenewMicros: 2_000_000 },
      nodeHooks: {
        renew: (runtime, claims) => {
          renewals.push(runtime.platform.clock.monotonicMicros());
          return renewals.length === 1 ? Promise.reject(new KelpieError('store-unavailable', 'not now')) : renewLeases(runtime, claims);
        },
      },
      script: async ({ call, sleep }) => {
        await call('a', 'add');
        await sleep(7_000_000);
      },
    });
    const [first = 0, second = 0, third = 0] = renewals;
    expect(second - first).toBeGreaterThan(0);
    expect(second - first).toBeLessThan(1_000_000);
    expect(third - second).toBeGreaterThanOrEqual(2_000_000);
    expect(eventsOf(eventLog, 'lease.expire-local')).toEqual([]);
  });

  test('ends at once when a renewal finds another holder', async () => {
    let refusals = 0;
    const { eventLog } = await lab({
      nodes: 1,
      nodeHooks: {
        renew: async (runtime, claims) => {
          if (refusals++ > 0) return renewLeases(runtime, claims);
          return claims.map(({ token }) => ({ kind: 'lost', newestToken: token + 1 }));
        },
      },
      script: async ({ call, sleep }) => {
        await call('a', 'add');
        await sleep(3_000_000);
      },
    });
    expect(eventsOf(eventLog, 'lease.lost').map(({ body }) => [body.token, body.newestToken])).toEqual([[1, 2]]);
    expect(eventsOf(eventLog, 'activate.drop').map(({ body }) => body.reason)).toEqual(['lease-lost']);
  });

  test('of an earlier incarnation does not block its node', async () => {
    const { result, eventLog } = await lab({
      script: async ({ call, world, owner, sleep, platform }) => {
        await call('a', 'add');
        const node = owner('a');
        world.kill(node, 'test');
        world.restart(node);
        await sleep(1_000_000);
        const begun = platform.clock.monotonicMicros();
        const answer = await call('a', 'add', null, { deadlineMicros: 60_000_000 });
        return { answer, micros: platform.clock.monotonicMicros() - begun };
      },
    });
    expect(result.answer).toEqual(ok(2));
    expect(result.micros).toBeLessThan(2_000_000);
    expect(eventsOf(eventLog, 'node.register').filter(({ body }) => body.nodeLife === 2)).toHaveLength(1);
    expect(eventsOf(eventLog, 'node.sweep').map(({ body }) => body.actor)).toEqual(['lab:a']);
  });

  test('that cannot be renewed ends before another node takes over, and the paused holder has no further effect', async () => {
    const { result, eventLog } = await lab({
      script: async ({ call, world, owner, sleep }) => {
        await call('a', 'add');
        const before = owner('a');
        world.pause(before);
        const answer = await call('a', 'add', null, { deadlineMicros: 60_000_000 });
        const after = owner('a');
        world.resume(before);
        await sleep(2_000_000);
        return { answer, last: await call('a', 'add'), before, after };
      },
    });
    expect(result).toMatchObject({ answer: ok(2), last: ok(3) });
    expect(result.after).not.toBe(result.before);
    const ends = eventLog.filter(({ node, body }) => node === result.before && body.type === 'lease.expire-local');
    expect(ends).toHaveLength(1);
    const taken = eventsOf(eventLog, 'claim.commit').find(({ node }) => node === result.after);
    const zombie = eventsOf(eventLog, 'invoke.start').filter(({ node, index }) => node === result.before && index > (taken?.index ?? 0));
    expect(zombie).toEqual([]);
  });

  test('that ends while its node is paused between loading and serving activates nothing', async () => {
    let sleepHere: ((node: string) => void) | undefined;
    replace(memories, 'loadActor', (loadActor) => async (runtime, held) => {
      const loaded = await loadActor(runtime, held);
      sleepHere?.(runtime.platform.node);
      sleepHere = undefined;
      await runtime.platform.clock.sleep(1);
      return loaded;
    });
    const { result, eventLog } = await lab({
      script: async ({ call, world, sleep }) => {
        let asleep = '';
        sleepHere = (node) => {
          asleep = node;
          world.pause(node);
        };
        const answer = await call('a', 'add', null, { deadlineMicros: 60_000_000 });
        world.resume(asleep);
        await sleep(2_000_000);
        return { answer, asleep };
      },
    });
    expect(result.answer).toEqual(ok(1));
    const ofSleeper = eventLog.filter(({ node, body }) => node === result.asleep && 'actor' in body && body.actor === 'lab:a');
    const types = ofSleeper.map(({ body }) => body.type).filter((type) => type.startsWith('activate.') || type.startsWith('lease.expire'));
    // Calls that waited for the lease are then sent to the new owner.
    expect(types).toEqual(['activate.start', 'activate.load', 'lease.expire-local', 'activate.drop', 'activate.start']);
  });

  test('ends in time without a database, and the actor is claimed again with the database', async () => {
    const { result, eventLog } = await lab({
      nodes: 1,
      script: async ({ call, judges, sleep }) => {
        await call('a', 'add');
        judges.database = (event) =>
          event.operation === 'commit' && !event.readOnly ? { kind: 'fail', code: 1021, applied: false } : undefined;
        await sleep(7_000_000);
        judges.database = () => undefined;
        return call('a', 'add', null, { deadlineMicros: 30_000_000 });
      },
    });
    expect(result).toEqual(ok(2));
    expect(eventsOf(eventLog, 'activate.drop').map(({ body }) => body.reason)).toEqual(['lease-expired']);
  });
});

test('is checked before an answer, which is not sent after its end even before the timer fires', async () => {
  let open: () => void = () => undefined;
  const gate = new Promise<void>((resolve) => {
    open = resolve;
  });
  const { result, eventLog } = await lab({
    nodes: 1,
    // Renewals fail, so the first lease ends after five seconds.
    nodeHooks: { renew: () => Promise.reject(new KelpieError('store-unavailable', 'not now')) },
    operations: { wait: (ctx) => gate.then(() => ctx.state.n) },
    script: async ({ call, judges, sleep, until, eventLog: sofar }) => {
      judges.timer = ({ node }) => (node === 'n1' ? { kind: 'late', micros: 3_000_000 } : undefined);
      const answer = call('a', 'wait', null, { deadlineMicros: 60_000_000 });
      await until(() => eventsOf(sofar, 'invoke.start').length === 1);
      await sleep(6_000_000);
      const inTime = eventsOf(sofar, 'lease.expire-local').length;
      open();
      return { inTime, answer: await answer };
    },
  });
  expect(result).toEqual({ inTime: 0, answer: ok(0) });
  // The client has repeated its call meanwhile.
  const [first, ...later] = eventsOf(eventLog, 'invoke.end').map(({ body }) => `${body.outcome} ${body.token}`);
  expect(first).toBe('ended 1');
  expect(new Set(later)).toEqual(new Set(['ok 2']));
});
