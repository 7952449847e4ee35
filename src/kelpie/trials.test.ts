import { expect, test } from 'vitest';
import { eventsOf, lab } from './fixtures/lab.js';
import { correctParts } from './parts.js';

const SECOND = 1_000_000;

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
