import { describe, expect, test, vi } from 'vitest';
import { inside } from '../fixtures/inside.js';
import { eventsOf, lab, labActor } from '../fixtures/lab.js';
import { registryKeys } from '../storage/keys.js';
import { leaseRecord, type NamedTrial } from '../storage/records.js';
import { judgeTrial } from './trials.js';
import { SECOND } from '../../core/time.js';
import { renewLeases } from '../ownership/lease-renewal.js';

test('calls on trial in a row do not keep a slow renewal from committing', async () => {
  const { eventLog } = await lab({
    nodeHooks: {
      renew(runtime, claims) {
        const { clock, database } = runtime.platform;
        const slow = (options: Parameters<typeof database.transaction>[0]) => {
          const transaction = database.transaction(options);
          const commit = transaction.commit.bind(transaction);
          return Object.assign(transaction, { commit: () => clock.sleep(SECOND / 5).then(commit) });
        };
        const platform = Object.create(runtime.platform, { database: { value: { transaction: slow } } });
        return renewLeases({ ...runtime, platform }, claims);
      },
    },
    async script({ call, world, owner, sleep }) {
      await call('a', 'add');
      world.kill(owner('a'), 'a test');
      for (let nth = 0; nth < 80; nth++) {
        await call('a', 'add', null, { requestId: `r${nth}` });
        await sleep(SECOND / 10);
      }
    },
  });
  expect(eventsOf(eventLog, 'commit.done')).toHaveLength(81);
  expect(eventsOf(eventLog, 'lease.expire-local')).toEqual([]);
});

test.each([
  ['an orderly release', {}, 0, 0, 'ok'],
  ['the loss of an owner', { lost: true }, 0, 1, 'ok'],
  ['the loss of an owner', { lost: true }, 3, 0, 'ok'],
  ['a failed trial of another call', { trials: [['other', 1]] }, 3, 1, 'ok'],
  ['its own failed trial', { trials: [['r', 1]] }, 3, 1, 'unknown'],
])('after %s (%j), a call that comes %i s after the activation has %i trials', (_, before, seconds, trials, kind) =>
  inside(
    async ({ write, call, sleep, access }) => {
      const lease = { holder: '', life: 1, token: 1, version: 1, micros: SECOND, acquired: 0, expires: 0, ...before };
      await write(registryKeys.lease(labActor('a').key), leaseRecord.encode(lease));
      await call('a', 'get');
      await sleep(seconds * SECOND);
      const begin = vi.spyOn(access('n1').dispatcher.leases.trials, 'begin');
      expect((await call('a', 'add', null, { requestId: 'r' })).kind).toBe(kind);
      expect(begin).toHaveBeenCalledTimes(trials);
    },
    { nodes: 1, config: { invocationMicros: 2 * SECOND } },
  ),
);

describe('a suspicion', () => {
  const leaseMicros = 30 * SECOND;
  const judge = (before: readonly NamedTrial[], token: number, seconds: number, request = 'r') =>
    judgeTrial(before, { request, token, now: seconds * SECOND, leaseMicros });

  test('lasts for a lease, four times as long after each further loss, and at most an hour', () => {
    let { trials } = judge([], 1, 0);
    const refusals: number[] = [];
    for (let token = 2, seconds = 100; token < 14; token += 2) {
      const found = judge(trials, token, seconds);
      refusals.push(found.refusedMicros / SECOND);
      seconds += found.refusedMicros / SECOND;
      // The actor moves meanwhile.
      expect(judge(found.trials, token + 1, seconds - 1).refusedMicros).toBe(SECOND);
      const again = judge(found.trials, token + 1, seconds);
      expect(again.refusedMicros).toBe(0);
      ({ trials } = again);
    }
    expect(refusals).toEqual([30, 120, 480, 1_920, 3_600, 3_600]);
  });

  test('is not prolonged by a clock that was an hour ahead', () => {
    expect(judge(judge([['r', 1]], 2, 3_600).trials, 3, 0).refusedMicros).toBe(0);
  });

  test('begins with any trial of the actor, and is forgotten when its call never comes again', () => {
    const { trials } = judge([['r', 1]], 2, 0, 'other');
    expect(judge(trials, 2, 30).refusedMicros).toBe(0);
    expect(judge(trials, 2, 7_200, 'other').trials).toEqual([['other', 2]]);
  });
});
