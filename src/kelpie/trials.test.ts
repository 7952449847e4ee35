import { expect, test, vi } from 'vitest';
import { inside } from './fixtures/inside.js';
import { eventsOf, lab, labActor } from './fixtures/lab.js';
import { registryKeys } from './keys.js';
import { correctParts } from './parts.js';
import { leaseRecord } from './records.js';
import { SECOND } from '../core/time.js';

test('calls on trial in a row do not keep a slow renewal from committing', async () => {
  const { eventLog } = await lab({
    parts: {
      renew(runtime, claims) {
        const { clock, database } = runtime.platform;
        const slow = (options: Parameters<typeof database.transaction>[0]) => {
          const transaction = database.transaction(options);
          const commit = transaction.commit.bind(transaction);
          return Object.assign(transaction, { commit: () => clock.sleep(SECOND / 5).then(commit) });
        };
        const platform = Object.create(runtime.platform, { database: { value: { transaction: slow } } });
        return correctParts.renew({ ...runtime, platform }, claims);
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
